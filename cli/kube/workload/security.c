/* SPDX-License-Identifier: Apache-2.0 */
/* Security contexts, and the namespaces that a pod shares with its node. */
#include "cli/kube/workload/workload.h"

#include "base/base.h"

enum profile {
    PROFILE_DEFAULT,
    PROFILE_UNCONFINED,
    PROFILE_LOCALHOST,
};

static const char *const profile_types[] = {"RuntimeDefault", "Unconfined", "Localhost", NULL};

static const struct yaml *pod_context(const struct kube_container *c)
{
    return kube_map(c->k, c->workload->pod->spec, "securityContext");
}

/* The security context that decides @key: the container's if it has that, or else the pod's. */
static const struct yaml *context_of(const struct kube_container *c, const char *key)
{
    const struct yaml *own = kube_map(c->k, c->spec, "securityContext");
    if (!kube_get(c->k, own, key))
        return pod_context(c);
    kube_accept(c->k, pod_context(c), key);
    return own;
}

static int64_t read_id(const struct kube_container *c, const char *key)
{
    return kube_int(c->k, context_of(c, key), key, 0, INT32_MAX, -1);
}

static void add_option(struct kube_container *c, const char *key, const struct yaml *at,
                       const char *text)
{
    kube_add_unique(c->k, kube_put_list(c->k, c->options, key, at), at, text);
}

static void add_group(struct kube_container *c, int64_t group)
{
    if (group >= 0)
        add_option(c, "group_add", NULL, kube_printf(c->k, "%" PRId64, group));
}

static void translate_user(struct kube_container *c)
{
    struct kube *k = c->k;
    const int64_t user = read_id(c, "runAsUser"), group = read_id(c, "runAsGroup");
    const struct yaml *non_root = kube_get(k, context_of(c, "runAsNonRoot"), "runAsNonRoot");
    if (user >= 0 && group >= 0)
        kube_put_text(k, c->service, "user", NULL,
                      kube_printf(k, "%" PRId64 ":%" PRId64, user, group));
    else if (user >= 0)
        kube_put_text(k, c->service, "user", NULL, kube_printf(k, "%" PRId64, user));
    else /* "user: :GROUP" would replace the image's user with root */
        add_group(c, group);
    if (kube_bool(k, non_root, "", false) && user == 0)
        kube_error(k, non_root, "container '%.63s' must not run as root, but has runAsUser 0",
                   c->name);
    else if (kube_bool(k, non_root, "", false) && user < 0)
        kube_no_effect_named(k, non_root, "runAsNonRoot without runAsUser");
    add_group(c, c->workload->fs_group);
    const struct yaml *more = workload_list(k, pod_context(c), "supplementalGroups", POD_LIST_MAX);
    for (size_t i = 0; i < kube_count(more); i++)
        add_group(c, kube_int(k, more->items[i], "", 0, INT32_MAX, -1));
}

static void translate_capabilities(struct kube_container *c, const char *path, const char *key)
{
    const struct yaml *list = workload_list(c->k, c->spec, path, POD_LIST_MAX);
    for (size_t i = 0; i < kube_count(list); i++) {
        const char *name = kube_text(c->k, list->items[i], "");
        if (name)
            add_option(c, key, list->items[i], name);
    }
}

static void translate_profiles(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct yaml *seccomp = kube_map(k, context_of(c, "seccompProfile"), "seccompProfile");
    const struct yaml *apparmor = kube_map(k, context_of(c, "appArmorProfile"), "appArmorProfile");
    const int filter = kube_choice(k, seccomp, "type", profile_types, PROFILE_DEFAULT);
    const int confinement = kube_choice(k, apparmor, "type", profile_types, PROFILE_DEFAULT);
    if (filter == PROFILE_UNCONFINED)
        add_option(c, "security_opt", seccomp, "seccomp=unconfined");
    if (filter == PROFILE_LOCALHOST)
        kube_error(k, kube_accept(k, seccomp, ""),
                   "nodes have no seccomp profiles of their own; use RuntimeDefault, or convert "
                   "the manifests and name the file in security_opt");
    if (confinement == PROFILE_UNCONFINED)
        add_option(c, "security_opt", apparmor, "apparmor=unconfined");
    if (confinement == PROFILE_LOCALHOST)
        add_option(c, "security_opt", apparmor,
                   kube_printf(k, "apparmor=%.256s",
                               str_or_empty(kube_required(k, apparmor, "localhostProfile"))));
}

/* The sidecars have the main container's network, and with it the parameters of that. */
static void translate_sysctls(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct yaml *list = workload_list(k, pod_context(c), "sysctls", POD_LIST_MAX);
    for (size_t i = 0; i < kube_count(list); i++) {
        const struct yaml *item = workload_item(k, list, i);
        const char *given = kube_required(k, item, "name"),
                   *value = kube_required(k, item, "value");
        if (!given || !value)
            continue;
        cleanup_free char *name = str_copy(given);
        for (char *slash; (slash = strchr(name, '/'));)
            *slash = '.';
        if (c->role == ROLE_MAIN || !str_starts(name, "net."))
            kube_put_key_text(k, kube_put_map(k, c->service, "sysctls", list),
                              kube_printf(k, "%.300s", name), item, value);
    }
}

static void translate_namespaces(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct kube_pod *pod = c->workload->pod;
    const struct yaml *shared = kube_get(k, pod->spec, "shareProcessNamespace");
    if (kube_bool(k, pod->spec, "hostIPC", false))
        kube_put_text(k, c->service, "ipc", kube_get(k, pod->spec, "hostIPC"), "host");
    if (!kube_bool(k, pod->spec, "hostUsers", true))
        kube_put_text(k, c->service, "userns_mode", kube_get(k, pod->spec, "hostUsers"), "auto");
    if (kube_bool(k, pod->spec, "hostPID", false))
        kube_put_text(k, c->service, "pid", kube_get(k, pod->spec, "hostPID"), "host");
    else if (kube_bool(k, shared, "", false) && c->role == ROLE_SIDECAR)
        kube_put_text(k, c->service, "pid", shared, kube_printf(k, "service:%s", pod->name));
}

void security_translate(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct yaml *own = kube_map(k, c->spec, "securityContext");
    translate_user(c);
    if (kube_bool(k, own, "privileged", false))
        kube_put_bool(k, c->service, "privileged", kube_get(k, own, "privileged"), true);
    if (kube_bool(k, own, "readOnlyRootFilesystem", false))
        kube_put_bool(k, c->options, "read_only", NULL, true);
    if (!kube_bool(k, own, "allowPrivilegeEscalation", true))
        add_option(c, "security_opt", NULL, "no-new-privileges");
    translate_capabilities(c, "securityContext.capabilities.add", "cap_add");
    translate_capabilities(c, "securityContext.capabilities.drop", "cap_drop");
    translate_profiles(c);
    if (c->role != ROLE_INIT) {
        translate_sysctls(c);
        translate_namespaces(c);
    }
    kube_no_effect(k, context_of(c, "seLinuxOptions"), "seLinuxOptions");
    kube_no_effect(k, context_of(c, "windowsOptions"), "windowsOptions");
    workload_no_effect_unless(k, own, "procMount", "Default");
    workload_no_effect_unless(k, pod_context(c), "supplementalGroupsPolicy", "Merge");
    kube_accept(k, pod_context(c), "fsGroupChangePolicy");
}
