/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/workload/claims.h"

#include "base/base.h"
#include "base/digest.h"
#include "cli/kube/workload/binding.h"

/* No Kubernetes name has a '_', so a template never takes the key of a claim. */
#define TEMPLATE_SUFFIX "_replica"

enum {
    KEY_BYTES_MAX = 63,
    HASH_BYTES = 4,
};

const char *claims_key(struct kube *k, const char *name, const char *suffix)
{
    const size_t room = KEY_BYTES_MAX - strlen(suffix);
    const size_t valid = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_-");
    if (!name[valid] && valid <= room)
        return kube_printf(k, "%s%s", name, suffix);
    unsigned char hash[DIGEST_BYTES];
    char hex[2 * HASH_BYTES + 1];
    digest_of(name, strlen(name), hash);
    hex_encode(hash, HASH_BYTES, hex);
    const size_t kept = valid < room - sizeof(hex) ? valid : room - sizeof(hex);
    return kube_printf(k, "%.*s%s%s%s", (int)kept, name, kept > 0 ? "_" : "", hex, suffix);
}

/* --- what a claim asks for ------------------------------------------------------------------- */

static void check_class(struct workloads *all, const struct yaml *spec)
{
    struct kube *k = all->k;
    const char *class = str_or_empty(kube_text(k, spec, "storageClassName"));
    if (!strstr(class, "longhorn") && !strstr(class, "ceph")) {
        workload_no_effect_unless(k, spec, "storageClassName", "local-path");
    } else if (!all->told_of_copies) {
        all->told_of_copies = true;
        kube_warn(k, kube_get(k, spec, "storageClassName"),
                  "is ignored: the volume is not replicated unless you first run 'wherry cluster "
                  "set copies=2'; volumeClaimTemplates are never replicated");
    }
}

/* As with a local provisioner, the size that a claim requests is no limit. */
static void check_spec(struct workloads *all, const struct yaml *spec, bool bound)
{
    struct kube *k = all->k;
    const struct yaml *data = kube_get(k, spec, "dataSource");
    if (kube_is_empty(data))
        data = kube_get(k, spec, "dataSourceRef");
    if (!kube_is_empty(data))
        kube_error(k, data,
                   "is not supported, so the volume would start empty; remove this field, and copy "
                   "the data in with "
                   "'wherry volume import'");
    if (str_equal(kube_text(k, spec, "volumeMode"), "Block"))
        kube_error(k, kube_get(k, spec, "volumeMode"), "raw block volumes are not supported");
    if (!bound)
        check_class(all, spec);
    static const char *const known[] = {"accessModes",     "resources",  "selector",
                                        "volumeName",      "dataSource", "dataSourceRef",
                                        "storageClassName"};
    for (size_t i = 0; i < ARRAY_SIZE(known); i++)
        kube_accept(k, spec, known[i]);
}

static struct claim *add_claim(struct workloads *all, const struct yaml *at, const char *namespace,
                               const char *name)
{
    for (size_t i = 0; i < all->claims_n; i++)
        if (str_equal(all->claims[i]->name, name))
            kube_error(all->k, at,
                       "namespace %.63s has a claim '%.100s' too; deploy each namespace as a stack "
                       "of its own",
                       all->claims[i]->namespace, name);
    struct claim *claim = kube_own(all->k, mem_alloc(1, sizeof(*claim)));
    *claim = (struct claim){.name = name, .namespace = namespace, .one_writer = true};
    LIST_ADD(all->claims) = claim;
    return claim;
}

void claims_read(struct workloads *all)
{
    struct kube *k = all->k;
    KUBE_EACH (k, "PersistentVolumeClaim", object) {
        if (all->claims_n == POD_LIST_MAX) {
            kube_error(k, object->root, "too many claims (limit %d)", POD_LIST_MAX);
            break;
        }
        struct claim *claim = add_claim(all, object->root, object->namespace, object->name);
        claim->object = object;
        claim->one_writer =
            !binding_has_mode(k, kube_map(k, object->root, "spec"), "ReadWriteMany");
    }
    binding_settle(all);
    for (size_t i = 0; i < all->claims_n; i++)
        check_spec(all, kube_map(k, all->claims[i]->object->root, "spec"), all->claims[i]->bound);
}

/* --- mounting -------------------------------------------------------------------------------- */

/* True if @name is that of a claim that a StatefulSet makes: TEMPLATE-SET-NUMBER. */
static bool is_of_replica(const struct workloads *all, const char *namespace, const char *name)
{
    const char *number = strrchr(name, '-');
    if (!number || !number[1] || number[1 + strspn(number + 1, "0123456789")])
        return false;
    cleanup_free char *front = str_printf("%.*s", (int)(number - name), name);
    for (size_t i = 0; i < all->items_n; i++) {
        const struct workload *w = all->items[i];
        cleanup_free char *end = str_printf("-%s", w->object->name);
        if (!w->claim_templates || !str_equal(w->object->namespace, namespace) ||
            !str_ends(front, end))
            continue;
        cleanup_free char *template = str_printf("%.*s", (int)(strlen(front) - strlen(end)), front);
        if (claims_has_template(w, template))
            return true;
    }
    return false;
}

static struct yaml *declare(struct kube *k, const char *key, const struct yaml *at)
{
    return kube_put_key_map(k, kube_put_map(k, k->compose, "volumes", at), key, at);
}

static struct claim *find_claim(struct workload *w, const struct yaml *at, const char *name)
{
    struct kube *k = w->k;
    for (size_t i = 0; i < w->all->claims_n; i++) {
        struct claim *claim = w->all->claims[i];
        if (str_equal(claim->name, name) && str_equal(claim->namespace, w->object->namespace))
            return claim;
    }
    const char *key = claims_key(k, name, "");
    kube_put_bool(k, declare(k, key, at), "external", NULL, true);
    kube_warn(k, at,
              "claim '%.100s' is not in the input, so the cluster must have that volume: run "
              "'wherry volume create %s', or add the PersistentVolumeClaim",
              name, key);
    return add_claim(w->all, at, w->object->namespace, name);
}

/* Returns true if a file server has the data. */
static bool mount_bound(struct kube_mount *m, const struct claim *claim, const char *key)
{
    struct kube *k = m->k;
    const struct yaml *spec = kube_map(k, claim->bound->root, "spec");
    const struct yaml *host = kube_map(k, spec, "hostPath"), *local = kube_map(k, spec, "local");
    const struct yaml *nfs = kube_map(k, spec, "nfs"), *csi = kube_map(k, spec, "csi");
    if (host || local) {
        mount_host_path(m, host ? host : local, host);
        if (!claim->used || m->container->role == ROLE_MAIN)
            placement_require(m->container->workload, kube_map(k, spec, "nodeAffinity.required"));
        return false;
    }
    if (!nfs && str_equal(kube_text(k, csi, "driver"), "nfs.csi.k8s.io"))
        nfs = kube_map(k, csi, "volumeAttributes");
    if (!nfs) {
        if (!claim->used)
            kube_error(k, csi ? csi : claim->bound->root,
                       "only hostPath, local and nfs PersistentVolumes are supported; remove this "
                       "PersistentVolume, and copy its data in with 'wherry volume import'");
        return false;
    }
    const char *path = kube_required(k, nfs, csi ? "share" : "path");
    const char *below = kube_text(k, nfs, "subDir");
    m->read_only |= kube_bool(k, csi ? csi : nfs, "readOnly", false);
    mount_declare_nfs(k, key, nfs, kube_required(k, nfs, "server"),
                      path && below ? kube_printf(k, "%.1024s/%.1024s", path, below) : path,
                      workload_list(k, spec, "mountOptions", POD_LIST_MAX));
    mount_volume(m, key, false);
    return true;
}

void claims_mount(struct kube_mount *m, const struct yaml *source)
{
    struct kube *k = m->k;
    struct workload *w = m->container->workload;
    const char *name = kube_required(k, source, "claimName");
    m->read_only |= kube_bool(k, source, "readOnly", false);
    if (!name)
        return;
    if (is_of_replica(w->all, w->object->namespace, name)) {
        kube_error(k, source,
                   "'%.100s' belongs to a replica of a StatefulSet, and no other pod can "
                   "mount it; use a separate claim for shared data",
                   name);
        return;
    }
    struct claim *claim = find_claim(w, source, name);
    const char *key = claims_key(k, name, "");
    bool remote = false;
    if (claim->bound) {
        remote = mount_bound(m, claim, key);
    } else {
        declare(k, key, claim->object ? claim->object->root : source);
        mount_volume(m, key, true);
        if (w->mode == WORKLOAD_GLOBAL)
            kube_warn(k, source,
                      "each node gets a separate volume for this claim; to share the data, bind it "
                      "to an nfs PersistentVolume");
    }
    claim->used = true;
    if (m->read_only || !claim->one_writer)
        return;
    w->exclusive = true;
    w->sole_writer = source;
    w->sole_writer_remote |= remote;
    if (w->pod->replicas > 1 && claim->object &&
        binding_has_mode(k, kube_map(k, claim->object->root, "spec"), "ReadWriteOncePod"))
        kube_error(k, source,
                   "only one pod may use this ReadWriteOncePod claim; set replicas to 1");
}

void claims_report_unused(struct workloads *all)
{
    struct kube *k = all->k;
    for (size_t i = 0; i < all->claims_n; i++) {
        const struct claim *claim = all->claims[i];
        if (!claim->used && !is_of_replica(all, claim->namespace, claim->name))
            kube_warn(k, claim->object->root,
                      "no volume is created for this claim, because no pod in the input mounts it");
    }
    KUBE_EACH (k, "PersistentVolume", volume) {
        const struct claim *claim = binding_claim_of(all, volume);
        if (!binding_is_provisioned(k, volume) && !(claim && claim->used))
            kube_warn(k, volume->root,
                      "is not used: no pod mounts a claim that binds it, and volumeClaimTemplates "
                      "always get new volumes");
        kube_accept(k, volume->root, "spec");
    }
}

/* --- templates ------------------------------------------------------------------------------- */

void claims_read_templates(struct workload *w)
{
    struct kube *k = w->k;
    for (size_t i = 0; i < kube_count(w->claim_templates); i++) {
        const struct yaml *template = workload_item(k, w->claim_templates, i);
        kube_required(k, template, "metadata.name");
        check_spec(w->all, kube_map(k, template, "spec"), false);
        static const char *const known[] = {"apiVersion", "kind", "metadata", "status"};
        for (size_t j = 0; j < ARRAY_SIZE(known); j++)
            kube_accept(k, template, known[j]);
    }
    /* Which of them gets the plain name, and with it the data, would depend on their order. */
    KUBE_EACH (k, "StatefulSet", other)
        if (kube_count(w->claim_templates) > 0 && other != w->object &&
            str_equal(other->name, w->object->name))
            kube_error(k, w->object->root,
                       "namespace %.63s has a StatefulSet of this name too; deploy each namespace "
                       "as a stack of its own",
                       other->namespace);
}

bool claims_has_template(const struct workload *w, const char *name)
{
    for (size_t i = 0; i < kube_count(w->claim_templates); i++)
        if (str_equal(workload_peek(yaml_get(w->claim_templates->items[i], "metadata"), "name"),
                      name))
            return true;
    return false;
}

void claims_mount_template(const struct kube_mount *m)
{
    const char *key = claims_key(m->k, m->name, TEMPLATE_SUFFIX);
    kube_put_bool(m->k, declare(m->k, key, m->at), "x-wherry.per-replica", NULL, true);
    mount_volume(m, key, true);
}
