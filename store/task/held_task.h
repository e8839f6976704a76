/* SPDX-License-Identifier: Apache-2.0 */
/*
 * held_task - recognize a task that its node keeps stopped for a backup, a restore or a shutdown.
 * Such a task has not failed.
 */
#ifndef WHERRY_STORE_TASK_HELD_TASK_H
#define WHERRY_STORE_TASK_HELD_TASK_H

#include "base/reason.h"
#include "store/model.h"

/* True for the reasons (base/reason.h) of a backup, a restore and a move. */
static inline bool reason_is_hold(int reason)
{
    return reason == REASON_HELD_FOR_BACKUP || reason == REASON_RESTORING ||
           reason == REASON_VOLUME_MOVING;
}

/* True for the reason of any such task. One that reports it while it still runs gets no new
 * requests, and finishes those that it has. */
static inline bool reason_withdraws(int reason)
{
    return reason_is_hold(reason) || reason == REASON_NODE_SHUTTING_DOWN;
}

/* True when @task has been stopped for such a reason. */
static inline bool task_is_held(const struct task *task)
{
    return task->state == TASK_WAITING && reason_withdraws(reason_parse(task->reason));
}

#endif
