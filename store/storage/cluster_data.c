/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/cluster_data.h"

#include "base/base.h"
#include "store/level.h"
#include "store/storage/storage.h"
#include "store/storage/storage_mark.h"
#include "store/store.h"

struct data_users {
    struct data_user *list;
    size_t list_n;
};

struct inventory {
    struct store *store;
    const struct data_rows *rows; /* of data.index */
    struct data_users *mounters;  /* of each volume in @rows */
    size_t first_path;            /* the index of the first entry that is no volume */
    struct cluster_data data;
};

static const struct node *find_node_named(const struct inventory *inv, const char *name)
{
    for (size_t i = 0; i < inv->rows->nodes_n; i++)
        if (str_equal(inv->rows->nodes[i].name, name))
            return &inv->rows->nodes[i];
    return NULL;
}

/* Without a @node, on no particular node. */
static struct dataset_copy place_on(const struct node *node)
{
    return (struct dataset_copy){
        .node = node, .node_name = node ? node->name : "", .is_current = true};
}

static bool has_held_data(const struct inventory *inv, const char *node, const char *key)
{
    return !key || store_level(inv->store) < STORAGE_MARK_LEVEL ||
           storage_mark_exists(inv->store, node, key);
}

/* --- data that each node has of its own ------------------------------------------------------- */

/* Set @on_node for each node that has a task of @service. */
static void note_task_nodes(const struct inventory *inv, const struct service *service,
                            bool *on_node)
{
    struct task *tasks;
    size_t n;
    store_list(inv->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < inv->rows->nodes_n; k++)
            on_node[k] |= tasks[i].node_id == inv->rows->nodes[k].id;
    record_free_list(&task_type, tasks, n);
}

static bool is_global_writer(const struct data_user *user)
{
    return mode_is_global(user->service->spec.mode) && !user->mount->read_only;
}

/* Return the places of the nodes' own copies of @key, which @users mount. Marks outlast tasks and
 * nodes, but if the data has a @home, a mark alone may be of a copy that a move has left there. */
static struct dataset find_own_copies(const struct inventory *inv, const char *key,
                                      const struct data_users *users, const char *home)
{
    cleanup_free bool *on_node = mem_alloc(inv->rows->nodes_n + 1, sizeof(*on_node));
    struct dataset found = {0};
    bool is_global = false;
    for (size_t i = 0; i < users->list_n; i++)
        if (is_global_writer(&users->list[i])) {
            is_global = true;
            note_task_nodes(inv, users->list[i].service, on_node);
        }
    for (size_t i = 0; i < inv->rows->nodes_n; i++) {
        const struct node *node = &inv->rows->nodes[i];
        if (str_equal(node->name, home) ||
            (!on_node[i] && (*home || !storage_mark_exists(inv->store, node->name, key))))
            continue;
        struct dataset_copy place = place_on(node);
        place.is_unwritten = !has_held_data(inv, node->name, key);
        LIST_ADD(found.copies) = place;
    }
    for (size_t i = 0; i < inv->data.marks_n && is_global && key; i++) {
        const struct storage_mark *mark = &inv->data.marks[i];
        if (str_equal(mark->key, key) && !str_equal(mark->node, home) &&
            !find_node_named(inv, mark->node))
            LIST_ADD(found.copies) =
                (struct dataset_copy){.node_name = mark->node, .is_current = true};
    }
    return found;
}

/* --- named volumes ---------------------------------------------------------------------------- */

static void find_mounters(struct inventory *inv, const struct service *service)
{
    for (size_t i = 0; i < service->spec.mounts_n; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        const struct volume *volume =
            mount->kind == MOUNT_VOLUME ? data_index_volume(inv->data.index, mount->source) : NULL;
        if (!volume)
            continue;
        struct data_users *users = &inv->mounters[volume - inv->rows->volumes];
        LIST_ADD(users->list) = (struct data_user){service, mount};
    }
}

static void add_volume_entry(struct inventory *inv, const struct volume *volume,
                             struct dataset_copy place, bool is_per_node)
{
    const struct data_users *users = &inv->mounters[volume - inv->rows->volumes];
    struct data_entry entry = {.kind = DATASET_VOLUME,
                               .name = str_copy(volume->name),
                               .key = storage_key_of_volume(volume),
                               .place = place,
                               .is_shared = storage_of_volume(volume) == STORAGE_REMOTE,
                               .is_per_node = is_per_node,
                               .volume = volume};
    for (size_t i = 0; i < users->list_n; i++)
        LIST_ADD(entry.users) = users->list[i];
    LIST_ADD(inv->data.entries) = entry;
}

/* Global services give a volume no home: each node has its own. */
static void add_named_volume(struct inventory *inv, const struct volume *volume)
{
    const enum storage_class class = storage_of_volume(volume);
    if (class == STORAGE_REMOTE)
        add_volume_entry(inv, volume, place_on(NULL), false);
    if (class != STORAGE_VOLUME)
        return;
    const struct dataset_copy home = data_index_locate_volume(inv->data.index, volume);
    cleanup_free char *key = storage_key_of_volume(volume);
    const struct dataset own =
        find_own_copies(inv, key, &inv->mounters[volume - inv->rows->volumes], home.node_name);
    bool is_on_a_node = false;
    for (size_t i = 0; i < own.copies_n; i++) {
        add_volume_entry(inv, volume, own.copies[i], true);
        is_on_a_node |= own.copies[i].node != NULL;
    }
    if (!is_on_a_node || *home.node_name)
        add_volume_entry(inv, volume, home, false);
    free(own.copies);
}

/* A node marks all storage that has held data, also what the cluster has no row for. */
static void add_local_volume(struct inventory *inv, const struct storage_mark *mark)
{
    const char *name = str_or_empty(mark->key);
    if (*name == '/' || slot_volume_is_name(name) || storage_is_container_volume(name) ||
        docker_run_volume_is_anonymous(name) || data_index_volume(inv->data.index, name))
        return;
    const struct node *node = find_node_named(inv, mark->node);
    if (node)
        LIST_ADD(inv->data.entries) = (struct data_entry){.kind = DATASET_VOLUME,
                                                          .name = str_copy(name),
                                                          .key = str_copy(name),
                                                          .place = place_on(node),
                                                          .is_local = true};
}

/* --- slot volumes ----------------------------------------------------------------------------- */

static const struct service *find_slot_user(const struct inventory *inv,
                                            const struct slot_data *slot)
{
    for (size_t i = 0; i < inv->data.services_n && !slot->unused; i++) {
        const struct service *s = &inv->data.services[i];
        if (!s->removed && str_equal(s->name, slot->service) && str_equal(s->stack, slot->stack))
            return s;
    }
    return NULL;
}

static void add_slot_copy(struct inventory *inv, const struct slot_data *slot,
                          const struct slot_copy *copy)
{
    const struct service *user = copy->targets_n > 0 ? find_slot_user(inv, slot) : NULL;
    for (size_t i = 0; i < copy->targets_n; i++) {
        char *name = slot_volume_name(slot->stack, slot->service, slot->slot, copy->generation,
                                      copy->targets[i]);
        struct data_entry entry = {.kind = DATASET_SLOT,
                                   .name = name,
                                   .key = str_copy(name),
                                   .place = data_index_locate(inv->data.index, slot, copy),
                                   .is_per_node = slot->slot == 0,
                                   .slot = slot,
                                   .target = copy->targets[i]};
        entry.place.is_unwritten = entry.is_per_node && !has_held_data(inv, copy->node, name);
        if (user)
            LIST_ADD(entry.users) = (struct data_user){.service = user};
        LIST_ADD(inv->data.entries) = entry;
    }
}

/* --- host paths and files --------------------------------------------------------------------- */

/* Services share the entry of a path on a node. @user may be NULL. */
static void add_path(struct inventory *inv, enum dataset_kind kind, const char *name,
                     struct dataset_copy place, bool is_per_node, const struct data_user *user)
{
    struct cluster_data *data = &inv->data;
    size_t at = inv->first_path;
    while (at < data->entries_n && !(str_equal(data->entries[at].name, name) &&
                                     str_equal(data->entries[at].place.node_name, place.node_name)))
        at++;
    if (at == data->entries_n)
        LIST_ADD(data->entries) = (struct data_entry){
            .kind = kind,
            .name = str_copy(name),
            .key = storage_key_of_path(name),
            .place = place,
            .is_shared = host_path_shared_identity(data_index_path(data->index, name)) != 0,
            .is_per_node = is_per_node};
    struct data_entry *entry = &data->entries[at];
    if (entry->place.is_unwritten && !place.is_unwritten)
        entry->place = place;
    entry->is_per_node &= is_per_node;
    if (user)
        LIST_ADD(entry->users) = *user;
}

static void add_homeless_path(struct inventory *inv, const char *path, struct data_user user)
{
    add_path(inv, DATASET_HOST_PATH, path, place_on(NULL), false, &user);
    if (!is_global_writer(&user))
        return;
    const struct dataset own = find_own_copies(inv, path, &(struct data_users){&user, 1}, "");
    for (size_t i = 0; i < own.copies_n; i++)
        add_path(inv, DATASET_HOST_PATH, path, own.copies[i], true, &user);
    free(own.copies);
}

static void add_mounted_paths(struct inventory *inv, const struct service *service)
{
    const struct spec *spec = &service->spec;
    cleanup_datasets struct datasets all =
        datasets_of(inv->data.index, service, spec, mode_is_global(spec->mode) ? 0 : 1);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const struct data_user user = {service, &spec->mounts[i]};
        const struct dataset *d = datasets_find_mounted(&all, user.mount);
        cleanup_free char *path = storage_of_mount(user.mount, NULL) == STORAGE_HOST
                                      ? storage_key_of_path(user.mount->source)
                                      : NULL;
        if (d && d->path && d->copies_n > 0)
            for (size_t k = 0; k < d->copies_n; k++)
                add_path(inv, d->kind, d->name, d->copies[k], false, &user);
        else if (path && data_index_is_data_path(inv->data.index, path))
            add_homeless_path(inv, path, user);
    }
}

/* A home outlasts its service. */
static void add_path_homes(struct inventory *inv, const struct host_path *row)
{
    const enum dataset_kind kind = *row->path == '/' ? DATASET_HOST_PATH : DATASET_FILE;
    for (size_t i = 0; i < row->homes_n; i++)
        add_path(inv, kind, row->path, data_index_locate_home(inv->data.index, &row->homes[i]),
                 false, NULL);
}

/* --- the list --------------------------------------------------------------------------------- */

static void add_named_volumes(struct inventory *inv)
{
    inv->mounters = mem_alloc(inv->rows->volumes_n + 1, sizeof(*inv->mounters));
    for (size_t i = 0; i < inv->data.services_n; i++)
        if (!inv->data.services[i].removed)
            find_mounters(inv, &inv->data.services[i]);
    for (size_t i = 0; i < inv->rows->volumes_n; i++) {
        add_named_volume(inv, &inv->rows->volumes[i]);
        free(inv->mounters[i].list);
    }
    free(steal(&inv->mounters));
    for (size_t i = 0; i < inv->data.marks_n; i++)
        add_local_volume(inv, &inv->data.marks[i]);
}

struct cluster_data cluster_data_read(struct store *store)
{
    struct inventory inv = {.store = store, .data.index = data_index_read(store)};
    const struct data_rows *rows = inv.rows = data_index_rows(inv.data.index);
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &inv.data.services, &inv.data.services_n);
    store_list(store, TABLE_STORAGE_MARK, BY_NONE, 0, &inv.data.marks, &inv.data.marks_n);
    add_named_volumes(&inv);
    for (size_t i = 0; i < rows->slots_n; i++) {
        add_slot_copy(&inv, &rows->slots[i], &rows->slots[i].current);
        add_slot_copy(&inv, &rows->slots[i], &rows->slots[i].previous);
    }
    inv.first_path = inv.data.entries_n;
    for (size_t i = 0; i < inv.data.services_n; i++)
        if (!inv.data.services[i].removed && inv.data.services[i].spec.mounts_n > 0)
            add_mounted_paths(&inv, &inv.data.services[i]);
    for (size_t i = 0; i < rows->paths_n; i++)
        add_path_homes(&inv, &rows->paths[i]);
    return inv.data;
}

void cluster_data_release(struct cluster_data *data)
{
    for (size_t i = 0; i < data->entries_n; i++) {
        free(data->entries[i].name);
        free(data->entries[i].key);
        free(data->entries[i].users);
    }
    free(data->entries);
    data_index_free(data->index);
    record_free_list(&service_type, data->services, data->services_n);
    record_free_list(&storage_mark_type, data->marks, data->marks_n);
    *data = (struct cluster_data){0};
}

bool data_entry_has_left(const struct data_entry *entry)
{
    return *entry->place.node_name && !dataset_copy_node(&entry->place);
}

bool data_entry_is_left_behind(const struct data_entry *entry)
{
    return entry->is_per_node && entry->users_n > 0 && !entry->is_shared &&
           entry->place.is_current && !entry->place.is_unwritten && data_entry_has_left(entry);
}
