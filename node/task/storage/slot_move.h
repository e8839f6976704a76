/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_move - runs the copy of a slot's volumes (slot_copier.h) for the task that is to get
 * them.
 *
 *     COPYING ──► CAUGHT_UP ──slot_move_finish()──► COPYING ──► DONE
 *        └────────────┴────────────────────────────────┴──────► FAILED
 *
 * A move does not survive a restart of the daemon. The files that an unfinished move has copied are
 * deleted when the move ends, or else when the next daemon starts. Loop thread.
 *
 * A "slot" is the place of one replica in a service, and keeps its volumes from task to task. Call
 * slot_move_new(), then slot_move_finish() once the old task has stopped, and slot_move_end() in
 * any case.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_MOVE_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_MOVE_H

#include "base/err.h"
#include "node/task/storage/slot_mounts.h"

struct daemon;
struct slot_move;

enum slot_move_state {
    SLOT_MOVE_COPYING,
    SLOT_MOVE_CAUGHT_UP, /* little is left to copy, and further passes keep it so */
    SLOT_MOVE_DONE,
    SLOT_MOVE_FAILED,
};

struct slot_move_status {
    enum slot_move_state state;
    struct slot_copy from; /* the node and the volumes that are copied from */
    int64_t percent;       /* the progress of the copy */
    struct err err;        /* why it has failed */
};

/* Called when the status of a move has changed. If the move is done or has failed, the callback
 * must call slot_move_end(). */
typedef void (*slot_move_cb)(void *arg);

/* Begin to copy the volumes that @from lists, on the node @node_id, to the volumes of @owner.
 * Copying while the old task runs works only from another node, in a cluster whose feature level is
 * at least TRANSFER_LEVEL. In all other cases, call slot_move_finish() at once. The move fails when
 * the daemon stops. */
struct slot_move *slot_move_new(struct daemon *d, int64_t node_id, const struct slot_copy *from,
                                const struct slot_owner *owner, slot_move_cb on_status, void *arg);

/* Return the status of @move, which is borrowed. */
const struct slot_move_status *slot_move_status(const struct slot_move *move);

/* Begin to copy the remaining changes, and then to turn the copies into volumes. Call this once
 * nothing writes to the old volumes any more. */
void slot_move_finish(struct slot_move *move);

/* Cancel @move, which may be NULL, unless it is over. No more callbacks follow, and @move is freed
 * once the caller has returned to the loop. */
void slot_move_end(struct slot_move *move);

/* Delete what the moves of an earlier daemon have left. Call it before the first move. */
void slot_move_sweep(struct daemon *d);

#endif
