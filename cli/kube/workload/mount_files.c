/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Volumes whose files come from the manifests. Each file is a config or a secret. They are mounted
 * in an empty scratch folder, which hides what the image has there, as the volume would.
 */
#include "cli/kube/workload/mounts.h"

#include "base/base.h"
#include "cli/kube/workload/downward.h"
#include "cli/kube/workload/template.h"

enum {
    MODE_USUAL = 0644,
    MODE_GROUP_READS = 0440,
    MODE_OWNER_READS = 0400,
};

struct volume_file {
    const char *path; /* in the volume */
    const struct yaml *at;
    int64_t mode;
    struct kube_entry *entry;
    const char *text; /* without an entry */
};

struct listing {
    const struct kube_mount *mount;
    int64_t mode;
    bool incomplete; /* something is optional and missing, or was reported */
    struct volume_file *files;
    size_t files_n;
};

/* --- what the volume has --------------------------------------------------------------------- */

/* What follows the mount's subpath in @path: "" or "/FILE". NULL if it is outside. */
static const char *below_subpath(const struct kube_mount *m, const char *path)
{
    if (!*m->subpath)
        return kube_printf(m->k, "/%s", path);
    const char *rest = str_starts(path, m->subpath) ? path + strlen(m->subpath) : NULL;
    return rest && (!*rest || *rest == '/') ? rest : NULL;
}

/* A later source of a projected volume replaces an earlier one's file. */
static void add_file(struct listing *l, struct volume_file file)
{
    const struct kube_mount *m = l->mount;
    if (m->container->files_n > POD_LIST_MAX || !(file.path = below_subpath(m, file.path)))
        return;
    for (size_t i = 0; i < l->files_n; i++)
        if (str_equal(l->files[i].path, file.path)) {
            l->files[i] = file;
            return;
        }
    if (++m->container->files_n > POD_LIST_MAX)
        kube_error(m->k, m->at, "the container mounts too many files (limit %d)", POD_LIST_MAX);
    else
        LIST_ADD(l->files) = file;
}

/* The path and mode in an entry of items. */
static struct volume_file read_item(struct listing *l, const struct yaml *item)
{
    struct kube *k = l->mount->k;
    const char *path = kube_required(k, item, "path");
    return (struct volume_file){.path = path ? mount_clean_path(k, item, path) : NULL,
                                .at = item,
                                .mode = kube_int(k, item, "mode", 0, 07777, l->mode)};
}

static void list_data(struct listing *l, const struct yaml *source, bool secret, const char *field)
{
    struct kube *k = l->mount->k;
    const char *namespace = l->mount->container->workload->object->namespace;
    const char *name = kube_required(k, source, field);
    const struct yaml *items = workload_list(k, source, "items", POD_LIST_MAX);
    /* Kubernetes provides this one, with the API server's certificate. */
    const bool optional =
        kube_bool(k, source, "optional", false) || str_equal(name, "kube-root-ca.crt");
    l->incomplete |= optional;
    if (!name)
        return;
    for (size_t i = 0; i < kube_count(items); i++) {
        const struct yaml *item = workload_item(k, items, i);
        const char *key = kube_required(k, item, "key");
        struct volume_file file = read_item(l, item);
        file.entry = key ? kube_data_entry(k, item, secret, namespace, name, key, optional) : NULL;
        l->incomplete |= !file.entry;
        if (file.entry && file.path)
            add_file(l, file);
    }
    if (kube_count(items) > 0)
        return;
    /* One key is enough then, and the cluster may have that. */
    if (secret && *l->mount->subpath && str_equal(field, "secretName") &&
        !kube_find(k, "Secret", namespace, name)) {
        const char *key = l->mount->subpath;
        struct kube_entry *entry = kube_data_entry(k, source, true, namespace, name, key, optional);
        if (entry)
            add_file(l, (struct volume_file){key, source, l->mode, entry, NULL});
        return;
    }
    const struct kube_data *data = kube_data_all(k, source, secret, namespace, name, optional);
    l->incomplete |= !data;
    for (size_t i = 0; data && i < data->entries_n; i++)
        add_file(l, (struct volume_file){data->entries[i]->key, source, l->mode, data->entries[i],
                                         NULL});
}

static void list_downward(struct listing *l, const struct yaml *source)
{
    struct kube *k = l->mount->k;
    const struct yaml *items = workload_list(k, source, "items", POD_LIST_MAX);
    for (size_t i = 0; i < kube_count(items) && l->mount->container->files_n <= POD_LIST_MAX; i++) {
        const struct yaml *item = workload_item(k, items, i);
        struct volume_file file = read_item(l, item);
        const char *template = item ? downward_template(l->mount->container, item) : NULL;
        if (!template || !file.path) {
            l->incomplete = true;
            continue;
        }
        file.text = kube_own(k, template_text(template, false));
        if (template_has_reference(template)) {
            file.text = l->mount->container->workload->object->name;
            kube_warn(k, item,
                      "all replicas get the same file, with the text '%.63s'; use an environment "
                      "variable for a value that differs per pod",
                      file.text);
        }
        add_file(l, file);
    }
}

static void list_projected(struct listing *l, const struct yaml *source)
{
    struct kube *k = l->mount->k;
    const struct yaml *sources = workload_list(k, source, "sources", POD_LIST_MAX);
    for (size_t i = 0; i < kube_count(sources); i++) {
        const struct yaml *item = workload_item(k, sources, i);
        const struct yaml *config = kube_map(k, item, "configMap");
        const struct yaml *secret = kube_map(k, item, "secret");
        const struct yaml *token = kube_accept(k, item, "serviceAccountToken");
        if (config)
            list_data(l, config, false, "name");
        if (secret)
            list_data(l, secret, true, "name");
        list_downward(l, kube_map(k, item, "downwardAPI"));
        if (token)
            kube_warn(k, token,
                      "the token is not mounted: there is no Kubernetes API server to issue it");
        l->incomplete |= token != NULL;
    }
}

/* --- mounting it ----------------------------------------------------------------------------- */

static const char *declare_config(const struct kube_mount *m, const struct volume_file *file)
{
    struct kube *k = m->k;
    const struct kube_container *c = m->container;
    const char *name = kube_printf(k, "%s.%s.%s.%s", c->workload->pod->name, c->name, m->name,
                                   *file->path ? file->path + 1 : "file");
    return kube_derived_config(k, file->at, name, file->text);
}

static void mount_file(const struct kube_mount *m, const struct volume_file *file)
{
    struct kube *k = m->k;
    const int64_t group = m->container->workload->fs_group;
    const int64_t mode = (file->mode & 0777) | (group >= 0 ? MODE_GROUP_READS : 0);
    const char *section = file->entry && file->entry->data->secret ? "secrets" : "configs";
    struct yaml *entry =
        kube_add_map(k, kube_put_list(k, m->container->options, section, m->at), m->at);
    kube_put_text(k, entry, "source", NULL,
                  file->entry ? kube_entry_source(k, file->entry) : declare_config(m, file));
    kube_put_text(k, entry, "target", NULL, kube_printf(k, "%s%s", m->target, file->path));
    kube_put_text(k, entry, "mode", NULL,
                  kube_printf(k, "%04o", (unsigned)(mode ? mode : MODE_OWNER_READS)));
    if (group > 0)
        kube_put_int(k, entry, "gid", NULL, group);
}

/* True if another mount of the container has the place of @file, or of a directory on its way. */
static bool is_covered(const struct kube_mount *m, const struct volume_file *file)
{
    const struct yaml *list = yaml_get(m->container->spec, "volumeMounts");
    cleanup_free char *path = str_printf("%s%s/", m->target, file->path);
    for (size_t i = 0; i < list->n; i++) {
        const char *other = str_or_empty(workload_peek(list->items[i], "mountPath"));
        const size_t len = strlen(other) - str_ends(other, "/");
        if (len > strlen(m->target) && strncmp(path, other, len) == 0 && path[len] == '/')
            return true;
    }
    return false;
}

void mount_files(const struct kube_mount *m, const char *kind, const struct yaml *source)
{
    struct kube *k = m->k;
    struct listing l = {.mount = m,
                        .mode = kube_int(k, source, "defaultMode", 0, 07777, MODE_USUAL)};
    if (str_equal(kind, "projected"))
        list_projected(&l, source);
    else if (str_equal(kind, "downwardAPI"))
        list_downward(&l, source);
    else if (str_equal(kind, "secret"))
        list_data(&l, source, true, "secretName");
    else
        list_data(&l, source, false, "name");
    if (*m->subpath && l.files_n == 0 && !l.incomplete)
        kube_warn(k, m->at, "this mount is skipped: volume '%.63s' has no file '%.100s'", m->name,
                  m->subpath);
    if (!*m->subpath || (l.files_n > 0 && *l.files[0].path)) {
        struct kube_mount folder = *m;
        folder.read_only = true;
        struct yaml *scratch = mount_scratch(&folder);
        if (!*m->subpath)
            kube_put_bool(k, scratch, "links", NULL, true);
    }
    for (size_t i = 0; i < l.files_n; i++)
        if (!is_covered(m, &l.files[i]))
            mount_file(m, &l.files[i]);
    free(l.files);
}
