/* SPDX-License-Identifier: Apache-2.0 */
#include "node/plan/storage_changes.h"

#include "base/base.h"
#include "base/fs/fileset.h"
#include "base/reason.h"
#include "node/plan/dangers.h"
#include "node/plan/plan_facts.h"
#include "node/plan/risks.h"
#include "store/offsite/offsite_database.h"
#include "store/owner.h"
#include "store/storage/datasets.h"
#include "store/storage/storage.h"
#include "store/storage/volume_users.h"

static void find_volume(struct store *store, const struct mount_spec *mount, struct volume *ret)
{
    if (mount->kind == MOUNT_VOLUME)
        store_find(store, TABLE_VOLUME, str_or_empty(mount->source), ret);
}

static void add_change(struct plan_reply *reply, enum deploy_level level, const char *object,
                       const char *detail)
{
    LIST_ADD(reply->items) =
        (struct plan_item){.action = str_copy("data"),
                           .object = str_copy(object),
                           .node = str_copy(""),
                           .detail = str_copy(detail),
                           .reason = str_copy(reason_name(REASON_STORAGE_CHANGED))};
    dangers_add(reply, level, REASON_STORAGE_CHANGED, object, "%s: %s", object, detail);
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
    if (class == STORAGE_SLOT && !*str_or_empty(mount->per_replica))
        return str_copy("an anonymous volume");
    cleanup_free char *root = class == STORAGE_SLOT
                                  ? str_printf("per-replica volume %s", mount->per_replica)
                              : volume->id ? location_of_volume(volume)
                                           : host_path_clean(mount->source);
    cleanup_free char *joined = str_printf("%s/%s", str_or_empty(mount->subpath), inside);
    cleanup_free char *rest = host_path_clean(joined);
    return str_printf("%s%s", root, str_equal(rest, "/") ? "" : rest);
}

/* True if the home of @volume has nothing in it but the files that were deployed. */
static bool is_as_deployed(const struct plan_facts *facts, const struct volume *volume)
{
    const struct survey_reply *survey =
        facts && volume ? plan_facts_of(facts, volume->home_node_id) : NULL;
    return survey && names_include(survey->unchanged, survey->unchanged_n, volume->name);
}

/* @data is what @mount leads to, or NULL. Anonymous volumes are left to slot_changes.h. */
static bool may_have_written(const struct plan_facts *facts, const struct mount_spec *mount,
                             const struct dataset *data)
{
    if (!data || mount->read_only || (data->copies_n == 1 && is_as_deployed(facts, data->volume)))
        return false;
    if (data->kind == DATASET_SLOT)
        return *str_or_empty(mount->per_replica);
    /* Not every writer of a host path gets a home. */
    return data->copies_n > 0 || data->is_shared || data->kind == DATASET_HOST_PATH;
}

const struct mount_spec *storage_mount_at(const struct spec *spec, const char *path,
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

bool storage_mount_is_blank(struct store *store, const struct mount_spec *mount)
{
    cleanup_of(volume) struct volume volume = {0};
    find_volume(store, mount, &volume);
    return !mount->read_only && storage_of_mount(mount, NULL) != STORAGE_COPY &&
           !*str_or_empty(volume.files) && !*str_or_empty(volume.folder);
}

/* Where the containers of @spec have the files at the clean @path; NULL if no mount has them. */
static char *location_at(struct store *store, const struct spec *spec, const char *path)
{
    cleanup_of(volume) struct volume volume = {0};
    const char *inside = "";
    const struct mount_spec *mount = storage_mount_at(spec, path, &inside);
    if (mount)
        find_volume(store, mount, &volume);
    return mount ? location_of(mount, &volume, inside) : NULL;
}

/* The mount of @spec whose root is @location, or NULL. */
static const struct mount_spec *mounts_location(struct store *store, const struct spec *spec,
                                                const char *location)
{
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        find_volume(store, &spec->mounts[i], &volume);
        cleanup_free char *own = location_of(&spec->mounts[i], &volume, "");
        if (str_equal(own, location))
            return &spec->mounts[i];
    }
    return NULL;
}

/* The client tells of a new version of the same file. */
static char *describe_file_switch(const struct mount_spec *file, const struct mount_spec *successor,
                                  const struct spec *spec)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (str_equal(spec->mounts[i].source, file->source))
            return NULL;
    if (!mount_travels(successor))
        return NULL;
    return str_printf("%s gets a copy of %s instead of the changed copy of %s; the changes are not "
                      "copied",
                      file->target, successor->source, file->source);
}

static bool mounts_replica_volume(const struct spec *spec, const char *name)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (str_equal(spec->mounts[i].per_replica, name))
            return true;
    return false;
}

/* One writable mount of a service, with the service before and after the deploy. */
struct data_mount {
    const struct stack_comparison *c;
    const struct service *old, *new;
    const struct mount_spec *mount;
    const struct dataset *data;
    const char *target; /* clean */
};

static void report_switch(const struct data_mount *m, enum deploy_level level, const char *path,
                          const char *to, const char *from)
{
    cleanup_free char *title = str_printf("%s.%s", m->new->stack, m->new->name);
    cleanup_free char *detail = str_printf(
        "%s gets %s instead of %s; the earlier data is neither copied nor deleted", path, to, from);
    add_change(m->c->plan, level, title, detail);
}

/* True if the program gets nothing new from which it could learn of another path. */
static bool differs_only_in_mounts(const struct spec *old, const struct spec *new)
{
    struct spec same = *new; /* shallow */
    same.mounts = old->mounts;
    same.mounts_n = old->mounts_n;
    for (size_t i = 0; i < new->mounts_n; i++) {
        bool is_known = !*str_or_empty(new->mounts[i].digest);
        for (size_t k = 0; k < old->mounts_n; k++)
            is_known |= str_equal(old->mounts[k].digest, new->mounts[i].digest);
        if (!is_known)
            return false;
    }
    return record_equal(&spec_type, old, &same);
}

static bool has_image_volume(const struct data_mount *m)
{
    return plan_facts_declares(plan_facts_any_image(m->c->facts, &m->new->spec), m->target);
}

/* True if the program is known to keep data at the path, whatever is mounted there. */
static bool is_data_directory(const struct data_mount *m)
{
    return has_image_volume(m) ||
           (*offsite_database_of_image(&m->new->spec) &&
            offsite_database_rank(&m->new->spec, m->target) == DATA_RANK_DATABASE);
}

/* The same data is at @moved now. True if the program can be expected to look there. */
static bool follows_mount(const struct data_mount *m, const struct mount_spec *moved,
                          bool is_replaced)
{
    const struct spec *old = &m->old->spec, *new = &m->new->spec;
    cleanup_free char *path = host_path_clean(moved->target);
    cleanup_free char *was = location_at(m->c->states->before, old, path);
    cleanup_free char *is = location_at(m->c->states->after, new, path);
    if (spec_mentions_path(new, path) && !spec_mentions_path(old, path))
        return true;
    return !is_replaced && !is_data_directory(m) &&
           (str_equal(was, is) || !differs_only_in_mounts(old, new));
}

/* True if another service writes to @location both before and after the deploy. */
static bool stays_in_use(const struct data_mount *m, const char *location)
{
    FOR_EACH_IN_STACK (old, &m->c->before) {
        const struct service *new = stack_services_find(&m->c->after, old->name);
        const struct mount_spec *kept =
            new &&mounts_location(m->c->states->before, &old->spec, location)
                ? mounts_location(m->c->states->after, &new->spec, location)
                : NULL;
        if (kept && !kept->read_only)
            return true;
    }
    return false;
}

/* Host paths also bring logs, sockets and settings of the node. */
static bool is_host_data(const struct data_mount *m)
{
    bool has_data = false;
    for (size_t i = 0; i < m->data->copies_n; i++)
        has_data |= !m->data->copies[i].is_unwritten;
    return has_data && offsite_database_rank(&m->old->spec, m->target) != DATA_RANK_UNLIKELY;
}

/* Compare what is at the mount point. Returns true after a finding. */
static bool compare_root(const struct data_mount *m)
{
    const struct plan_states *states = m->c->states;
    const struct spec *spec = &m->new->spec;
    cleanup_of(volume) struct volume old = {0};
    const char *inside = "";
    const struct mount_spec *successor = storage_mount_at(spec, m->target, &inside);
    if (m->data->kind == DATASET_SLOT && stateful_has_volume(spec, m->mount->per_replica) &&
        !mounts_replica_volume(spec, m->mount->per_replica))
        return false; /* a sidecar mounts it now */
    find_volume(states->before, m->mount, &old);
    /* A copy is made of the directory that the tasks wrote to. */
    if (successor && *str_or_empty(old.folder) && storage_of_mount(successor, NULL) == STORAGE_COPY)
        return false;
    cleanup_free char *from = location_of(m->mount, &old, "");
    cleanup_free char *to = location_at(states->after, spec, m->target);
    const struct mount_spec *moved = mounts_location(states->after, spec, from);
    /* An init container may have another mount at the same path. */
    if (str_equal(from, to) || (moved && (str_equal(moved->target, m->mount->target) ||
                                          moved->step != 0 || follows_mount(m, moved, to != NULL))))
        return false;
    const bool is_dropped = !to && !moved && !is_data_directory(m);
    if (is_dropped && m->mount->kind != MOUNT_VOLUME && !is_host_data(m))
        return false;
    report_switch(m, is_dropped && stays_in_use(m, from) ? DEPLOY_WARNING : DEPLOY_DANGEROUS,
                  m->target,
                  to
                      ?: has_image_volume(m) ? "an anonymous volume"
                                             : "no volume",
                  from);
    return true;
}

/* A new mount inside the old one hides a part of its data. Returns true after a finding. */
static bool compare_nested(const struct data_mount *m)
{
    const struct plan_states *states = m->c->states;
    const struct spec *spec = &m->new->spec;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_free char *path = host_path_clean(spec->mounts[i].target);
        const char *inside = "";
        if (storage_mount_at(&m->old->spec, path, &inside) != m->mount || !*inside ||
            spec->mounts[i].step != m->mount->step ||
            !storage_mount_is_blank(states->after, &spec->mounts[i]))
            continue;
        cleanup_free char *from = location_at(states->before, &m->old->spec, path);
        cleanup_free char *to = location_at(states->after, spec, path);
        cleanup_free char *root = location_at(states->before, &m->old->spec, m->target);
        /* If the old mount has only moved there, compare_root() has judged that. */
        if (str_equal(from, to) || str_equal(root, to))
            continue;
        report_switch(m, DEPLOY_DANGEROUS, path, to, from);
        return true;
    }
    return false;
}

/* The image keeps its data elsewhere now, as PostgreSQL's does since version 18. Returns true
 * after a finding. */
static bool compare_image_volume(const struct data_mount *m)
{
    const struct surveyed_image *was = plan_facts_any_image(m->c->facts, &m->old->spec);
    const struct surveyed_image *is = plan_facts_any_image(m->c->facts, &m->new->spec);
    if (!is || !plan_facts_declares(was, m->target) || plan_facts_declares(is, m->target) ||
        spec_mentions_path(&m->new->spec, m->target))
        return false;
    for (size_t i = 0; i < is->volumes_n; i++) {
        cleanup_free char *path = host_path_clean(str_or_empty(is->volumes[i]));
        if (plan_facts_declares(was, path) || risks_is_mounted_over(&m->new->spec, path))
            continue;
        cleanup_free char *from = location_at(m->c->states->before, &m->old->spec, m->target);
        cleanup_free char *place = str_printf("the new image's VOLUME at %s", path);
        report_switch(m, DEPLOY_DANGEROUS, place, "an anonymous volume", from);
        return true;
    }
    return false;
}

/* PostgreSQL makes a new database wherever PGDATA leads. */
static void compare_pgdata(const struct data_mount *m)
{
    static const char usual[] = "/var/lib/postgresql/data";
    const char *was = spec_variable_value(&m->old->spec, "PGDATA") ?: usual;
    const char *is = spec_variable_value(&m->new->spec, "PGDATA") ?: usual;
    if (*was != '/' || *is != '/' || str_equal(was, is))
        return;
    cleanup_free char *old_path = host_path_clean(was), *new_path = host_path_clean(is);
    const char *inside = "";
    /* Below a mount of its parent, the default depends on the version. */
    if (storage_mount_at(&m->old->spec, old_path, &inside) != m->mount ||
        ((was == usual || is == usual) && strlen(m->target) < strlen(usual) &&
         fileset_below(usual, m->target)))
        return;
    cleanup_free char *from = location_at(m->c->states->before, &m->old->spec, old_path);
    cleanup_free char *to = location_at(m->c->states->after, &m->new->spec, new_path);
    if (!str_equal(from, to))
        report_switch(m, DEPLOY_DANGEROUS, "PGDATA", to ?: "no volume", from);
}

static void compare_file(const struct data_mount *m)
{
    const char *inside = "";
    const struct mount_spec *successor = storage_mount_at(&m->new->spec, m->target, &inside);
    cleanup_free char *detail =
        successor ? describe_file_switch(m->mount, successor, &m->new->spec) : NULL;
    cleanup_free char *title = str_printf("%s.%s", m->new->stack, m->new->name);
    if (detail)
        add_change(m->c->plan, DEPLOY_DANGEROUS, title, detail);
}

static void compare_mounts(const struct stack_comparison *c, const struct data_index *before,
                           const struct service *old, const struct service *new)
{
    cleanup_datasets struct datasets all = datasets_of_service(before, old, &old->spec);
    for (size_t i = 0; i < old->spec.mounts_n; i++) {
        const struct mount_spec *mount = &old->spec.mounts[i];
        cleanup_free char *target = host_path_clean(mount->target);
        const struct data_mount m = {c,     old, new, mount, datasets_find_mounted(&all, mount),
                                     target};
        if (!may_have_written(c->facts, mount, m.data))
            continue;
        if (m.data->kind == DATASET_FILE)
            compare_file(&m);
        else if (!compare_root(&m) && !compare_nested(&m) && !compare_image_volume(&m))
            compare_pgdata(&m);
    }
}

/* --- a new volume beside one that is left behind ---------------------------------------------- */

static bool is_mounted(struct store *store, const char *name)
{
    struct service *services;
    size_t n;
    bool found = false;
    volume_users_list(store, name, &services, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; !services[i].removed && k < services[i].spec.mounts_n; k++) {
            const struct mount_spec *mount = &services[i].spec.mounts[k];
            found |= mount->kind == MOUNT_VOLUME && str_equal(mount->source, name);
        }
    record_free_list(&service_type, services, n);
    return found;
}

/* Another volume or a host path may lead to the same directory. */
static bool stack_mounts_location(struct store *store, int64_t stack_id, const char *location)
{
    struct service *services;
    size_t n;
    bool found = false;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, stack_id, &services, &n);
    for (size_t i = 0; i < n && !found; i++)
        found = !services[i].removed && mounts_location(store, &services[i].spec, location);
    record_free_list(&service_type, services, n);
    return found;
}

static bool is_told(const struct plan_reply *reply, const char *location)
{
    cleanup_free char *words = str_printf(" instead of %s;", location);
    for (size_t i = 0; i < reply->items_n; i++)
        if (str_equal(reply->items[i].action, "data") && strstr(reply->items[i].detail, words))
            return true;
    return false;
}

/* Append the locations of the volumes that the deploy creates for @stack, and that it mounts. */
static void list_new_volumes(const struct plan_states *states, const struct stack *stack,
                             struct buf *out)
{
    struct volume *volumes;
    size_t n;
    store_list(states->after, TABLE_VOLUME, BY_STACK_ID, stack->id, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_of(volume) struct volume old = {0};
        if (storage_of_volume(&volumes[i]) != STORAGE_VOLUME ||
            store_find(states->before, TABLE_VOLUME, volumes[i].name, &old) == 0 ||
            !is_mounted(states->after, volumes[i].name))
            continue;
        cleanup_free char *location = location_of_volume(&volumes[i]);
        buf_printf(out, "%s%s", out->len > 0 ? ", " : "", location);
    }
    record_free_list(&volume_type, volumes, n);
}

/* This catches a volume that was renamed while the stack was removed, or together with its service.
 */
static void find_unmounted(const struct stack_comparison *c, const struct data_index *before)
{
    const struct plan_states *states = c->states;
    const char *stack = c->stack;
    struct plan_reply *reply = c->plan;
    cleanup_of(stack) struct stack row = {0};
    cleanup_buf struct buf fresh = BUF_INIT;
    struct volume *volumes;
    size_t n;
    if (store_find(states->after, TABLE_STACK, stack, &row) == 0)
        list_new_volumes(states, &row, &fresh);
    if (fresh.len == 0)
        return;
    store_list(states->after, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++) {
        const struct volume *old = &volumes[i];
        if (!*data_index_locate_volume(before, old).node_name || is_as_deployed(c->facts, old) ||
            !volume_may_be_of_stack(states->after, old, stack) ||
            is_mounted(states->after, old->name))
            continue;
        cleanup_free char *location = location_of_volume(old);
        if (is_told(reply, location) || stack_mounts_location(states->after, row.id, location))
            continue;
        cleanup_free char *detail =
            str_printf("no service mounts %s, and its data is neither copied to the new %s nor "
                       "deleted",
                       location, fresh.data);
        add_change(reply, is_mounted(states->before, old->name) ? DEPLOY_DANGEROUS : DEPLOY_WARNING,
                   stack, detail);
    }
    record_free_list(&volume_type, volumes, n);
}

void storage_changes_find(const struct stack_comparison *c)
{
    struct data_index *before = data_index_read(c->states->before);
    FOR_EACH_IN_STACK (old, &c->before) {
        const struct service *new = stack_services_find(&c->after, old->name);
        if (new)
            compare_mounts(c, before, old, new);
    }
    find_unmounted(c, before);
    data_index_free(before);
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
    if (renews && !old->spec.stateful.on)
        add_cause(out, "new anonymous volumes", "");
    add_replaced_directory(states->before, old, out);
}
