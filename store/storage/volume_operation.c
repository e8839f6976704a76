/* SPDX-License-Identifier: Apache-2.0 */
#include "store/storage/volume_operation.h"

#include "base/base.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/replication/replication.h"
#include "store/storage/volume_move.h"
#include "store/store.h"

bool volume_conversion_get(struct store *store, const struct volume *volume,
                           struct data_operation *ret)
{
    const struct replication *r = &volume->replication;
    cleanup_of(data_operation) struct data_operation other = {.origin = ORIGIN_MOVE};
    cleanup_of(stack) struct stack stack = {0};
    const int target = replication_converts_to(volume);
    const bool has_failed = *str_or_empty(r->conversion_error);
    const bool is_due = volume->copies == REPLICATION_COPIES && !volume_is_replicated(volume) &&
                        volume->home_node_id != 0;
    const bool switches = r->phase == REPLICATION_ACTIVE && r->move_to != 0;
    const bool waits =
        (target != 0 || is_due) &&
        (switches || data_operation_find_active(store, OFFSITE_VOLUME, volume->name, &other));
    if (target == 0 && !has_failed && !waits)
        return false;
    const enum offsite_restore_phase phase =
        replication_is_in_last_pass(r) || r->phase == REPLICATION_CLEANUP ? RESTORE_EXCHANGING
                                                                          : RESTORE_FETCHING;
    store_get(store, TABLE_STACK, volume->stack_id, &stack);
    *ret = (struct data_operation){
        .id = volume->id,
        .kind = OFFSITE_VOLUME,
        .origin = ORIGIN_CONVERSION,
        .destination = str_copy(volume->name),
        .source = str_copy(target == 1 ? "an ordinary volume" : "a replicated volume"),
        .stack = steal(&stack.name),
        .phase = has_failed ? RESTORE_FAILED
                 : waits    ? RESTORE_HELD
                            : phase,
        .node_id = volume->home_node_id,
        .percent = r->primary.copied_percent,
        .error = str_copy(r->conversion_error)};
    if (waits)
        ret->note = str_printf("waiting for its %s to end", data_operation_words(&other).noun);
    else if (r->phase == REPLICATION_CLEANUP)
        ret->note = str_copy("replacing the files");
    else if (r->phase == REPLICATION_PREPARING && r->second_state != COPY_CURRENT)
        ret->note = str_copy("preparing the copies");
    return true;
}

void volume_operations_list(struct store *store, struct data_operation **ret, size_t *ret_n)
{
    struct change_offsite_restore all = {0};
    struct data_operation row;
    struct volume *volumes;
    size_t n;
    store_list(store, TABLE_OFFSITE_RESTORE, BY_NONE, 0, &all.restores, &all.restores_n);
    store_list(store, TABLE_VOLUME, BY_NONE, 0, &volumes, &n);
    for (size_t i = 0; i < n; i++)
        if (volume_conversion_get(store, &volumes[i], &row))
            LIST_ADD(all.restores) = row;
    record_free_list(&volume_type, volumes, n);
    *ret = all.restores;
    *ret_n = all.restores_n;
}

bool volume_operation_find(struct store *store, const char *name, struct data_operation *ret)
{
    cleanup_of(volume) struct volume volume = {0};
    if (data_operation_find_active(store, OFFSITE_VOLUME, name, ret))
        return true;
    record_release(&data_operation_type, ret);
    return store_level(store) >= REPLICATION_AHEAD_LEVEL &&
           store_find(store, TABLE_VOLUME, name, &volume) == 0 &&
           volume_conversion_get(store, &volume, ret) &&
           (ret->phase == RESTORE_FETCHING || ret->phase == RESTORE_EXCHANGING);
}

int volume_operation_check_none(struct store *store, const char *name, struct err *err)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    if (!volume_operation_find(store, name, &row))
        return 0;
    const struct operation_words words = data_operation_words(&row);
    return err_set_reason(err, ERR_CONFLICT, words.reason, name,
                          "volume %.80s is being %s: wait, or run 'wherry volume cancel %.80s'",
                          name, words.participle, name);
}

bool volume_is_converting(struct store *store, const char *name)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_of(volume) struct volume volume = {0};
    return volume_operation_find(store, name, &row) && row.origin == ORIGIN_CONVERSION &&
           store_get(store, TABLE_VOLUME, row.id, &volume) == 0 &&
           volume.replication.phase != REPLICATION_CLEANUP;
}

bool volume_conversion_may_stop_tasks(struct store *store, const char *name)
{
    cleanup_free char *work = volume_move_awaited_work(store, name);
    return !work && volume_is_converting(store, name);
}
