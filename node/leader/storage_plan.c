/* SPDX-License-Identifier: Apache-2.0 */
#include "node/leader/storage_plan.h"

#include "base/base.h"
#include "base/fileset.h"
#include "base/reason.h"
#include "store/storage.h"

static void find_volume(struct store *store, const struct mount_spec *mount, struct volume *ret)
{
    if (mount->kind == MOUNT_VOLUME)
        store_find(store, TABLE_VOLUME, str_or_empty(mount->source), ret);
}

/* --- other storage at the same place ---------------------------------------------------------- */

/* Where the files of @volume are. It names no mount option, since those may have a password. */
static char *location_of_volume(const struct volume *volume)
{
    const char *type = str_or_empty(pair_get(volume->options, volume->options_n, "type"));
    const char *device = str_or_empty(pair_get(volume->options, volume->options_n, "device"));
    char *key = storage_key_of_volume(volume);
    if (key && *key == '/')
        return key;
    free(key);
    if (storage_of_volume(volume) == STORAGE_MEMORY)
        return str_printf("tmpfs volume %s", volume->name);
    return *type ? str_printf("%s %s", type, device) : str_printf("volume %s", volume->name);
}

/* Where the files at @inside of @mount are, as a new string that is equal for the same files. */
static char *location_of(const struct mount_spec *mount, const struct volume *volume,
                         const char *inside)
{
    enum storage_class class = storage_of_mount(mount, NULL);
    if (class == STORAGE_COPY)
        return str_copy("a copy of project files");
    if (class == STORAGE_SLOT)
        return str_copy("an anonymous volume");
    cleanup_free char *root =
        volume->id ? location_of_volume(volume) : host_path_clean(mount->source);
    cleanup_free char *joined = str_printf("%s/%s", str_or_empty(mount->subpath), inside);
    cleanup_free char *rest = host_path_clean(joined);
    return str_printf("%s%s", root, str_equal(rest, "/") ? "" : rest);
}

/* The client tells of anonymous volumes, since only nodes know an image's. */
static bool may_have_written(const struct mount_spec *mount, const struct volume *volume)
{
    enum storage_class class = storage_of_mount(mount, volume->id ? volume : NULL);
    cleanup_free char *path = class == STORAGE_HOST ? storage_key_of_path(mount->source) : NULL;
    if (mount->read_only)
        return false;
    if (class == STORAGE_VOLUME)
        return volume->home_node_id != 0 || *str_or_empty(volume->home_name);
    return class == STORAGE_REMOTE || (path && host_path_kind(path) == PATH_KIND_DATA);
}

/* The innermost mount of @spec that has the clean @path; *@ret_inside is what is left of it. */
static const struct mount_spec *find_mount(const struct spec *spec, const char *path,
                                           const char **ret_inside)
{
    const struct mount_spec *found = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_free char *target = host_path_clean(spec->mounts[i].target);
        const char *inside = fileset_below(path, target);
        if (inside && (!found || strlen(inside) < strlen(*ret_inside))) {
            found = &spec->mounts[i];
            *ret_inside = inside;
        }
    }
    return found;
}

static bool mounts_location(struct store *store, const struct spec *spec, const char *location)
{
    bool found = false;
    for (size_t i = 0; i < spec->mounts_n && !found; i++) {
        cleanup_of(volume) struct volume volume = {0};
        find_volume(store, &spec->mounts[i], &volume);
        cleanup_free char *own = location_of(&spec->mounts[i], &volume, "");
        found = str_equal(own, location);
    }
    return found;
}

/* What @spec has at the place of the old @mount instead, in words; NULL if that needs none. */
static char *describe_switch(const struct plan_states *states, const struct mount_spec *mount,
                             const struct spec *spec)
{
    cleanup_of(volume) struct volume old = {0}, new = {0};
    cleanup_free char *target = host_path_clean(mount->target);
    const char *inside = "";
    const struct mount_spec *successor = find_mount(spec, target, &inside);
    find_volume(states->before, mount, &old);
    if (!successor || !may_have_written(mount, &old))
        return NULL;
    /* A copy is made of the directory that the tasks wrote to. */
    if (*str_or_empty(old.folder) && storage_of_mount(successor, NULL) == STORAGE_COPY)
        return NULL;
    find_volume(states->after, successor, &new);
    cleanup_free char *from = location_of(mount, &old, "");
    cleanup_free char *to = location_of(successor, &new, inside);
    if (str_equal(from, to) || mounts_location(states->after, spec, from))
        return NULL;
    return str_printf("%s gets %s instead of %s; the earlier data is neither copied nor deleted",
                      target, to, from);
}

void storage_plan_switches(const struct plan_states *states, const struct service *old,
                           const struct service *new, struct plan_reply *reply)
{
    for (size_t i = 0; i < old->spec.mounts_n; i++) {
        char *detail = describe_switch(states, &old->spec.mounts[i], &new->spec);
        if (detail)
            LIST_ADD(reply->items) =
                (struct plan_item){.action = str_copy("data"),
                                   .object = str_printf("%s.%s", new->stack, new->name),
                                   .node = str_copy(""),
                                   .detail = detail};
    }
}

/* --- why tasks are replaced ------------------------------------------------------------------- */

static void add_cause(struct buf *out, const char *words, const char *name)
{
    buf_printf(out, "%s%s%s", out->len > 0 ? ", " : "", words, name);
}

static void add_replaced_directory(struct store *store, const struct service *service,
                                   struct buf *out)
{
    struct task *tasks;
    size_t n, at = 0;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    while (at < n && reason_parse(tasks[at].reason) != REASON_STORAGE_REPLACED)
        at++;
    if (at < n)
        add_cause(out, str_or_empty(tasks[at].message), "");
    record_free_list(&task_type, tasks, n);
}

void storage_plan_restart_causes(const struct plan_states *states, const struct service *old,
                                 bool renews, struct buf *out)
{
    for (size_t i = 0; i < old->spec.mounts_n; i++) {
        cleanup_of(volume) struct volume before = {0}, after = {0};
        find_volume(states->before, &old->spec.mounts[i], &before);
        find_volume(states->after, &old->spec.mounts[i], &after);
        if (!storage_same_mount(&before, &after))
            add_cause(out, "driver_opts of volume ", after.name);
    }
    if (renews)
        add_cause(out, "new anonymous volumes", "");
    add_replaced_directory(states->before, old, out);
}
