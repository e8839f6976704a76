/* SPDX-License-Identifier: Apache-2.0 */
#include "node/backup/restore/stack_data.h"

#include "base/base.h"
#include "store/deploy/deploy_history.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_images.h"
#include "store/offsite/offsite_items.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/datasets.h"
#include "store/storage/written_file.h"
#include "store/store.h"

struct planning {
    const struct stack_data *data;
    struct data_index *now; /* of the cluster */
    const char *stack, *as;
    struct stack_copy *copy;
    struct change_offsite_restore *change;
};

static void add_row(struct planning *p, enum offsite_kind kind, const char *source,
                    const char *destination, const struct restic_snapshot *snapshot)
{
    struct data_operation *row = &LIST_ADD(p->change->restores);
    *row = (struct data_operation){.name = data_operation_name(kind, destination),
                                   .kind = kind,
                                   .destination = str_copy(destination),
                                   .source = str_copy(source),
                                   .target = str_copy(p->data->search->repository->target.name),
                                   .stack = str_copy(p->as),
                                   .fresh = true,
                                   .phase = RESTORE_HELD};
    snapshot_selection_apply(row, snapshot);
    cleanup_free char *service = steal(&row->service);
    const char *dot = strchr(service, '.');
    if (dot && !p->data->request->files_only)
        row->service = str_printf("%s%s", p->as, dot);
}

/* --- images ----------------------------------------------------------------------------------- */

static void plan_images(struct planning *p)
{
    const struct backup_search *search = p->data->search;
    struct offsite_image *images;
    size_t n;
    offsite_images_list(p->data->state, p->stack, &images, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_free char *path = offsite_path(OFFSITE_IMAGE, images[i].item);
        const struct restic_snapshot *snapshot =
            backup_search_choose(search, path, search->found->time_ms);
        if (!snapshot)
            snapshot = backup_search_choose(search, path, 0);
        if (snapshot && images[i].services_n > 0)
            add_row(p, OFFSITE_IMAGE, images[i].item, images[i].item, snapshot);
    }
    record_free_list(&offsite_image_type, images, n);
}

/* --- volumes and files ------------------------------------------------------------------------ */

/* The volumes of a state that is chosen by its ID may have been saved just after it. */
static const struct restic_snapshot *choose(const struct planning *p, const char *path)
{
    const struct backup_search *search = p->data->search;
    const struct restic_snapshot *nearest = NULL;
    const int64_t state_ms = search->found->time_ms;
    if (!*str_or_empty(search->selector.snapshot))
        return backup_search_choose(search, path, search->selector.at_ms);
    for (size_t i = 0; i < search->snapshots_n; i++) {
        const struct restic_snapshot *s = &search->snapshots[i];
        if (str_equal(s->path, path) &&
            offsite_snapshot_counts(&search->repository->target, search->repository->cluster, s->id,
                                    s->cluster, s->time_ms) &&
            (!nearest || llabs(s->time_ms - state_ms) < llabs(nearest->time_ms - state_ms)))
            nearest = s;
    }
    return nearest;
}

static bool is_deployed(const struct planning *p, const char *service)
{
    for (size_t i = 0; i < p->copy->deploy.services_n; i++)
        if (str_equal(p->copy->deploy.services[i].name, service))
            return true;
    return false;
}

/* NULL: the stack does not get it. */
static char *rename_slot_volume(const struct planning *p, const char *item)
{
    cleanup_of(slot_data) struct slot_data slot = {0};
    cleanup_of(service) struct service service = {0};
    cleanup_free char *volume = offsite_item_volume(item);
    if (data_operation_find_slot(p->data->state, item, &slot) < 0 || slot.unused ||
        !is_deployed(p, slot.service) ||
        store_find_service(p->data->state, slot.stack, slot.service, &service) < 0 ||
        slot.slot > service.spec.replicas)
        return NULL;
    slot.current.generation = 0;
    const char *target = slot_copy_target(&slot, &slot.current, volume);
    return target ? slot_volume_name(p->as, slot.service, slot.slot, 0, target) : NULL;
}

static char *rename_item(const struct planning *p, const struct offsite_item *item)
{
    if (item->kind == OFFSITE_FILE)
        return written_file_name(p->as, strchr(item->item, ':') + 1);
    cleanup_free char *volume = offsite_item_volume(item->item);
    cleanup_free char *name = slot_volume_is_name(volume)
                                  ? rename_slot_volume(p, item->item)
                                  : stack_copy_rename(p->stack, p->as, volume);
    return name ? str_printf("%s%s", name, item->item + strlen(volume)) : NULL;
}

static struct dataset_copy locate_file(const struct data_index *now, const char *item)
{
    const struct host_path *file = data_index_path(now, item);
    struct dataset_copy best = {0};
    for (size_t i = 0; file && i < file->homes_n && !best.node; i++) {
        const struct dataset_copy copy = data_index_locate_home(now, &file->homes[i]);
        best = dataset_copy_node(&copy) ? copy : best;
    }
    return best;
}

/* Removing a stack leaves its data, which is newer than any backup. This returns where it is. */
static struct dataset_copy locate(const struct planning *p, enum offsite_kind kind,
                                  const char *item)
{
    cleanup_free char *name = offsite_item_volume(item);
    if (kind == OFFSITE_FILE)
        return locate_file(p->now, item);
    if (slot_volume_is_name(name)) {
        const struct slot_data *slot = offsite_item_slot(p->now, item);
        return slot && slot->current.targets_n > 0 ? data_index_locate(p->now, slot, &slot->current)
                                                   : (struct dataset_copy){0};
    }
    const struct volume *volume = data_index_volume(p->now, name);
    return volume ? data_index_locate_volume(p->now, volume) : (struct dataset_copy){0};
}

/* A node's own volume of a global service has no home, but only a mark. */
static bool is_marked(const struct planning *p, enum offsite_kind kind, const char *item)
{
    cleanup_free char *name = offsite_item_volume(item);
    const char *at = strchr(item, '@');
    return kind == OFFSITE_VOLUME && at && data_index_volume(p->now, name) &&
           storage_mark_exists(p->data->now, at + 1, name);
}

/* The state is backed up some time after a deploy. Only the same cluster still knows of that. */
static void note_later_deploy(struct planning *p, const char *destination,
                              const struct restic_snapshot *snapshot)
{
    const struct restic_snapshot *state = p->data->search->found;
    cleanup_of(stack) struct stack stack = {0};
    if (store_find(p->data->now, TABLE_STACK, p->stack, &stack) < 0)
        return;
    cleanup_history struct deploy_history history =
        deploy_history_read(p->data->now, &stack, snapshot->time_ms);
    for (size_t i = 0; i < history.n; i++) {
        const struct deploy_record *record = &history.records[i];
        if (record->created_ms <= state->time_ms || record->created_ms >= snapshot->time_ms)
            continue;
        LIST_ADD(p->copy->notes) = str_printf(
            "%s has data of deploy %" PRId64
            " or later, but the services are older; --at %.8s gives the data of their time",
            destination, record->number, state->id);
        return;
    }
}

static void plan_item(struct planning *p, const struct offsite_item *item)
{
    if (offsite_path_is_item(item->item)) {
        LIST_ADD(p->copy->notes) = str_printf(
            "host path %s is left as it is; 'wherry volume restore %s --at TIME' restores it",
            item->storage, item->item);
        return;
    }
    cleanup_free char *destination = rename_item(p, item);
    cleanup_free char *path = offsite_path(item->kind, item->item);
    const struct restic_snapshot *snapshot = choose(p, path);
    if (!destination)
        return;
    const struct dataset_copy left = locate(p, item->kind, destination);
    /* A namesake may have the old disk, so only the user may replace what it has. */
    const bool exists = dataset_copy_node(&left) || is_marked(p, item->kind, destination);
    const bool replaces = p->data->request->replace_volumes || !str_equal(p->stack, p->as);
    if (snapshot && (!exists || replaces) && item->kind == OFFSITE_VOLUME)
        note_later_deploy(p, destination, snapshot);
    if (snapshot && (!exists || replaces))
        add_row(p, item->kind, item->item, destination, snapshot);
    else if (left.namesake)
        LIST_ADD(p->copy->notes) = str_printf("%s was on an earlier machine named %s, and is "
                                              "missing unless this one has its disk; %s",
                                              destination, left.node_name,
                                              snapshot ? "--at replaces it with a backup"
                                                       : "it has no backup from that time");
    else if (snapshot)
        LIST_ADD(p->copy->notes) = str_printf(
            "%s still exists and keeps its data; --at replaces it with a backup", destination);
    else
        LIST_ADD(p->copy->notes) =
            str_printf("%s has no backup from that time, so it %s", destination,
                       exists ? "keeps its data" : "starts empty");
}

void stack_data_plan(const struct stack_data *data, struct stack_copy *copy,
                     struct change_offsite_restore *change)
{
    struct planning p = {.data = data,
                         .now = data_index_read(data->now),
                         .stack = data->request->stack,
                         .as = copy->deploy.name,
                         .copy = copy,
                         .change = change};
    struct offsite_item *items;
    size_t n;
    plan_images(&p);
    offsite_items_list(data->state, &items, &n);
    for (size_t i = 0; i < n; i++)
        if ((items[i].kind == OFFSITE_VOLUME || items[i].kind == OFFSITE_FILE) &&
            str_equal(items[i].stack, p.stack))
            plan_item(&p, &items[i]);
    record_free_list(&offsite_item_type, items, n);
    data_index_free(p.now);
}
