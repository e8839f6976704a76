/* SPDX-License-Identifier: Apache-2.0 */
/*
 * live_move - move a task to another node with its memory.
 *
 * A live move is a stop-first move (scheduler/rollout/replace_task.h) in which the old task is
 * frozen instead of stopped. The old task and its held successor both have task.live:
 *
 *     NONE ──► CHECKPOINTING ──► COPYING ──► RESTORING ──► DONE
 *      ▲             │              │            │
 *      └─────────────┴──────────────┴────────────┘  it has failed
 *
 *     CHECKPOINTING  the leader has begun the move; the old task is frozen and written to disk
 *     COPYING        the successor copies the checkpoint, and the volumes' last changes
 *     RESTORING      the successor may run
 *     DONE           the successor has the slot and the volumes, and the old task is killed
 *
 * Named volumes travel by a volume move (store/storage/volume_move.h), whose group both tasks have
 * as task.move_group. It is FETCHING until the old task is frozen, then EXCHANGING, and it is DONE
 * with the live move. Before RESTORING, if one of the two moves fails, so does the other.
 *
 * The processes never run on both nodes, because the old task is thawed only in NONE, and only the
 * successor can lead there from RESTORING, once it knows that they do not run. If either task has
 * to end in RESTORING, the old task is never thawed again, and the volumes are the successor's.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_TASK_LIVE_MOVE_H
#define WHERRY_STORE_TASK_LIVE_MOVE_H

#include "base/record/record.h"

struct service;
struct task;

enum live_phase {
    LIVE_NONE WORD(""),
    LIVE_CHECKPOINTING,
    LIVE_COPYING,
    LIVE_RESTORING,
    LIVE_DONE, /* only the old task has this phase */
} WORDS(live_phase);

struct live_move {
    enum live_phase phase;
    /* The ID of the successor, or of the old task. A successor that was restored keeps it. */
    int64_t other_task;
    int64_t index; /* the Raft index at which the move began, which identifies it */
    int64_t began_ms;
} RECORD(live_move);

/*
 * Take a live move to @phase. The leader begins it, and names the old task and @successor_id. All
 * later changes come from the node of the task @task_id, and name the move by its @index. With
 * LIVE_NONE the move has failed, and @error says why. Fails with ERR_CONFLICT if it is not that
 * task's turn, with ERR_BUSY if its named volumes are not ready, and with ERR_UNSUPPORTED if they
 * cannot move any more.
 */
struct change_live_move {
    int64_t task_id;
    enum live_phase phase;
    int64_t successor_id;
    int64_t index;
    char *error;
} RECORD(change_live_move);

/* Return true if @move has begun, and has neither failed nor succeeded. */
static inline bool live_move_is_under_way(const struct live_move *move)
{
    return move->phase != LIVE_NONE && move->phase != LIVE_DONE;
}

/* Return why @task of @service cannot take its memory along, such as "it has a
 * terminal", or NULL if it may. @all lists the @n services of the cluster. */
const char *live_move_obstacle(const struct service *service, const struct task *task,
                               const struct service *all, size_t n);

#endif
