/* SPDX-License-Identifier: Apache-2.0 */
/* Restores from off-site backups: a node takes one on, and reports how far it is. */
#include "store/apply/offsite/apply_offsite.h"

#include "base/base.h"
#include "base/reason.h"
#include "store/apply/storage/apply_replication.h"
#include "store/level.h"
#include "store/offsite/offsite_restores.h"

#include <sys/param.h>

void offsite_restore_save(struct apply *apply, struct offsite_restore *row)
{
    row->updated_ms = apply->now_ms;
    row->undoing &= row->phase == RESTORE_SWAPPING;
    apply_put(apply, TABLE_OFFSITE_RESTORE, row);
    if (row->kind != OFFSITE_VOLUME)
        return;
    cleanup_free char *origin = offsite_restore_origin(row);
    cleanup_of(node) struct node node = {0};
    store_get(apply->store, TABLE_NODE, row->node_id, &node);
    if (row->phase == RESTORE_DONE && row->origin == ORIGIN_MOVE)
        apply_event(apply, "volume", row->destination, "now on %s", str_or_empty(node.name));
    else if (row->phase == RESTORE_DONE)
        apply_event(apply, "volume", row->destination, "restored from %s", origin);
    else if (row->phase == RESTORE_FAILED)
        apply_event_as(apply, EVENT_ERROR, "volume", row->destination, "was not %s: %.300s",
                       offsite_restore_words(row).participle, str_or_empty(row->error));
    if (!offsite_restore_is_active(row) && !row->fresh)
        replication_begin_awaited(apply, row->destination);
}

/* --- claims ----------------------------------------------------------------------------------- */

static void settle_volume(struct apply *apply, const char *name, const struct node *node)
{
    cleanup_of(volume) struct volume volume = {0};
    if (store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 || volume.home_node_id != 0)
        return;
    volume.home_node_id = node->id;
    free(steal(&volume.folder)); /* it was a directory of a node that is gone */
    apply_put(apply, TABLE_VOLUME, &volume);
}

static bool waits_for_data(struct store *store, const struct slot_data *data)
{
    cleanup_of(service) struct service service = {0};
    cleanup_free char *title = str_printf("%s.%s", data->stack, data->service);
    return store_find(store, TABLE_SERVICE, title, &service) == 0 &&
           stateful_waits_for_data(&service.spec);
}

/*
 * Otherwise the task would copy the slot's former data over what is restored, or report it lost.
 * A replica that waits for its lost data claims the new volumes itself, once all of them are
 * restored (node/task/storage/slot_gate.c). Until then they are empty, and it must not start.
 */
static void settle_slot(struct apply *apply, const struct offsite_restore *row,
                        const struct node *node, int64_t generation)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    if (offsite_restore_find_slot(apply->store, row->destination, &data) < 0 ||
        slot_copy_is(&data.current, node->name, generation) ||
        (!row->fresh && waits_for_data(apply->store, &data)))
        return;
    record_release(&slot_copy_type, &data.previous);
    data.previous = data.current;
    data.current = (struct slot_copy){
        .node = str_copy(node->name), .node_joined_ms = node->joined_ms, .generation = generation};
    apply_put(apply, TABLE_SLOT_DATA, &data);
}

static int claim(struct apply *apply, struct offsite_restore *row, const struct node *node,
                 struct err *err)
{
    cleanup_of(restore_place) struct restore_place place;
    offsite_restore_place(apply->store, row, &place);
    if (row->phase == RESTORE_HELD || node->witness ||
        (place.node_id != node->id && !place.anywhere))
        return err_set(err, ERR_CONFLICT, "%.130s is not restored on %s", row->destination,
                       node->name);
    if (row->node_id == node->id &&
        str_equal(str_or_empty(row->storage), str_or_empty(place.storage)))
        return 0;
    if (row->kind == OFFSITE_VOLUME && offsite_item_is_slot(row->destination))
        settle_slot(apply, row, node, place.generation);
    else if (row->kind == OFFSITE_VOLUME)
        settle_volume(apply, row->destination, node);
    row->fresh = offsite_restore_data_is_incomplete(row);
    row->phase = RESTORE_FETCHING;
    row->node_id = node->id;
    row->percent = 0;
    free(row->storage);
    row->storage = steal(&place.storage);
    offsite_restore_save(apply, row);
    return 0;
}

/* --- reports ---------------------------------------------------------------------------------- */

static bool may_follow(const struct offsite_restore *row, const struct offsite_restore *next)
{
    if (row->origin == ORIGIN_MOVE) /* its group decides when it goes on */
        return !next->undoing && (next->phase == row->phase || next->phase == RESTORE_FAILED);
    switch (next->phase) {
    case RESTORE_FETCHING:
    case RESTORE_SWAPPING:
        return true;
    case RESTORE_LOADING:
        return row->phase > RESTORE_FETCHING && !row->undoing && *str_or_empty(next->service);
    case RESTORE_DONE:
        return row->phase > RESTORE_FETCHING || row->kind != OFFSITE_VOLUME;
    case RESTORE_FAILED:
        return row->undoing || !offsite_restore_data_is_incomplete(row);
    case RESTORE_HELD:
        break;
    }
    return false;
}

void offsite_restore_keep_files(struct apply *apply, const struct offsite_restore *row)
{
    cleanup_of(volume) struct volume volume = {0};
    if (row->kind != OFFSITE_VOLUME || *str_or_empty(row->entry) ||
        store_find(apply->store, TABLE_VOLUME, row->destination, &volume) < 0 ||
        volume.files_ms == 0 || volume.files_ms > row->created_ms)
        return;
    volume.files_ms = 0;
    apply_put(apply, TABLE_VOLUME, &volume);
}

/* Only of a backup is it known whether it was made after the last deploy. */
static void doubt_deployed_files(struct apply *apply, const struct offsite_restore *row)
{
    cleanup_of(volume) struct volume volume = {0};
    cleanup_free char *name = offsite_item_volume(row->destination);
    if (row->kind != OFFSITE_VOLUME || store_level(apply->store) < FILES_RESTORED_LEVEL ||
        store_find(apply->store, TABLE_VOLUME, name, &volume) < 0 || !*str_or_empty(volume.files))
        return;
    const int64_t sent_ms = volume.files_sent_ms = volume.files_ms ?: volume.files_sent_ms;
    if (row->origin != ORIGIN_BACKUP || !str_equal(row->source, row->destination) || sent_ms == 0 ||
        row->snapshot_ms < sent_ms)
        volume.files_restored_ms = MAX(apply->now_ms, sent_ms + 1);
    apply_put(apply, TABLE_VOLUME, &volume);
}

static bool was_restored(struct store *store, const char *item, int64_t since_ms)
{
    cleanup_of(offsite_restore) struct offsite_restore row = {0};
    cleanup_free char *name = offsite_restore_name(OFFSITE_VOLUME, item);
    return store_find(store, TABLE_OFFSITE_RESTORE, name, &row) == 0 && row.phase == RESTORE_DONE &&
           !*str_or_empty(row.entry) && row.updated_ms >= since_ms;
}

/* A slot that started without its data is not backed up, until all its volumes are restored. */
static void end_slot_loss(struct apply *apply, const char *item)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    if (offsite_restore_find_slot(apply->store, item, &data) < 0 || data.lost_ms == 0)
        return;
    for (size_t i = 0; i < data.previous.targets_n; i++) {
        cleanup_free char *volume =
            slot_volume_name(data.stack, data.service, data.slot, 0, data.previous.targets[i]);
        cleanup_free char *lost = str_printf("%s%s", volume, str_or_empty(strchr(item, '@')));
        if (!was_restored(apply->store, lost, data.lost_ms))
            return;
    }
    data.lost_ms = 0;
    apply_put(apply, TABLE_SLOT_DATA, &data);
}

static void set_text(char **field, const char *text)
{
    free(*field);
    *field = str_printf("%.*s", OFFSITE_ERROR_MAX, str_or_empty(text));
}

static void replicate_again(struct apply *apply, struct offsite_restore *row)
{
    struct err why;
    if (replication_resume(apply, row->destination, &why) == 0)
        return;
    cleanup_free char *note = str_printf("%s%s%s", why.msg, *row->note ? "; " : "", row->note);
    set_text(&row->note, note);
    apply_put(apply, TABLE_OFFSITE_RESTORE, row);
    apply_event_as(apply, EVENT_WARNING, "volume", row->destination, "%s", why.msg);
}

static void tell_group(struct apply *apply, const struct offsite_restore *row)
{
    struct err why;
    if (row->phase != RESTORE_FAILED) {
        volume_move_advance(apply, row->group);
        return;
    }
    err_from_peer(&why, row->code, row->error, row->reason, row->destination);
    err_wrap(&why, "%s", row->destination);
    volume_move_fail(apply, row->group, &why);
}

static int report(struct apply *apply, struct offsite_restore *row,
                  const struct offsite_restore *next, int64_t node_id, struct err *err)
{
    if (row->node_id != node_id || row->modified_index != next->modified_index)
        return err_set(err, ERR_CONFLICT, "the restore of %.130s has changed in the meantime",
                       row->destination);
    if (!may_follow(row, next) || next->percent < 0 || next->percent > 100)
        return err_set(err, ERR_INVALID, "a restore cannot go from '%s' to '%s'",
                       offsite_restore_phase_names[row->phase],
                       offsite_restore_phase_names[next->phase]);
    if (next->phase == RESTORE_LOADING || next->phase == RESTORE_DONE) {
        doubt_deployed_files(apply, row);
        offsite_restore_keep_files(apply, row);
    }
    row->fresh |= next->phase == RESTORE_FETCHING && row->phase > RESTORE_FETCHING;
    row->undoing |= next->undoing;
    row->phase = next->phase;
    row->percent = next->percent;
    row->failures = next->failures;
    if (!*str_or_empty(next->service))
        free(steal(&row->service));
    set_text(&row->kept, next->kept);
    set_text(&row->note, next->note);
    set_text(&row->reason, next->reason);
    set_text(&row->error, next->error);
    row->code = next->code;
    offsite_restore_save(apply, row);
    if (row->origin == ORIGIN_MOVE)
        tell_group(apply, row);
    if (row->kind == OFFSITE_VOLUME && row->fresh && row->phase == RESTORE_DONE)
        replicate_again(apply, row);
    if (row->kind == OFFSITE_VOLUME && row->phase == RESTORE_DONE && !*str_or_empty(row->entry) &&
        offsite_item_is_slot(row->destination))
        end_slot_loss(apply, row->destination);
    return 0;
}

int offsite_restore_progress(struct apply *apply, const struct change_offsite_restore *change,
                             struct err *err)
{
    cleanup_of(offsite_restore) struct offsite_restore row = {0};
    cleanup_of(node) struct node node = {0};
    if (change->restores_n != 1)
        return err_set(err, ERR_INVALID, "a node reports one restore at a time");
    if (apply_get(apply, TABLE_NODE, change->node_id, &node, err) < 0 ||
        apply_get(apply, TABLE_OFFSITE_RESTORE, change->restores->id, &row, err) < 0)
        return err->code;
    if (!offsite_restore_is_active(&row))
        return err_set(err, ERR_CONFLICT, "the restore of %.130s has ended",
                       str_or_empty(row.destination));
    return change->operation == RESTORE_OP_CLAIM
               ? claim(apply, &row, &node, err)
               : report(apply, &row, change->restores, node.id, err);
}
