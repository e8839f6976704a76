/* SPDX-License-Identifier: Apache-2.0 */
#include "store/volume_operation.h"

#include "base/base.h"
#include "store/level.h"
#include "store/offsite_restores.h"
#include "store/replication.h"
#include "store/store.h"
#include "store/volume_move.h"

static const struct {
    const char *noun, *participle;
    int reason;
} words[] = {
    [VOLUME_RESTORING] = {"restore", "restored", REASON_RESTORING},
    [VOLUME_MOVING] = {"move", "moved", REASON_VOLUME_MOVING},
    [VOLUME_SWITCHING] = {"move", "moved", REASON_VOLUME_MOVING},
    [VOLUME_CONVERTING] = {"conversion", "converted", REASON_VOLUME_CONVERTING},
};

enum volume_operation volume_operation_of(struct store *store, const char *name)
{
    cleanup_of(offsite_restore) struct offsite_restore row = {0};
    cleanup_of(volume) struct volume volume = {0};
    cleanup_free char *row_name = offsite_restore_name(OFFSITE_VOLUME, name);
    if (store_find(store, TABLE_OFFSITE_RESTORE, row_name, &row) == 0 &&
        offsite_restore_is_active(&row))
        return row.origin == ORIGIN_MOVE ? VOLUME_MOVING : VOLUME_RESTORING;
    store_find(store, TABLE_VOLUME, name, &volume);
    if (volume.replication.phase == REPLICATION_ACTIVE && volume.replication.move_to != 0)
        return VOLUME_SWITCHING;
    return replication_converts_to(&volume) && store_level(store) >= REPLICATION_AHEAD_LEVEL
               ? VOLUME_CONVERTING
               : VOLUME_IDLE;
}

int volume_operation_check_none(struct store *store, const char *name, struct err *err)
{
    const enum volume_operation operation = volume_operation_of(store, name);
    if (operation == VOLUME_IDLE || operation == VOLUME_SWITCHING)
        return 0;
    return err_set_reason(err, ERR_CONFLICT, words[operation].reason, name,
                          "volume %.80s is being %s: wait, or run 'wherry volume cancel %.80s'",
                          name, words[operation].participle, name);
}

bool volume_conversion_may_stop_tasks(struct store *store, const char *name)
{
    cleanup_free char *work = volume_move_awaited_work(store, name);
    return !work && volume_operation_of(store, name) == VOLUME_CONVERTING;
}

int volume_conversion_target(struct store *store, const struct volume *volume)
{
    const bool waits = volume->copies == REPLICATION_COPIES && !volume_is_replicated(volume) &&
                       volume->home_node_id != 0 &&
                       volume_operation_of(store, volume->name) != VOLUME_IDLE;
    return waits ? REPLICATION_COPIES : replication_converts_to(volume);
}

char *volume_conversion_status(struct store *store, const struct volume *volume)
{
    const struct replication *r = &volume->replication;
    const enum volume_operation operation = volume_operation_of(store, volume->name);
    cleanup_of(node) struct node home = {0};
    if (store_get(store, TABLE_NODE, volume->home_node_id, &home) == 0 && home.status != NODE_UP)
        return str_printf("waiting for node %s, which is down", home.name);
    if (r->phase == REPLICATION_CLEANUP)
        return str_copy("replacing the files");
    if (replication_is_in_last_pass(r))
        return str_copy("stopping its tasks, and copying the last changes");
    if (operation != VOLUME_IDLE && operation != VOLUME_CONVERTING)
        return str_printf("waiting for its %s to end", words[operation].noun);
    if (r->phase == REPLICATION_PREPARING && r->second_state != COPY_CURRENT)
        return str_copy("preparing the copies");
    cleanup_free char *work = volume_move_awaited_work(store, volume->name);
    return work ? str_printf("copying the files, and waiting for %s to finish", work)
                : str_copy("copying the files");
}
