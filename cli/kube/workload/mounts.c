/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/kube/workload/mounts.h"

#include "base/base.h"
#include "cli/kube/workload/claims.h"
#include "cli/kube/workload/quantity.h"
#include "cli/kube/workload/variables.h"
#include "store/storage/host_path.h"

/* The API server adds this volume, with its token, to each Pod. */
#define API_ACCESS "kube-api-access-"

const char *mount_clean_path(struct kube *k, const struct yaml *at, const char *path)
{
    cleanup_buf struct buf out = BUF_INIT;
    cleanup_free char *copy = str_printf("%.4096s", path);
    for (char *rest = copy, *part; (part = strsep(&rest, "/"));) {
        if (str_equal(part, "..")) {
            kube_error(k, at, "'%.100s' must not contain '..'", path);
            return NULL;
        }
        if (*part && !str_equal(part, "."))
            buf_printf(&out, "%s%s", out.len > 0 ? "/" : "", part);
    }
    return kube_own(k, buf_take(&out));
}

static struct yaml *add_entry(const struct kube_mount *m, const char *type, const char *source)
{
    struct kube *k = m->k;
    struct yaml *entry =
        kube_add_map(k, kube_put_list(k, m->container->options, "volumes", m->at), m->at);
    kube_put_text(k, entry, "type", NULL, type);
    kube_put_text(k, entry, "source", NULL, source);
    kube_put_text(k, entry, "target", NULL, m->target);
    if (m->read_only)
        kube_put_bool(k, entry, "read_only", NULL, true);
    return entry;
}

/* Kubernetes never fills a volume from the image. Charts without an fsGroup rely on the 0777 of
 * local provisioners. */
void mount_volume(const struct kube_mount *m, const char *key, bool local)
{
    struct kube *k = m->k;
    const int64_t group = m->container->workload->fs_group;
    struct yaml *entry = add_entry(m, "volume", key);
    kube_put_bool(k, entry, "volume.nocopy", NULL, true);
    kube_put_text(k, entry, "volume.subpath", NULL, *m->subpath ? m->subpath : NULL);
    if (!local || m->read_only)
        return;
    if (group >= 0)
        kube_put_int(k, entry, "x-wherry.gid", NULL, group);
    kube_put_text(k, entry, "x-wherry.mode", NULL, group >= 0 ? "2777" : "0777");
}

/* --- host paths ------------------------------------------------------------------------------ */

static bool belongs_to_kubernetes(const char *path)
{
    static const char *const paths[] = {
        "var/lib/kubelet", "var/log/pods", "var/log/containers", "etc/kubernetes", "etc/cni",
        "run/containerd",  "run/k3s",      "var/run/containerd", "var/run/k3s",
    };
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        if (str_starts(path, paths[i]) && strchr("/", path[strlen(paths[i])]))
            return true;
    return false;
}

void mount_host_path(const struct kube_mount *m, const struct yaml *source, bool create)
{
    struct kube *k = m->k;
    const char *given = kube_required(k, source, "path");
    const char *path = given ? mount_clean_path(k, source, given) : NULL;
    const char *type = str_or_empty(kube_text(k, source, "type"));
    if (!path)
        return;
    if (belongs_to_kubernetes(path))
        kube_error(
            k, source,
            "cannot mount /%.100s, which exists only on Kubernetes nodes; remove this volume",
            path);
    if (str_equal(type, "FileOrCreate"))
        kube_warn(k, source,
                  "FileOrCreate does not create the file in Wherry: the pod waits for a node that "
                  "has /%.100s",
                  path);
    struct yaml *entry = add_entry(
        m, "bind", kube_printf(k, "/%s%s%s", path, *path && *m->subpath ? "/" : "", m->subpath));
    kube_put_bool(k, entry, "bind.create_host_path", NULL,
                  (create && !*type) || str_equal(type, "DirectoryOrCreate") || *m->subpath);
    kube_put_text(k, entry, "bind.propagation", NULL, m->propagation);
    m->container->workload->exclusive |= !m->read_only;
}

/* --- NFS ------------------------------------------------------------------------------------- */

void mount_declare_nfs(struct kube *k, const char *key, const struct yaml *at, const char *server,
                       const char *path, const struct yaml *options)
{
    cleanup_buf struct buf o = BUF_INIT;
    if (!server || !path)
        return;
    buf_printf(&o, "addr=%s", server);
    for (size_t i = 0; i < kube_count(options); i++)
        buf_printf(&o, ",%.100s", str_or_empty(kube_text(k, options->items[i], "")));
    if (!strstr(o.data, "vers=")) /* no mount helper is there to try each version */
        buf_puts(&o, ",nfsvers=4");
    struct yaml *volume = kube_put_key_map(k, kube_put_map(k, k->compose, "volumes", at), key, at);
    kube_put_text(k, volume, "driver_opts.type", NULL, "nfs");
    kube_put_text(k, volume, "driver_opts.device", NULL, kube_printf(k, ":%.1024s", path));
    kube_put_text(k, volume, "driver_opts.o", NULL, kube_own(k, buf_take(&o)));
}

static void mount_nfs(struct kube_mount *m, const struct yaml *source)
{
    struct kube *k = m->k;
    const char *key =
        claims_key(k, kube_printf(k, "%s_%s", m->container->workload->pod->name, m->name), "");
    m->read_only |= kube_bool(k, source, "readOnly", false);
    mount_declare_nfs(k, key, source, kube_required(k, source, "server"),
                      kube_required(k, source, "path"), NULL);
    mount_volume(m, key, false);
}

/* --- scratch folders ------------------------------------------------------------------------- */

struct yaml *mount_scratch(const struct kube_mount *m)
{
    struct kube *k = m->k;
    struct yaml *entry =
        kube_add_map(k, kube_put_list(k, m->container->service, "x-wherry.scratch", m->at), m->at);
    kube_put_text(k, entry, "name", NULL, m->name);
    kube_put_text(k, entry, "target", NULL, m->target);
    kube_put_text(k, entry, "subpath", NULL, *m->subpath ? m->subpath : NULL);
    if (m->read_only)
        kube_put_bool(k, entry, "read_only", NULL, true);
    return entry;
}

static void mount_empty_dir(const struct kube_mount *m, const struct yaml *source)
{
    struct kube *k = m->k;
    struct yaml *entry = mount_scratch(m);
    const int64_t group = m->container->workload->fs_group;
    const int64_t limit = workload_quantity(k, kube_get(k, source, "sizeLimit"));
    if (group >= 0)
        kube_put_int(k, entry, "gid", NULL, group);
    if (!str_equal(kube_text(k, source, "medium"), "Memory")) {
        kube_no_effect(k, source, "medium");
        kube_no_effect(k, source, "sizeLimit");
        return;
    }
    kube_put_bool(k, entry, "memory", NULL, true);
    if (limit > 0)
        kube_put_text(k, entry, "size", source, workload_size(k, quantity_divide(limit, 1000)));
}

/* --- a mount --------------------------------------------------------------------------------- */

/* The pair that says what kind of volume it is, or NULL for an emptyDir that says nothing. */
static const struct yaml_pair *source_of(const struct yaml *volume)
{
    for (size_t i = 0; i < volume->n; i++)
        if (!str_equal(volume->pairs[i].key->text, "name") &&
            volume->pairs[i].value->kind != YAML_NULL)
            return &volume->pairs[i];
    return NULL;
}

static void mount_source(struct kube_mount *m, const struct yaml *volume)
{
    struct kube *k = m->k;
    const struct yaml_pair *pair = source_of(volume);
    const char *kind = pair ? pair->key->text : "emptyDir";
    const struct yaml *source = kube_map(k, kube_key(k, volume, kind), "");
    kube_required(k, kube_map(k, volume, ""), "name");
    if (pair && !source)
        return;
    if (str_equal(kind, "emptyDir")) {
        mount_empty_dir(m, source);
    } else if (str_equal(kind, "ephemeral")) {
        kube_accept(k, source, "");
        mount_empty_dir(m, NULL);
    } else if (str_equal(kind, "persistentVolumeClaim")) {
        claims_mount(m, source);
    } else if (str_equal(kind, "hostPath")) {
        mount_host_path(m, source, true);
    } else if (str_equal(kind, "nfs")) {
        mount_nfs(m, source);
    } else if (str_equal(kind, "configMap") || str_equal(kind, "secret") ||
               str_equal(kind, "downwardAPI") || str_equal(kind, "projected")) {
        mount_files(m, kind, source);
    } else {
        kube_error(
            k, kube_accept(k, source, ""),
            "volumes of type %.40s are not supported; use a persistentVolumeClaim, hostPath, "
            "nfs, emptyDir, configMap or secret",
            kind);
    }
}

static const char *read_subpath(struct kube_container *c, const struct yaml *item)
{
    const struct yaml *at = kube_get(c->k, item, "subPathExpr");
    const char *expression = str_or_empty(kube_text(c->k, at, ""));
    const char *written = str_or_empty(kube_text(c->k, item, "subPath"));
    const char *path = *expression ? variables_expand(c, at, expression) : written;
    if (!path)
        kube_error(c->k, at,
                   "cannot depend on a secret, or on the pod's name or node; for a directory per "
                   "replica, use a StatefulSet with volumeClaimTemplates");
    return path ? mount_clean_path(c->k, item, path) : NULL;
}

static void translate_mount(struct kube_container *c, const struct yaml *item)
{
    static const char *const modes[] = {"None", "HostToContainer", "Bidirectional", NULL};
    static const char *const words[] = {NULL, "rslave", "rshared"};
    struct kube *k = c->k;
    const char *path = kube_required(k, item, "mountPath");
    const char *target = path ? mount_clean_path(k, item, path) : NULL;
    struct kube_mount m = {.k = k,
                           .container = c,
                           .at = item,
                           .name = kube_required(k, item, "name"),
                           .target = kube_printf(k, "/%s", str_or_empty(target)),
                           .subpath = read_subpath(c, item),
                           .propagation = words[kube_choice(k, item, "mountPropagation", modes, 0)],
                           .read_only = kube_bool(k, item, "readOnly", false)};
    kube_accept(k, item, "recursiveReadOnly"); /* it always is */
    if (!m.name || !target || !m.subpath || str_starts(m.name, API_ACCESS))
        return;
    const struct yaml *volume = workload_named(yaml_get(c->workload->pod->spec, "volumes"), m.name);
    if (claims_has_template(c->workload, m.name))
        claims_mount_template(&m);
    else if (volume)
        mount_source(&m, volume);
    else
        kube_error(k, item, "the pod has no volume '%.63s'", m.name);
}

static bool are_same_mount(const struct yaml *a, const struct yaml *b)
{
    static const char *const keys[] = {"name", "subPath", "subPathExpr"};
    for (size_t i = 0; i < ARRAY_SIZE(keys); i++)
        if (!str_equal(str_or_empty(workload_peek(a, keys[i])),
                       str_or_empty(workload_peek(b, keys[i]))))
            return false;
    cleanup_free char *a_path = host_path_clean(str_or_empty(workload_peek(a, "mountPath")));
    cleanup_free char *b_path = host_path_clean(str_or_empty(workload_peek(b, "mountPath")));
    return str_equal(a_path, b_path);
}

/* Kubernetes takes "/a" and "/a/" for two paths, and the later mount hides the earlier. */
static bool is_mounted_again(const struct yaml *list, size_t at)
{
    for (size_t i = at + 1; i < list->n; i++)
        if (are_same_mount(list->items[at], list->items[i]))
            return true;
    return false;
}

void mounts_translate(struct kube_container *c)
{
    struct kube *k = c->k;
    const struct yaml *list = workload_list(k, c->spec, "volumeMounts", POD_LIST_MAX);
    const struct yaml *devices = kube_accept(k, c->spec, "volumeDevices");
    for (size_t i = 0; i < kube_count(list); i++)
        if (is_mounted_again(list, i))
            kube_accept(k, list->items[i], "");
        else
            translate_mount(c, workload_item(k, list, i));
    if (!kube_is_empty(devices))
        kube_error(k, devices, "raw block volumes are not supported; use volumeMounts");
}

static bool is_mounted(const struct workload *w, const char *name)
{
    if (!name || str_starts(name, API_ACCESS) || claims_has_template(w, name))
        return false;
    for (size_t i = 0; i < w->containers_n; i++)
        if (workload_named(yaml_get(w->containers[i]->spec, "volumeMounts"), name))
            return true;
    return false;
}

void mounts_finish(struct workload *w)
{
    const struct yaml *volumes = workload_list(w->k, w->pod->spec, "volumes", POD_LIST_MAX);
    for (size_t i = 0; i < kube_count(volumes); i++)
        if (!is_mounted(w, workload_peek(volumes->items[i], "name")))
            kube_accept(w->k, volumes->items[i], "");
}

bool mounts_write_to_claim(const struct workload *w, const struct yaml *container)
{
    const struct yaml *list = yaml_get(container, "volumeMounts");
    for (size_t i = 0; list && list->kind == YAML_LIST && i < list->n && i < POD_LIST_MAX; i++) {
        const char *name = workload_peek(list->items[i], "name");
        const struct yaml *volume = workload_named(yaml_get(w->pod->spec, "volumes"), name);
        if (name && !str_equal(workload_peek(list->items[i], "readOnly"), "true") &&
            (claims_has_template(w, name) || (volume && yaml_get(volume, "persistentVolumeClaim"))))
            return true;
    }
    return false;
}

static bool is_shared_scratch(const struct kube_container *c, const char *name)
{
    const struct workload *w = c->workload;
    const struct yaml *volume = workload_named(yaml_get(w->pod->spec, "volumes"), name);
    const struct yaml_pair *source = volume ? source_of(volume) : NULL;
    if (source && !str_equal(source->key->text, "emptyDir") &&
        !str_equal(source->key->text, "ephemeral"))
        return false;
    for (size_t i = 0; volume && i < w->containers_n; i++)
        if (w->containers[i] != c &&
            workload_named(yaml_get(w->containers[i]->spec, "volumeMounts"), name))
            return true;
    return false;
}

bool mounts_need_pod(const struct kube_container *c)
{
    const struct yaml *list = yaml_get(c->spec, "volumeMounts");
    for (size_t i = 0; list && list->kind == YAML_LIST && i < list->n && i < POD_LIST_MAX; i++) {
        const char *name = workload_peek(list->items[i], "name");
        if (name && (claims_has_template(c->workload, name) || is_shared_scratch(c, name)))
            return true;
    }
    return false;
}
