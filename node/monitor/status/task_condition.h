/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_condition - whether a task is well, and if not, the cause and the remedy.
 *
 * diagnose_service() builds a service's condition from those of its tasks. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_TASK_CONDITION_H
#define WHERRY_NODE_MONITOR_STATUS_TASK_CONDITION_H

#include "scheduler/scheduler.h"

enum task_condition {
    CONDITION_WELL,     /* it serves, or has completed */
    CONDITION_STARTING, /* it is on its way */
    CONDITION_AWAY,     /* its node is down, and it has neither completed nor failed */
    CONDITION_DEGRADED, /* it serves, but not with all its ports or processes */
    CONDITION_NO_DATA,  /* it waits for storage that has held data */
    CONDITION_FAILING,
    CONDITION_FAILED, /* it will not be restarted */
};

enum {
    RESTART_OVERDUE_MS = 30000, /* after a crash, a task that still waits counts as failing */
    STUCK_STARTING_MS = 600000, /* without any change, a start counts as failing */
};

/* The condition of @task of @view. */
enum task_condition task_condition(const struct view *view, const struct task *task);

/* The word for it: "failing". */
const char *task_condition_word(enum task_condition condition);

/* Append the cause of a condition that is degraded or worse to @out, with the task's last
 * failure, and return its reason (base/reason.h). */
int task_condition_cause(const struct view *view, const struct task *task, struct buf *out);

/* The remedy for a cause of @reason, as a new string. */
char *task_condition_advice(const struct view *view, const struct task *task, int reason);

#endif
