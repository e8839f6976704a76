/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_hold - recognize a task that its node keeps stopped for a backup, a restore or a
 * shutdown. Such a task has not failed.
 */
#ifndef WHERRY_STORE_TASK_TASK_HOLD_H
#define WHERRY_STORE_TASK_TASK_HOLD_H

#include "base/reason.h"
#include "store/model.h"

/* Return true if the reason code @reason (base/reason.h) says that a task is stopped for a backup,
 * a restore or a volume move. */
static inline bool task_hold_is_reason(int reason)
{
    return reason == REASON_HELD_FOR_BACKUP || reason == REASON_RESTORING ||
           reason == REASON_VOLUME_MOVING;
}

/* Return true if @reason says that a task is stopped for a backup, a restore, a volume move or the
 * shutdown of its node. A task that reports such a reason while it still runs gets no new requests,
 * but finishes the requests in progress. */
static inline bool task_hold_withdraws(int reason)
{
    return task_hold_is_reason(reason) || reason == REASON_NODE_SHUTTING_DOWN;
}

/* Return true if @task has been stopped for a reason that task_hold_withdraws() accepts. */
static inline bool task_hold_applies(const struct task *task)
{
    return task->state == TASK_WAITING && task_hold_withdraws(reason_parse(task->reason));
}

#endif
