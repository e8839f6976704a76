/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/workload/binding.h"

#include "base/base.h"

bool binding_has_mode(struct kube *k, const struct yaml *spec, const char *mode)
{
    const struct yaml *modes = kube_list(k, spec, "accessModes");
    for (size_t i = 0; i < kube_count(modes); i++)
        if (str_equal(kube_text(k, modes->items[i], ""), mode))
            return true;
    return false;
}

bool binding_is_provisioned(struct kube *k, const struct kube_object *volume)
{
    return kube_key(k, kube_map(k, volume->root, "metadata.annotations"),
                    "pv.kubernetes.io/provisioned-by");
}

struct claim *binding_claim_of(const struct workloads *all, const struct kube_object *volume)
{
    for (size_t i = 0; i < all->claims_n; i++)
        if (all->claims[i]->bound == volume)
            return all->claims[i];
    return NULL;
}

static bool is_reserved(struct kube *k, const struct claim *claim, const struct kube_object *volume)
{
    const char *wanted = kube_text(k, claim->object->root, "spec.volumeName");
    const char *namespace = kube_text(k, volume->root, "spec.claimRef.namespace");
    if (wanted && *wanted)
        return str_equal(wanted, volume->name);
    return str_equal(kube_text(k, volume->root, "spec.claimRef.name"), claim->name) &&
           (!namespace || str_equal(namespace, claim->namespace));
}

static bool fits(struct kube *k, const struct claim *claim, const struct kube_object *volume)
{
    static const char *const modes[] = {"ReadWriteOnce", "ReadOnlyMany", "ReadWriteMany",
                                        "ReadWriteOncePod"};
    const struct yaml *wants = kube_map(k, claim->object->root, "spec");
    const struct yaml *has = kube_map(k, volume->root, "spec");
    const struct yaml *selector = kube_map(k, wants, "selector");
    if (!kube_is_empty(kube_get(k, wants, "volumeName")) || kube_get(k, has, "claimRef.name") ||
        !str_equal(str_or_empty(kube_text(k, wants, "storageClassName")),
                   str_or_empty(kube_text(k, has, "storageClassName"))) ||
        (selector && !kube_selects(k, selector, kube_texts(k, volume->root, "metadata.labels"))))
        return false;
    for (size_t i = 0; i < ARRAY_SIZE(modes); i++)
        if (binding_has_mode(k, wants, modes[i]) && !binding_has_mode(k, has, modes[i]))
            return false;
    return workload_quantity(k, kube_get(k, wants, "resources.requests.storage")) <=
           workload_quantity(k, kube_get(k, has, "capacity.storage"));
}

/* Of several volumes that fit, Kubernetes takes the smallest, and remembers its choice. Nothing is
 * remembered here, so only a size that matches exactly may decide. */
static void bind_fitting(struct workloads *all, struct claim *claim)
{
    struct kube *k = all->k;
    const int64_t size =
        workload_quantity(k, kube_get(k, claim->object->root, "spec.resources.requests.storage"));
    const struct kube_object *any = NULL, *exact = NULL;
    size_t any_n = 0, exact_n = 0;
    KUBE_EACH (k, "PersistentVolume", volume) {
        if (binding_is_provisioned(k, volume) || !fits(k, claim, volume))
            continue;
        const struct claim *other = binding_claim_of(all, volume);
        if (other && is_reserved(k, other, volume))
            continue;
        any = volume;
        any_n++;
        if (workload_quantity(k, kube_get(k, volume->root, "spec.capacity.storage")) == size) {
            exact = volume;
            exact_n++;
        }
    }
    const struct kube_object *chosen = exact ? exact : any;
    const struct claim *rival = chosen ? binding_claim_of(all, chosen) : NULL;
    if (any_n > 1 && exact_n != 1)
        kube_error(k, claim->object->root,
                   "%zu PersistentVolumes fit this claim; name the one with its data in "
                   "spec.volumeName",
                   any_n);
    else if (rival)
        kube_error(k, claim->object->root,
                   "PersistentVolume %.100s fits both this claim and %.100s; name it in the "
                   "spec.volumeName of one of the claims",
                   chosen->name, rival->name);
    claim->bound = chosen;
}

static void bind_reserved(struct kube *k, struct claim *claim)
{
    const struct yaml *at = kube_get(k, claim->object->root, "spec.volumeName");
    const char *wanted = str_or_empty(kube_text(k, at, ""));
    KUBE_EACH (k, "PersistentVolume", volume)
        if (is_reserved(k, claim, volume)) {
            claim->bound = binding_is_provisioned(k, volume) ? NULL : volume;
            return;
        }
    if (*wanted && !str_starts(wanted, "pvc-")) /* as provisioners name theirs */
        kube_warn(k, at,
                  "PersistentVolume %.100s is not in the input, so the claim gets a volume of its "
                  "own, which starts empty; add the PersistentVolume to use its data",
                  wanted);
}

void binding_settle(struct workloads *all)
{
    for (size_t i = 0; i < all->claims_n; i++)
        bind_reserved(all->k, all->claims[i]);
    for (size_t i = 0; i < all->claims_n; i++)
        if (!all->claims[i]->bound)
            bind_fitting(all, all->claims[i]);
}
