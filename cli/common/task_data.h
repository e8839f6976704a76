/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_data - tell whether a task from a task listing is waiting for its volume data to
 * be copied to its node. A pure function.
 */
#ifndef WHERRY_CLI_COMMON_TASK_DATA_H
#define WHERRY_CLI_COMMON_TASK_DATA_H

#include "base/base.h"
#include "base/reason.h"
#include "cluster/api/api.h"

/* Return true if @task is waiting for its data to arrive. While it waits, callers can treat each
 * change of task->message as a sign of progress. */
static inline bool task_data_is_on_its_way(const struct task_info *task)
{
    const int reason = reason_parse(task->reason);
    return task->id != 0 && str_equal(task->state, "waiting") &&
           (reason == REASON_VOLUME_MOVING || reason == REASON_WAITING_FOR_DATA);
}

#endif
