/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_items.h"

#include "base/base.h"
#include "base/time/cron.h"
#include "store/offsite/detect_database.h"
#include "store/offsite/offsite_host_paths.h"
#include "store/offsite/offsite_images.h"
#include "store/storage/file_volume.h"
#include "store/storage/locate_task_data.h"
#include "store/storage/per_replica_volumes.h"
#include "store/storage/storage.h"
#include "store/storage/storage_had_data.h"
#include "store/store.h"

struct listing {
    struct store *store;
    struct data_index *index;
    const struct data_rows *rows; /* of @index */
    struct service *services;
    size_t services_n;
    struct offsite_item *items;
    size_t items_n;
};

/* A namesake is asked too. It refuses to save storage whose data is missing. */
static void locate(struct offsite_item *item, const struct dataset_copy *copy)
{
    const struct node *node = dataset_copy_node(copy);
    item->node_id = node ? node->id : 0;
    item->lost_node = node ? NULL : str_copy(copy->node_name);
    item->is_on_namesake = copy->namesake != NULL;
}

static bool is_service(const struct service *service, const char *stack, const char *name)
{
    return str_equal(service->stack, stack) && str_equal(service->name, name);
}

/* --- who writes ------------------------------------------------------------------------------- */

static bool is_writable_volume(const struct mount_spec *mount)
{
    return mount->kind == MOUNT_VOLUME && !mount->read_only && *str_or_empty(mount->source);
}

static void consider(const struct spec *spec, const char *target, const char **best)
{
    if (!*best || offsite_data_rank(spec, target) > offsite_data_rank(spec, *best))
        *best = target;
}

/* The target of the volume that most likely has the data of @service; NULL: it writes to none. */
static const char *main_target(const struct listing *l, const struct service *service)
{
    const struct spec *spec = &service->spec;
    const char *best = NULL;
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_of(volume) struct volume volume = {0};
        if (is_writable_volume(&spec->mounts[i]) && spec->mounts[i].step == 0 &&
            store_find(l->store, TABLE_VOLUME, spec->mounts[i].source, &volume) == 0 &&
            storage_of_volume(&volume) == STORAGE_VOLUME)
            consider(spec, spec->mounts[i].target, &best);
    }
    for (const struct slot_data *slot = l->rows->slots;
         slot && slot < l->rows->slots + l->rows->slots_n; slot++)
        if (is_service(service, slot->stack, slot->service) && slot_data_is_used(slot))
            for (size_t i = 0; i < slot->current.targets_n; i++)
                consider(spec, per_replica_mount_point(spec, slot->current.targets[i]), &best);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        cleanup_free char *path = offsite_path_of_mount(l->store, spec, &spec->mounts[i]);
        if (path && spec->mounts[i].step == 0)
            consider(spec, spec->mounts[i].target, &best);
    }
    return best;
}

/* A writer's schedule outweighs another writer's "off". */
static void add_writer(struct offsite_item *item, const struct service *service,
                       bool has_own_schedule)
{
    cleanup_free char *name = str_printf("%s.%s", service->stack, service->name);
    const char *schedule = str_or_empty(service->spec.backup.schedule);
    if (!has_own_schedule && *schedule &&
        (!item->schedule || str_equal(item->schedule, OFFSITE_OFF))) {
        free(item->schedule);
        item->schedule = str_copy(schedule);
    }
    if (item->writers_n == 0 || !str_equal(item->writers[item->writers_n - 1], name))
        LIST_ADD(item->writers) = steal(&name);
}

static void add_volume_writer(const struct listing *l, struct offsite_item *item,
                              const struct service *service, const char *target,
                              bool has_own_schedule)
{
    bool is_main = str_equal(target, main_target(l, service));
    add_writer(item, service, has_own_schedule);
    item->stop |= service->spec.backup.stop;
    if (is_main && service->spec.backup.dump_n > 0 && !item->dump_service)
        item->dump_service = str_printf("%s.%s", service->stack, service->name);
    const char *database = offsite_database_at(&service->spec, target, is_main);
    if (*database && !item->database)
        item->database = str_copy(database);
}

/* --- named volumes ---------------------------------------------------------------------------- */

static bool has_task_on(const struct listing *l, const struct service *service, int64_t node_id)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(l->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= tasks[i].node_id == node_id;
    record_free_list(&task_type, tasks, n);
    return found;
}

/* Fill in the writers of @volume. A global service sets @on_node for the nodes of its tasks. */
static void find_writers(const struct listing *l, const struct volume *volume,
                         struct offsite_item *item, bool *on_node)
{
    for (const struct service *s = l->services; s && s < l->services + l->services_n; s++)
        for (size_t i = 0; i < s->spec.mounts_n && !s->removed; i++) {
            const struct mount_spec *mount = &s->spec.mounts[i];
            if (!is_writable_volume(mount) || !str_equal(mount->source, volume->name))
                continue;
            /* Where an init container has it says nothing of what is in it. */
            add_volume_writer(l, item, s, mount->step == 0 ? mount->target : "",
                              *str_or_empty(volume->backup));
            for (size_t k = 0; k < l->rows->nodes_n && mode_is_global(s->spec.mode); k++)
                on_node[k] = on_node[k] || has_task_on(l, s, l->rows->nodes[k].id);
        }
}

/* Global services give a volume no home: each node has its own. Marks outlast their tasks. */
static size_t add_copies(struct listing *l, const struct volume *volume,
                         const struct offsite_item *item, const bool *on_node)
{
    cleanup_free char *key = storage_key_of_volume(volume);
    bool has_home = volume->home_node_id != 0 || *str_or_empty(volume->home_name);
    size_t added = 0;
    for (size_t i = 0; i < l->rows->nodes_n; i++) {
        const struct node *node = &l->rows->nodes[i];
        if (node->id == volume->home_node_id ||
            (!on_node[i] && (has_home || !storage_is_marked(l->store, node->name, key))))
            continue;
        struct offsite_item *copy = &LIST_ADD(l->items);
        record_copy(&offsite_item_type, item, copy);
        free(copy->item);
        copy->item = str_printf("%s@%s", volume->name, node->name);
        copy->node_id = node->id;
        added++;
    }
    return added;
}

static void add_volume(struct listing *l, const struct volume *volume)
{
    char *entry = file_volume_entry(l->store, volume);
    /* Like a host path, a user's file is backed up only while a service mounts it. */
    if (!entry && file_volume_is_in_place(volume))
        return;
    cleanup_of(stack) struct stack stack = {0};
    cleanup_free bool *on_node = mem_alloc(l->rows->nodes_n + 1, sizeof(*on_node));
    store_get(l->store, TABLE_STACK, volume->stack_id, &stack);
    struct offsite_item item = {.kind = OFFSITE_VOLUME,
                                .item = str_copy(volume->name),
                                .storage = str_copy(volume->name),
                                .entry = entry,
                                .stack = str_copy(stack.name),
                                .schedule = *str_or_empty(volume->backup) ? str_copy(volume->backup)
                                                                          : NULL};
    find_writers(l, volume, &item, on_node);
    size_t copies = add_copies(l, volume, &item, on_node);
    item.node_id = volume->home_node_id;
    item.is_on_namesake = data_index_locate_volume(l->index, volume).namesake != NULL;
    if (item.node_id == 0 && *str_or_empty(volume->home_name))
        item.lost_node = str_copy(volume->home_name);
    if (copies == 0 || item.node_id != 0 || item.lost_node)
        LIST_ADD(l->items) = item;
    else
        record_release(&offsite_item_type, &item);
}

/* --- slot volumes ----------------------------------------------------------------------------- */

static void add_slot_volume(struct listing *l, const struct slot_data *slot, const char *target)
{
    const struct slot_copy *copy = &slot->current;
    const struct dataset_copy place = data_index_locate(l->index, slot, copy);
    cleanup_free char *name = slot_volume_name(slot->stack, slot->service, slot->slot, 0, target);
    struct offsite_item item = {
        .kind = OFFSITE_VOLUME,
        .item = slot->slot == 0 ? str_printf("%s@%s", name, copy->node) : str_copy(name),
        .storage =
            slot_volume_name(slot->stack, slot->service, slot->slot, copy->generation, target),
        .stack = str_copy(slot->stack)};
    locate(&item, &place);
    if (item.node_id != 0 && slot->lost_ms != 0 && slot_copy_has(&slot->previous, target))
        item.lost_node = str_copy(slot->previous.node);
    for (const struct service *s = l->services; s && s < l->services + l->services_n; s++)
        if (!s->removed && !slot->unused && is_service(s, slot->stack, slot->service))
            add_volume_writer(l, &item, s, per_replica_mount_point(&s->spec, target), false);
    LIST_ADD(l->items) = item;
}

/* --- host paths and files --------------------------------------------------------------------- */

static struct offsite_item *find_or_add(struct listing *l, const struct service *service,
                                        const struct dataset *data, const struct dataset_copy *copy)
{
    const bool is_file = data->kind == DATASET_FILE;
    const enum offsite_kind kind = is_file ? OFFSITE_FILE : OFFSITE_VOLUME;
    cleanup_free char *name =
        is_file ? str_copy(data->name) : str_printf("%s@%s", data->name, copy->node_name);
    for (size_t i = l->items_n; i > 0 && l->items[i - 1].kind == kind; i--)
        if (str_equal(l->items[i - 1].item, name))
            return &l->items[i - 1];
    struct offsite_item *item = &LIST_ADD(l->items);
    *item = (struct offsite_item){.kind = kind,
                                  .item = steal(&name),
                                  .storage = str_copy(data->name),
                                  .stack = str_copy(service->stack)};
    locate(item, copy);
    return item;
}

static void add_host_path(struct listing *l, const struct service *service,
                          const struct datasets *all, const struct mount_spec *mount)
{
    cleanup_free char *path = offsite_path_of_mount(l->store, &service->spec, mount);
    const struct dataset *data = path ? datasets_find(all, DATASET_HOST_PATH, path) : NULL;
    for (size_t i = 0; data && i < data->copies_n; i++) {
        struct offsite_item *item = find_or_add(l, service, data, &data->copies[i]);
        if (!str_equal(item->stack, service->stack))
            free(steal(&item->stack));
        add_volume_writer(l, item, service, mount->step == 0 ? mount->target : "", false);
    }
}

/* @kind is DATASET_HOST_PATH or DATASET_FILE. */
static void add_homes(struct listing *l, enum dataset_kind kind)
{
    for (const struct service *s = l->services; s && s < l->services + l->services_n; s++) {
        if (s->removed || s->spec.mounts_n == 0)
            continue;
        cleanup_datasets struct datasets all = datasets_of(l->index, s, &s->spec, 1);
        for (size_t i = 0; i < s->spec.mounts_n && kind == DATASET_HOST_PATH; i++)
            add_host_path(l, s, &all, &s->spec.mounts[i]);
        for (size_t i = 0; i < all.list_n && kind == DATASET_FILE; i++)
            if (all.list[i].kind == kind)
                add_writer(find_or_add(l, s, &all.list[i], all.list[i].copies), s, false);
    }
}

/* --- the list --------------------------------------------------------------------------------- */

static void add_images(struct listing *l)
{
    struct offsite_image *images;
    size_t n;
    offsite_images_list(l->store, NULL, &images, &n);
    for (size_t i = 0; i < n; i++)
        LIST_ADD(l->items) = (struct offsite_item){.kind = OFFSITE_IMAGE,
                                                   .item = steal(&images[i].item),
                                                   .storage = steal(&images[i].reference),
                                                   .stack = steal(&images[i].stack)};
    record_free_list(&offsite_image_type, images, n);
}

static void add_volumes(struct listing *l)
{
    const struct data_rows *rows = l->rows;
    for (size_t i = 0; i < rows->volumes_n; i++)
        if (storage_of_volume(&rows->volumes[i]) == STORAGE_VOLUME)
            add_volume(l, &rows->volumes[i]);
    for (size_t i = 0; i < rows->slots_n; i++)
        for (size_t k = 0; k < rows->slots[i].current.targets_n; k++)
            add_slot_volume(l, &rows->slots[i], rows->slots[i].current.targets[k]);
}

static void fill_empty(char **text)
{
    if (!*text)
        *text = str_copy("");
}

void offsite_items_list(struct store *store, struct offsite_item **ret, size_t *ret_n)
{
    struct listing l = {.store = store, .index = data_index_read(store)};
    l.rows = data_index_rows(l.index);
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &l.services, &l.services_n);
    int64_t coordinator = offsite_coordinator(store);
    LIST_ADD(l.items) = (struct offsite_item){.kind = OFFSITE_STATE, .node_id = coordinator};
    add_volumes(&l);
    add_homes(&l, DATASET_HOST_PATH);
    add_homes(&l, DATASET_FILE);
    add_images(&l);
    for (struct offsite_item *item = l.items; item && item < l.items + l.items_n; item++) {
        char **texts[] = {&item->item,      &item->storage,      &item->stack,    &item->schedule,
                          &item->lost_node, &item->dump_service, &item->database, &item->entry};
        for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
            fill_empty(texts[i]);
    }
    data_index_free(l.index);
    record_free_list(&service_type, l.services, l.services_n);
    *ret = l.items;
    *ret_n = l.items_n;
}

static void find_coordinator(void *arg, const void *row)
{
    const struct node *node = row;
    int64_t *id = arg;
    if (*id == 0 && node->status == NODE_UP && !node->witness)
        *id = node->id;
}

int64_t offsite_coordinator(struct store *store)
{
    int64_t id = 0;
    store_each(store, TABLE_NODE, find_coordinator, &id);
    return id;
}

int64_t offsite_due_ms(const struct offsite_target *target, const struct offsite_item *item,
                       int64_t good_ms)
{
    const char *schedule = *str_or_empty(item->schedule)              ? item->schedule
                           : *str_or_empty(target->settings.schedule) ? target->settings.schedule
                                                                      : OFFSITE_SCHEDULE;
    struct cron cron;
    struct zone zone = {0};
    struct err ignored;
    if (str_equal(schedule, OFFSITE_OFF) || cron_parse(schedule, &cron, &ignored) < 0)
        return INT64_MAX;
    if (good_ms == 0)
        return 0;
    /* A node that lacks the zone uses UTC: a backup at another hour is better than none. */
    if (cron.every_ms == 0)
        zone_load(str_or_empty(target->settings.zone), &zone, &ignored);
    int64_t due_ms = cron_next(&cron, &zone, good_ms);
    zone_release(&zone);
    return due_ms;
}

char *offsite_item_loss(const struct offsite_item *item)
{
    if (!*str_or_empty(item->lost_node))
        return NULL;
    if (item->node_id == 0)
        return str_printf("its node %s is no longer in the cluster", item->lost_node);
    return str_printf("it started without its data, which is on %s: restore it, or see "
                      "'wherry volume abandon --help'",
                      item->lost_node);
}
