/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Refuses pods that need the Kubernetes API. A role alone proves nothing, since many charts ship
 * one that is never used. A pod is refused if it gets a token, and its account has real rights.
 */
#include "base/base.h"
#include "cli/kube/kube_passes_internal.h"

static const char *const kinds[] = {"ServiceAccount", "Role", "ClusterRole", "RoleBinding",
                                    "ClusterRoleBinding"};

/* The first thing that @role lets a program do, such as "list pods"; NULL: there is none. The verb
 * "use" is checked when a pod is created, and no program calls it. */
static const char *first_right(struct kube *k, const struct kube_object *role)
{
    const struct yaml *rules = kube_list(k, role->root, "rules");
    for (size_t i = 0; i < kube_count(rules); i++) {
        const struct yaml *verbs = kube_list(k, rules->items[i], "verbs");
        const struct yaml *things = kube_list(k, rules->items[i], "resources");
        things = kube_count(things) ? things : kube_list(k, rules->items[i], "nonResourceURLs");
        for (size_t v = 0; kube_count(things) > 0 && v < kube_count(verbs); v++) {
            const char *verb = str_or_empty(verbs->items[v]->text);
            const char *thing = str_or_empty(things->items[0]->text);
            if (!str_equal(verb, "use") && !str_equal(thing, "podsecuritypolicies"))
                return kube_printf(k, "%.20s %.64s", str_equal(verb, "*") ? "manage" : verb,
                                   str_equal(thing, "*") ? "all resources" : thing);
        }
    }
    return kube_get(k, role->root, "aggregationRule") ? "use other roles" : NULL;
}

static bool binds(struct kube *k, const struct kube_object *binding, const char *namespace,
                  const char *account)
{
    const struct yaml *subjects = kube_list(k, binding->root, "subjects");
    for (size_t i = 0; i < kube_count(subjects); i++) {
        const struct yaml *subject = subjects->items[i];
        const char *in = kube_text(k, subject, "namespace");
        /* A chart that was rendered without --namespace has "default" here alone. */
        if (str_equal(kube_text(k, subject, "kind"), "ServiceAccount") &&
            str_equal(kube_text(k, subject, "name"), account) &&
            (!in || str_equal(in, namespace) || !kube_find(k, "ServiceAccount", in, account)))
            return true;
    }
    return false;
}

static const struct kube_object *find_role(struct kube *k, const struct kube_object *binding,
                                           const char *kind, const char *name)
{
    KUBE_EACH (k, kind, role)
        if (str_equal(role->name, name) &&
            (str_equal(kind, "ClusterRole") || str_equal(role->namespace, binding->namespace)))
            return role;
    return NULL;
}

static void judge_binding(struct kube *k, const struct kube_pod *pod,
                          const struct kube_object *binding)
{
    const char *kind = kube_text(k, binding->root, "roleRef.kind");
    const char *name = kube_text(k, binding->root, "roleRef.name");
    if (!kind || !name || kube_is_skipped(k, kind, name))
        return;
    const struct kube_object *role = find_role(k, binding, kind, name);
    const char *right = role ? first_right(k, role) : NULL;
    if (right)
        kube_error(k, role->root,
                   "lets %s %.64s %s, so that workload needs the Kubernetes API, which Wherry does "
                   "not have; if it can run without the API, use --skip %s",
                   pod->object->kind, pod->object->name, right, role->kind);
    else if (!role && str_equal(kind, "ClusterRole") && !strstr(name, "psp") &&
             !strstr(name, ":scc:"))
        kube_error(k, binding->root,
                   "gives %s %.64s the role '%.64s', so that workload needs the Kubernetes API, "
                   "which Wherry does not have; if it can run without the API, use --skip %s",
                   pod->object->kind, pod->object->name, name, binding->kind);
}

static bool projects_token(const struct yaml *node)
{
    bool found = yaml_get(node, "serviceAccountToken") != NULL;
    for (size_t i = 0; i < kube_count(node) && !found; i++)
        found = projects_token(node->kind == YAML_LIST ? node->items[i] : node->pairs[i].value);
    return found;
}

static const char *account_of(struct kube *k, const struct kube_pod *pod)
{
    const char *older = kube_text(k, pod->spec, "serviceAccount");
    const char *name = kube_text(k, pod->spec, "serviceAccountName");
    return name && *name ? name : older && *older ? older : "default";
}

bool kube_mounts_account(struct kube *k, const struct kube_pod *pod)
{
    const struct kube_object *account =
        kube_find(k, "ServiceAccount", pod->object->namespace, account_of(k, pod));
    const bool usual =
        kube_bool(k, account ? account->root : NULL, "automountServiceAccountToken", true);
    return kube_bool(k, pod->spec, "automountServiceAccountToken", usual);
}

static void judge_pod(struct kube *k, const struct kube_pod *pod)
{
    const char *namespace = pod->object->namespace, *name = account_of(k, pod);
    if (!kube_mounts_account(k, pod) && !projects_token(yaml_get(pod->spec, "volumes")))
        return;
    KUBE_EACH (k, NULL, binding)
        if (str_ends(binding->kind, "RoleBinding") && binds(k, binding, namespace, name))
            judge_binding(k, pod, binding);
}

void kube_judge_roles(struct kube *k)
{
    for (size_t i = 0; i < k->pods_n; i++)
        judge_pod(k, k->pods[i]);
    for (size_t i = 0; i < ARRAY_SIZE(kinds); i++)
        KUBE_EACH (k, kinds[i], object)
            kube_no_effect_named(k, object->root, object->kind);
}
