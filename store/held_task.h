/* SPDX-License-Identifier: Apache-2.0 */
/*
 * held_task - a task that its node keeps stopped for a backup or a restore. It has not failed.
 */
#ifndef WHERRY_STORE_HELD_TASK_H
#define WHERRY_STORE_HELD_TASK_H

#include "base/reason.h"
#include "store/model.h"

/* True for the reasons (base/reason.h) that such a task reports. */
static inline bool reason_is_hold(int reason)
{
    return reason == REASON_HELD_FOR_BACKUP || reason == REASON_RESTORING;
}

/* True when @task waits for a backup or a restore. */
static inline bool task_is_held(const struct task *task)
{
    return task->state == TASK_WAITING && reason_is_hold(reason_parse(task->reason));
}

#endif
