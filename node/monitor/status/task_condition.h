/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_condition - decides whether a task has a problem, and describes the cause and the remedy.
 *
 * diagnose_service() builds a service's condition from the conditions of its tasks. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_TASK_CONDITION_H
#define WHERRY_NODE_MONITOR_STATUS_TASK_CONDITION_H

#include "scheduler/scheduler.h"

enum task_condition {
    CONDITION_WELL,     /* the task is serving, or has completed */
    CONDITION_STARTING, /* the task is still starting */
    CONDITION_AWAY,     /* the task is unfinished, and its node is down */
    CONDITION_DEGRADED, /* the task is serving, but not with all its ports or processes */
    CONDITION_NO_DATA,  /* the task waits for storage that held its data and is now unavailable */
    CONDITION_FAILING,  /* the task does not work, but has not been given up */
    CONDITION_FAILED,   /* the task has failed and will not be restarted */
};

enum {
    /* A crashed task that waits this long for its restart counts as failing. */
    RESTART_OVERDUE_MS = 30000,
    /* A starting task whose state has not changed for this long counts as failing. */
    STUCK_STARTING_MS = 600000,
};

/* Return the condition of @task, which is a task in @view. */
enum task_condition task_condition(const struct view *view, const struct task *task);

/* Return the word that users see for @condition, such as "failing". */
const char *task_condition_word(enum task_condition condition);

/* Append to @out why @task is degraded or worse, including the task's last failure. Returns the
 * reason code of that cause (base/reason.h). */
int task_condition_cause(const struct view *view, const struct task *task, struct buf *out);

/* Return advice on how to fix @task, given the @reason from task_condition_cause(). The caller
 * frees it. */
char *task_condition_advice(const struct view *view, const struct task *task, int reason);

#endif
