/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/datasets.h"

#include "base/base.h"
#include "store/replication/replication.h"
#include "store/storage/storage.h"
#include "store/storage/written_file.h"
#include "store/store.h"

#include <sys/param.h>

/* --- the index -------------------------------------------------------------------------------- */

struct named_row {
    enum table table;
    const char *name;
    const void *row;
};

struct data_index {
    struct data_rows rows;
    bool owns_rows;
    struct named_row *named;
    size_t named_n;
};

static int compare_named_rows(const void *a, const void *b)
{
    const struct named_row *x = a, *y = b;
    if (x->table != y->table)
        return x->table < y->table ? -1 : 1;
    return strcmp(str_or_empty(x->name), str_or_empty(y->name));
}

struct data_index *data_index_new(const struct data_rows *rows)
{
    /* Only slots and paths refer to nodes by name. */
    const size_t nodes_n = rows->slots_n + rows->paths_n > 0 ? rows->nodes_n : 0;
    const size_t n = nodes_n + rows->volumes_n + rows->slots_n + rows->paths_n;
    struct data_index *index = mem_alloc(1, sizeof(*index));
    struct named_row *next = mem_alloc(n + 1, sizeof(*next));
    *index = (struct data_index){.rows = *rows, .named = next, .named_n = n};
    for (size_t i = 0; i < nodes_n; i++)
        *next++ = (struct named_row){TABLE_NODE, rows->nodes[i].name, &rows->nodes[i]};
    for (size_t i = 0; i < rows->volumes_n; i++)
        *next++ = (struct named_row){TABLE_VOLUME, rows->volumes[i].name, &rows->volumes[i]};
    for (size_t i = 0; i < rows->slots_n; i++)
        *next++ = (struct named_row){TABLE_SLOT_DATA, rows->slots[i].name, &rows->slots[i]};
    for (size_t i = 0; i < rows->paths_n; i++)
        *next++ = (struct named_row){TABLE_HOST_PATH, rows->paths[i].path, &rows->paths[i]};
    qsort(index->named, n, sizeof(*next), compare_named_rows);
    return index;
}

struct data_index *data_index_read(struct store *store)
{
    struct data_rows rows;
    store_list(store, TABLE_NODE, BY_NONE, 0, &rows.nodes, &rows.nodes_n);
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &rows.volumes, &rows.volumes_n);
    store_list(store, TABLE_SLOT_DATA, BY_NONE, 0, &rows.slots, &rows.slots_n);
    store_list(store, TABLE_HOST_PATH, BY_NONE, 0, &rows.paths, &rows.paths_n);
    struct data_index *index = data_index_new(&rows);
    index->owns_rows = true;
    return index;
}

struct data_index *data_index_read_for(struct store *store, const struct task *task,
                                       const struct spec *spec)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(spec);
    cleanup_of(node) struct node node = {0};
    struct volume *volumes = mem_alloc(spec->mounts_n + 1, sizeof(*volumes));
    struct host_path *paths = mem_alloc(uses.n + 1, sizeof(*paths));
    struct slot_data *slot = mem_alloc(1, sizeof(*slot));
    struct data_rows rows = {.volumes = volumes, .paths = paths, .slots = slot};
    const bool is_global = mode_is_global(spec->mode);
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (spec->mounts[i].kind == MOUNT_VOLUME &&
            store_find(store, TABLE_VOLUME, str_or_empty(spec->mounts[i].source),
                       &volumes[rows.volumes_n]) == 0)
            rows.volumes_n++;
    for (size_t i = 0; i < uses.n; i++)
        if (store_find(store, TABLE_HOST_PATH, uses.list[i].path, &paths[rows.paths_n]) == 0)
            rows.paths_n++;
    if (is_global)
        store_get(store, TABLE_NODE, task->node_id, &node);
    cleanup_free char *name =
        slot_data_name(task->stack, task->service, is_global ? 0 : task->slot, node.name);
    rows.slots_n = store_find(store, TABLE_SLOT_DATA, name, slot) == 0;
    if (rows.slots_n + rows.paths_n > 0)
        store_list(store, TABLE_NODE, BY_NONE, 0, &rows.nodes, &rows.nodes_n);
    struct data_index *index = data_index_new(&rows);
    index->owns_rows = true;
    return index;
}

const struct data_rows *data_index_rows(const struct data_index *index)
{
    return &index->rows;
}

void data_index_free(struct data_index *index)
{
    if (!index)
        return;
    const struct data_rows *rows = &index->rows;
    if (index->owns_rows) {
        record_free_list(&node_type, (void *)(uintptr_t)rows->nodes, rows->nodes_n);
        record_free_list(&volume_type, (void *)(uintptr_t)rows->volumes, rows->volumes_n);
        record_free_list(&slot_data_type, (void *)(uintptr_t)rows->slots, rows->slots_n);
        record_free_list(&host_path_type, (void *)(uintptr_t)rows->paths, rows->paths_n);
    }
    free(index->named);
    free(index);
}

static const void *row_named(const struct data_index *index, enum table table, const char *name)
{
    const struct named_row *found = bsearch(&(struct named_row){table, name, NULL}, index->named,
                                            index->named_n, sizeof(*found), compare_named_rows);
    return found ? found->row : NULL;
}

static int compare_node_id(const void *id, const void *node)
{
    const int64_t a = *(const int64_t *)id, b = ((const struct node *)node)->id;
    return (a > b) - (a < b);
}

static const struct node *node_with_id(const struct data_index *index, int64_t id)
{
    const struct data_rows *rows = &index->rows;
    return rows->nodes_n > 0
               ? bsearch(&id, rows->nodes, rows->nodes_n, sizeof(*rows->nodes), compare_node_id)
               : NULL;
}

const struct volume *data_index_volume(const struct data_index *index, const char *name)
{
    return row_named(index, TABLE_VOLUME, name);
}

const struct slot_data *data_index_slot(const struct data_index *index, const char *name)
{
    return row_named(index, TABLE_SLOT_DATA, name);
}

const struct slot_data *data_index_slot_volume(const struct data_index *index, const char *name,
                                               const char *asked, char **ret_name)
{
    for (size_t i = 0; i < index->rows.slots_n; i++) {
        const struct slot_data *row = &index->rows.slots[i];
        const struct slot_copy *current = &row->current;
        const struct slot_copy plain = {.targets = current->targets,
                                        .targets_n = current->targets_n};
        const char *target = current->generation ? slot_copy_target(row, current, name) : NULL;
        if (!target && (row->slot != 0 || str_equal(current->node, asked)))
            target = slot_copy_target(row, &plain, name);
        if (!target)
            continue;
        *ret_name =
            slot_volume_name(row->stack, row->service, row->slot, current->generation, target);
        return row;
    }
    return NULL;
}

const struct host_path *data_index_path(const struct data_index *index, const char *name)
{
    return row_named(index, TABLE_HOST_PATH, name);
}

bool data_index_is_data_path(const struct data_index *index, const char *path)
{
    return host_path_kind(path) == PATH_KIND_DATA &&
           !host_path_is_special(data_index_path(index, path));
}

bool slot_copy_is_on(const struct slot_copy *copy, const struct node *node)
{
    return str_equal(node->name, copy->node) && node->joined_ms == copy->node_joined_ms;
}

static struct dataset_copy copy_on(const struct node *node, bool is_same, const char *name,
                                   bool is_current)
{
    return (struct dataset_copy){.node = is_same ? node : NULL,
                                 .namesake = is_same ? NULL : node,
                                 .node_name = str_or_empty(node ? node->name : name),
                                 .is_current = is_current};
}

struct dataset_copy data_index_locate(const struct data_index *index, const struct slot_data *row,
                                      const struct slot_copy *copy)
{
    const struct node *node = row_named(index, TABLE_NODE, copy->node);
    return copy_on(node, node && slot_copy_is_on(copy, node), copy->node, copy == &row->current);
}

struct dataset_copy data_index_locate_volume(const struct data_index *index,
                                             const struct volume *volume)
{
    return copy_on(node_with_id(index, volume->home_node_id),
                   volume->home_node_id != volume->namesake_id, volume->home_name, true);
}

struct dataset_copy data_index_locate_home(const struct data_index *index,
                                           const struct path_home *home)
{
    const struct node *node = row_named(index, TABLE_NODE, home->node);
    struct dataset_copy copy = copy_on(node, node && path_home_is_on(home, node), home->node, true);
    copy.is_unwritten = !home->held_data;
    return copy;
}

/* --- the kinds -------------------------------------------------------------------------------- */

struct data_query {
    const struct data_index *index;
    const struct service *service;
    const struct spec *spec;
    int64_t slot;
    bool all_slots;
    struct datasets found;
};

/* The task of a global service has all its data on this node. NULL for other tasks. */
static const struct node *own_node(const struct data_query *q)
{
    return mode_is_global(q->spec->mode) ? node_with_id(q->index, q->slot) : NULL;
}

/* Returns NULL if the task mounts it twice. */
static struct dataset *add_dataset(struct data_query *q, enum dataset_kind kind, const char *name)
{
    if (datasets_find(&q->found, kind, name))
        return NULL;
    struct dataset *d = &LIST_ADD(q->found.list);
    *d = (struct dataset){
        .kind = kind, .name = str_copy(name), .on_drain = ON_DRAIN_WAIT, .on_loss = ON_LOSS_WAIT};
    return d;
}

static void untie(struct dataset *d)
{
    d->on_drain = ON_DRAIN_MOVE;
    d->on_loss = ON_LOSS_MOVE;
}

static void add_copy(struct dataset *d, const struct node *node, bool is_current)
{
    if (node)
        LIST_ADD(d->copies) = copy_on(node, true, NULL, is_current);
}

static void add_own_copies(const struct data_query *q, struct dataset *d)
{
    const struct data_rows *rows = &q->index->rows;
    add_copy(d, own_node(q), true);
    for (size_t i = 0; q->all_slots && mode_is_global(q->spec->mode) && i < rows->nodes_n; i++)
        add_copy(d, rows->nodes[i].witness ? NULL : &rows->nodes[i], true);
}

static void find_volume(struct data_query *q, const struct mount_spec *mount)
{
    const struct volume *volume = data_index_volume(q->index, mount->source);
    const enum storage_class class = storage_of_mount(mount, volume);
    struct dataset *d =
        class == STORAGE_MEMORY ? NULL : add_dataset(q, DATASET_VOLUME, mount->source);
    if (!d)
        return;
    d->mount = mount;
    d->volume = volume;
    d->is_read_only = true;
    for (const struct mount_spec *m = mount; m < q->spec->mounts + q->spec->mounts_n; m++)
        d->is_read_only &= m->read_only || m->kind != mount->kind || !str_equal(m->source, d->name);
    d->is_shared = class == STORAGE_REMOTE;
    if (d->is_shared)
        untie(d);
    if (d->is_shared || !volume)
        return;
    const struct replication *r = &volume->replication;
    const struct node *home = node_with_id(q->index, volume->home_node_id);
    const struct node *second = node_with_id(q->index, r->second_node_id);
    if (mode_is_global(q->spec->mode))
        add_own_copies(q, d);
    else if (home || *str_or_empty(volume->home_name))
        LIST_ADD(d->copies) = data_index_locate_volume(q->index, volume);
    if (!second || !replication_has_data(r))
        return;
    add_copy(d, second, r->second_state == COPY_CURRENT);
    d->on_drain = ON_DRAIN_SWITCH;
    if (r->second_state == COPY_CURRENT && q->spec->failover_ms >= 0)
        d->on_loss = ON_LOSS_PROMOTE;
}

bool slot_act_applies_to(const struct change_slot_act *change, const struct slot_data *data)
{
    if (change->slot != 0 && data->slot != change->slot)
        return false;
    switch (change->action) {
    case SLOT_RECOVER: /* of a whole service, not what was recovered already */
        return data->previous.targets_n > 0 &&
               (change->slot != 0 || data->slot == 0 || data->lost_ms != 0);
    case SLOT_DISMISS:
        return data->lost_ms != 0;
    case SLOT_RENEW:
        return slot_data_is_used(data);
    }
    return false;
}

enum on_loss slot_volumes_on_loss(const struct spec *spec)
{
    return mode_is_global(spec->mode) || stateful_waits_for_data(spec) || spec->failover_ms < 0
               ? ON_LOSS_WAIT
               : ON_LOSS_START_EMPTY;
}

static void add_slot(struct data_query *q, const char *name, const struct slot_data *row)
{
    struct dataset *d = add_dataset(q, DATASET_SLOT, name);
    if (!d)
        return;
    d->slot = row;
    d->on_drain = mode_is_global(q->spec->mode) ? ON_DRAIN_WAIT : ON_DRAIN_COPY;
    d->on_loss = slot_volumes_on_loss(q->spec);
    if (row && row->current.targets_n > 0)
        LIST_ADD(d->copies) = data_index_locate(q->index, row, &row->current);
    if (row && row->previous.targets_n > 0)
        LIST_ADD(d->copies) = data_index_locate(q->index, row, &row->previous);
}

/* Only a node knows the VOLUMEs of an image, so those count once the slot has a row. Each task of a
 * job gets new volumes. */
static void find_slot_volumes(struct data_query *q)
{
    const struct spec *spec = q->spec;
    const struct data_rows *rows = &q->index->rows;
    bool is_declared = spec->stateful.volumes_n > 0;
    for (size_t i = 0; i < spec->mounts_n; i++)
        is_declared |= storage_of_mount(&spec->mounts[i], NULL) == STORAGE_SLOT;
    if (mode_is_job(spec->mode) || (!is_declared && rows->slots_n == 0))
        return;
    const size_t others_n = q->found.list_n;
    for (size_t i = 0; q->all_slots && i < rows->slots_n; i++) {
        const struct slot_data *row = &rows->slots[i];
        if (str_equal(row->stack, q->service->stack) && str_equal(row->service, q->service->name) &&
            (is_declared || slot_data_is_used(row)))
            add_slot(q, row->name, row);
    }
    if (q->found.list_n > others_n)
        return;
    const struct node *own = own_node(q);
    cleanup_free char *name =
        slot_data_name(q->service->stack, q->service->name,
                       mode_is_global(spec->mode) ? 0 : q->slot, own ? own->name : NULL);
    const struct slot_data *row = data_index_slot(q->index, name);
    if (is_declared || (row && slot_data_is_used(row)))
        add_slot(q, name, row);
}

/* With a @digest, the homes of that version of a project file; otherwise those of the service. */
static void add_homes(struct data_query *q, struct dataset *d, const char *digest)
{
    d->path = data_index_path(q->index, d->name);
    for (size_t i = 0; d->path && i < d->path->homes_n; i++) {
        const struct path_home *home = &d->path->homes[i];
        if (digest ? str_equal(home->digest, digest) : path_home_belongs_to(home, q->service))
            LIST_ADD(d->copies) = data_index_locate_home(q->index, home);
    }
}

static void find_host_paths(struct data_query *q)
{
    cleanup_path_uses struct path_uses uses = path_uses_of(q->spec);
    for (size_t i = 0; i < uses.n; i++) {
        const struct path_use *use = &uses.list[i];
        struct dataset *d = use->writable && use->kind == PATH_KIND_DATA &&
                                    data_index_is_data_path(q->index, use->path)
                                ? add_dataset(q, DATASET_HOST_PATH, use->path)
                                : NULL;
        if (!d)
            continue;
        add_own_copies(q, d);
        const bool has_own = d->copies_n > 0;
        add_homes(q, d, NULL);
        d->is_shared = host_path_shared_identity(d->path) != 0;
        if (d->is_shared || (!has_own && !path_use_gives_home(q->spec, use)))
            untie(d);
    }
}

static void find_written_file(struct data_query *q, const struct mount_spec *mount)
{
    cleanup_free char *name = written_file_name(q->service->stack, mount->source);
    const struct host_path *row = data_index_path(q->index, name);
    struct dataset *d =
        written_file_has_home(row, mount->digest, NULL) ? add_dataset(q, DATASET_FILE, name) : NULL;
    if (!d)
        return;
    d->mount = mount;
    add_homes(q, d, str_or_empty(mount->digest));
}

static struct datasets sum_up(struct datasets found)
{
    for (size_t i = 0; i < found.list_n; i++) {
        found.on_drain = MAX(found.on_drain, found.list[i].on_drain);
        found.on_loss = MAX(found.on_loss, found.list[i].on_loss);
    }
    return found;
}

static struct datasets find_all(struct data_query q)
{
    const struct spec *spec = q.spec;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        if (storage_of_mount(&spec->mounts[i], NULL) == STORAGE_VOLUME)
            find_volume(&q, &spec->mounts[i]);
        else if (written_file_may_have_home(spec, &spec->mounts[i]))
            find_written_file(&q, &spec->mounts[i]);
    }
    find_slot_volumes(&q);
    find_host_paths(&q);
    return sum_up(q.found);
}

struct datasets datasets_of(const struct data_index *index, const struct service *service,
                            const struct spec *spec, int64_t slot)
{
    return find_all(
        (struct data_query){.index = index, .service = service, .spec = spec, .slot = slot});
}

struct datasets datasets_of_service(const struct data_index *index, const struct service *service,
                                    const struct spec *spec)
{
    return find_all((struct data_query){.index = index,
                                        .service = service,
                                        .spec = spec,
                                        .slot = mode_is_global(spec->mode) ? 0 : 1,
                                        .all_slots = true});
}

struct datasets datasets_of_slot(const struct data_index *index, const struct service *service,
                                 const struct spec *spec, int64_t slot)
{
    struct data_query q = {.index = index, .service = service, .spec = spec, .slot = slot};
    find_slot_volumes(&q);
    return sum_up(q.found);
}

const struct dataset *datasets_find(const struct datasets *datasets, enum dataset_kind kind,
                                    const char *name)
{
    for (size_t i = 0; i < datasets->list_n; i++)
        if (datasets->list[i].kind == kind && str_equal(datasets->list[i].name, name))
            return &datasets->list[i];
    return NULL;
}

const struct dataset *datasets_find_mounted(const struct datasets *datasets,
                                            const struct mount_spec *mount)
{
    const enum storage_class class = storage_of_mount(mount, NULL);
    if (class == STORAGE_VOLUME)
        return datasets_find(datasets, DATASET_VOLUME, mount->source);
    if (class == STORAGE_HOST) {
        cleanup_free char *path = host_path_clean(mount->source);
        return datasets_find(datasets, DATASET_HOST_PATH, path);
    }
    for (size_t i = 0; i < datasets->list_n; i++) {
        const struct dataset *d = &datasets->list[i];
        if (class == STORAGE_SLOT
                ? d->kind == DATASET_SLOT
                : d->kind == DATASET_FILE && str_equal(d->mount->source, mount->source))
            return d;
    }
    return NULL;
}

const struct node *dataset_copy_node(const struct dataset_copy *copy)
{
    return copy->node ?: copy->namesake;
}

const struct node *dataset_home(const struct dataset *dataset)
{
    const struct dataset_copy *first = dataset->copies;
    return dataset->copies_n > 0 && first->is_current ? dataset_copy_node(first) : NULL;
}

bool datasets_have_shared(const struct datasets *datasets)
{
    for (size_t i = 0; i < datasets->list_n; i++)
        if (datasets->list[i].is_shared)
            return true;
    return false;
}

void datasets_release(struct datasets *datasets)
{
    for (size_t i = 0; i < datasets->list_n; i++) {
        free(datasets->list[i].name);
        free(datasets->list[i].copies);
    }
    free(datasets->list);
    *datasets = (struct datasets){0};
}
