/* SPDX-License-Identifier: Apache-2.0 */
#include "store/deploy/data_rollback.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "store/offsite/offsite_gaps.h"
#include "store/offsite/offsite_items.h"

const struct deploy_record *data_rollback_target(const struct deploy_history *history)
{
    const struct deploy_record *last = deploy_history_last(history);
    return last && last->restores != 0 && !last->with_data
               ? deploy_history_find(history, last->restores)
               : deploy_history_target(history);
}

const struct deploy_backup *data_rollback_backup(const struct deploy_history *history,
                                                 const struct deploy_record *target)
{
    const struct deploy_record *next = deploy_history_find(history, target->number + 1);
    return next && next->backup.volumes_n > 0 ? &next->backup : NULL;
}

/* Takes @message. */
static void add_data_note(struct rollback *out, const char *stack, bool is_dangerous, char *message)
{
    const int reason = is_dangerous ? REASON_WRITES_LOST : REASON_BACKUP_LEFT_OUT;
    LIST_ADD(out->notes) = (struct rollback_note){.service = str_copy(stack),
                                                  .reason = str_copy(reason_name(reason)),
                                                  .message = steal(&message),
                                                  .is_dangerous = is_dangerous};
}

static char *describe_loss(const struct saved_volume *volume, const struct offsite_item *item,
                           const char *stack, int64_t now_ms)
{
    struct buf text = BUF_INIT;
    char time[32];
    const int64_t minutes = (now_ms - volume->time_ms) / 60000;
    clock_format(volume->time_ms, time, sizeof(time));
    buf_printf(&text, "%s loses all that was written to it since %.10s %.8s UTC", volume->name,
               time, time + strlen("2026-01-02T"));
    const int64_t hours = minutes / 60;
    if (hours >= 48)
        buf_printf(&text, " (%" PRId64 " days ago)", hours / 24);
    else if (hours >= 2)
        buf_printf(&text, " (%" PRId64 " hours ago)", hours);
    else if (minutes >= 2)
        buf_printf(&text, " (%" PRId64 " minutes ago)", minutes);
    bool is_shared = false;
    for (size_t i = 0; i < item->writers_n; i++)
        is_shared |= !str_starts(item->writers[i], stack) || item->writers[i][strlen(stack)] != '.';
    buf_printf(&text, "%s; its present files are kept as old data",
               is_shared ? ", also by other stacks" : "");
    return buf_take(&text);
}

static const struct offsite_item *find_volume_item(const struct offsite_item *items, size_t n,
                                                   const char *name)
{
    for (size_t i = 0; i < n; i++)
        if (items[i].kind == OFFSITE_VOLUME && items[i].node_id != 0 &&
            str_equal(items[i].item, name))
            return &items[i];
    return NULL;
}

static void note_unsaved(struct store *store, const struct deploy_backup *backup,
                         const struct offsite_item *items, size_t n, const char *stack,
                         struct rollback *out)
{
    struct offsite_gap *gaps;
    size_t gaps_n;
    for (size_t i = 0; i < n; i++)
        if (items[i].node_id != 0 && offsite_item_is_written_by(&items[i], stack) &&
            !deploy_backup_find(backup, items[i].item))
            add_data_note(out, stack, false,
                          str_printf("%s is not in the backup, and stays as it is", items[i].item));
    offsite_gaps_list(store, stack, &gaps, &gaps_n);
    for (size_t i = 0; i < gaps_n; i++)
        if (gaps[i].is_written)
            add_data_note(out, stack, false,
                          str_printf("%s is not in the backup, and stays as it is", gaps[i].what));
    record_free_list(&offsite_gap_type, gaps, gaps_n);
}

int data_rollback_plan(struct store *store, const struct deploy_history *history,
                       const struct deploy_record *target, int64_t now_ms, struct rollback *out,
                       struct err *err)
{
    const struct deploy_backup *backup = data_rollback_backup(history, target);
    const char *stack = target->stack;
    struct offsite_item *items;
    size_t n;
    if (!backup)
        return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, stack,
                              "no deploy has backed up the data of deploy %" PRId64
                              " of %.63s; roll back without it, and see 'wherry backup ls %.63s'",
                              target->number, stack, stack);
    out->backup.target = deploy_backup_find_target(store, backup);
    if (!out->backup.target)
        return err_set_reason(
            err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, stack,
            "the data of deploy %" PRId64 " is at the former target %.63s: add that "
            "again with 'wherry backup target set --name NAME --key-file KEY URL'",
            target->number, backup->target);
    offsite_items_list(store, &items, &n);
    for (size_t i = 0; i < backup->volumes_n; i++) {
        const struct saved_volume *volume = &backup->volumes[i];
        const struct offsite_item *item = find_volume_item(items, n, volume->name);
        if (!*str_or_empty(volume->snapshot)) {
            add_data_note(
                out, stack, false,
                str_printf("%s was empty at the backup, and stays as it is", volume->name));
        } else if (!item) {
            add_data_note(out, stack, true,
                          str_printf("%s is no longer in use, and is not restored; afterwards run "
                                     "'wherry volume restore %s --at %.8s'",
                                     volume->name, volume->name, volume->snapshot));
        } else {
            add_data_note(out, stack, true, describe_loss(volume, item, stack, now_ms));
            record_copy(&saved_volume_type, volume, &LIST_ADD(out->backup.volumes));
        }
    }
    note_unsaved(store, backup, items, n, stack, out);
    record_free_list(&offsite_item_type, items, n);
    if (out->backup.volumes_n > 0)
        return 0;
    return err_set_reason(err, ERR_NOTFOUND, REASON_NO_SUCH_BACKUP, stack,
                          "the volumes of deploy %" PRId64
                          " were empty or are gone; roll back without the data, and see 'wherry "
                          "backup ls %.63s'",
                          target->number, stack);
}

void data_rollback_begin(const struct deploy_backup *backup, const char *stack,
                         const struct restore_rollback *rollback,
                         struct change_offsite_restore *ret)
{
    ret->operation = RESTORE_OP_CREATE;
    for (size_t i = 0; i < backup->volumes_n; i++) {
        const struct saved_volume *volume = &backup->volumes[i];
        struct data_operation *row = &LIST_ADD(ret->restores);
        *row = (struct data_operation){
            .kind = OFFSITE_VOLUME,
            .phase = RESTORE_FETCHING,
            .destination = str_copy(volume->name),
            .source = str_copy(volume->name),
            .target = str_copy(backup->target),
            .snapshot = str_copy(volume->snapshot),
            .snapshot_ms = volume->time_ms,
            .method = volume->method,
            .bytes = volume->bytes,
            .stack = str_copy(stack),
            .service = str_copy(volume->dump_service),
            .note = volume->method == OFFSITE_LIVE ? str_copy(OFFSITE_LIVE_NOTE) : NULL};
        record_copy(&restore_rollback_type, rollback, &row->rollback);
    }
}
