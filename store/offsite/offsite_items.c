/* SPDX-License-Identifier: Apache-2.0 */
#include "store/offsite/offsite_items.h"

#include "base/base.h"
#include "base/time/cron.h"
#include "store/offsite/offsite_database.h"
#include "store/offsite/offsite_images.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/cluster_data.h"
#include "store/storage/file_volume.h"
#include "store/storage/per_replica.h"
#include "store/storage/storage.h"
#include "store/store.h"

struct listing {
    struct store *store;
    const struct data_rows *rows;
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
    if (!*best || offsite_database_rank(spec, target) > offsite_database_rank(spec, *best))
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
    for (size_t i = 0; i < item->writers_n; i++)
        if (str_equal(item->writers[i], name))
            return;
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

/* Where an init container has it says nothing of what is in it. */
static const char *target_of(const struct mount_spec *mount)
{
    return mount->step == 0 ? mount->target : "";
}

/* --- the kinds -------------------------------------------------------------------------------- */

static char *name_on_node(const char *name, const struct data_entry *data)
{
    return str_printf("%s@%s", name, data->place.node_name);
}

static void add_volume(struct listing *l, const struct data_entry *data)
{
    const struct volume *volume = data->volume;
    if (data->is_local || data->is_shared || (data->is_per_node && data_entry_has_left(data)))
        return;
    char *entry = file_volume_entry(l->store, volume);
    /* Like a host path, a user's file is backed up only while a service mounts it. */
    if (!entry && file_volume_is_in_place(volume))
        return;
    cleanup_of(stack) struct stack stack = {0};
    store_get(l->store, TABLE_STACK, volume->stack_id, &stack);
    const bool has_schedule = *str_or_empty(volume->backup);
    struct offsite_item item = {.kind = OFFSITE_VOLUME,
                                .item = data->is_per_node ? name_on_node(data->name, data)
                                                          : str_copy(data->name),
                                .storage = str_copy(data->name),
                                .entry = entry,
                                .stack = str_copy(stack.name),
                                .schedule = has_schedule ? str_copy(volume->backup) : NULL};
    locate(&item, &data->place);
    for (size_t i = 0; i < data->users_n; i++) {
        const struct data_user *user = &data->users[i];
        if (!user->mount->read_only)
            add_volume_writer(l, &item, user->service, target_of(user->mount), has_schedule);
    }
    LIST_ADD(l->items) = item;
}

static void add_slot_volume(struct listing *l, const struct data_entry *data)
{
    const struct slot_data *slot = data->slot;
    if (!data->place.is_current)
        return;
    cleanup_free char *name =
        slot_volume_name(slot->stack, slot->service, slot->slot, 0, data->target);
    struct offsite_item item = {.kind = OFFSITE_VOLUME,
                                .item =
                                    data->is_per_node ? name_on_node(name, data) : str_copy(name),
                                .storage = str_copy(data->name),
                                .stack = str_copy(slot->stack)};
    locate(&item, &data->place);
    if (item.node_id != 0 && slot->lost_ms != 0 && slot_copy_has(&slot->previous, data->target))
        item.lost_node = str_copy(slot->previous.node);
    for (size_t i = 0; i < data->users_n; i++) {
        const struct service *s = data->users[i].service;
        add_volume_writer(l, &item, s, per_replica_mount_point(&s->spec, data->target), false);
    }
    LIST_ADD(l->items) = item;
}

/* Takes ownership of @name. */
static struct offsite_item *find_or_add(struct listing *l, enum offsite_kind kind, char *name,
                                        const struct data_entry *data, const char *stack)
{
    for (size_t i = l->items_n; i > 0 && l->items[i - 1].kind == kind; i--)
        if (str_equal(l->items[i - 1].item, name)) {
            free(name);
            return &l->items[i - 1];
        }
    struct offsite_item *item = &LIST_ADD(l->items);
    *item = (struct offsite_item){
        .kind = kind, .item = name, .storage = str_copy(data->name), .stack = str_copy(stack)};
    locate(item, &data->place);
    return item;
}

static void add_host_path(struct listing *l, const struct data_entry *data)
{
    for (size_t i = 0; i < data->users_n && *data->place.node_name; i++) {
        const struct service *s = data->users[i].service;
        const struct mount_spec *mount = data->users[i].mount;
        cleanup_free char *saved = offsite_path_of_mount(l->store, &s->spec, mount);
        if (!saved)
            continue;
        struct offsite_item *item =
            find_or_add(l, OFFSITE_VOLUME, name_on_node(data->name, data), data, s->stack);
        if (!str_equal(item->stack, s->stack))
            free(steal(&item->stack));
        add_volume_writer(l, item, s, target_of(mount), false);
    }
}

/* A file that was changed on several nodes is backed up on the first. */
static void add_file(struct listing *l, const struct data_entry *data)
{
    for (size_t i = 0; i < data->users_n; i++) {
        const struct service *s = data->users[i].service;
        add_writer(find_or_add(l, OFFSITE_FILE, str_copy(data->name), data, s->stack), s, false);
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

static void add_data(struct listing *l, const struct cluster_data *data)
{
    static void (*const add[])(struct listing *, const struct data_entry *) = {
        [DATASET_VOLUME] = add_volume,
        [DATASET_SLOT] = add_slot_volume,
        [DATASET_HOST_PATH] = add_host_path,
        [DATASET_FILE] = add_file,
    };
    for (size_t kind = 0; kind < ARRAY_SIZE(add); kind++)
        for (size_t i = 0; i < data->entries_n; i++)
            if (data->entries[i].kind == kind)
                add[kind](l, &data->entries[i]);
}

static void fill_empty(char **text)
{
    if (!*text)
        *text = str_copy("");
}

void offsite_items_list(struct store *store, struct offsite_item **ret, size_t *ret_n)
{
    cleanup_cluster_data struct cluster_data data = cluster_data_read(store);
    struct listing l = {.store = store, .rows = data_index_rows(data.index)};
    int64_t coordinator = offsite_coordinator(store);
    LIST_ADD(l.items) = (struct offsite_item){.kind = OFFSITE_STATE, .node_id = coordinator};
    add_data(&l, &data);
    add_images(&l);
    for (struct offsite_item *item = l.items; item && item < l.items + l.items_n; item++) {
        char **texts[] = {&item->item,      &item->storage,      &item->stack,    &item->schedule,
                          &item->lost_node, &item->dump_service, &item->database, &item->entry};
        for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
            fill_empty(texts[i]);
    }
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

bool offsite_item_is_written_by(const struct offsite_item *item, const char *stack)
{
    for (size_t i = 0; i < item->writers_n; i++)
        if (str_starts(item->writers[i], stack) && item->writers[i][strlen(stack)] == '.')
            return true;
    return false;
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
