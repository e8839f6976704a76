/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stopped_logs - the logs of stopped services on this machine.
 *
 * A stopped service has no tasks, so the state does not say where it ran. Each member keeps the
 * logs of the tasks that it ended, until the service is started or removed. The folder's name says
 * whose log it is. Loop thread, but for stopped_logs_load().
 */
#ifndef WHERRY_NODE_TASK_STOPPED_LOGS_H
#define WHERRY_NODE_TASK_STOPPED_LOGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct daemon;
struct runtime;
struct task;

struct stopped_log {
    int64_t task_id;
    int64_t service_id;
    int64_t slot;
    char name[33]; /* for runtime/container/log.h: "t42-7-1" */
};

/* Zeroed, it is empty; free(all). */
struct stopped_logs {
    struct stopped_log *all;
    size_t n;
    bool check_due; /* a service or this list has changed */
};

/* Add the logs that are on disk to @logs. Blocks. */
void stopped_logs_load(struct stopped_logs *logs, struct runtime *rt);

/* True when the log of @task, which ends, is to be kept; *@ret then describes it. */
bool stopped_log_of(struct daemon *d, const struct task *task, struct stopped_log *ret);

/* Note that @log (copied) was kept. */
void stopped_logs_add(struct stopped_logs *logs, const struct stopped_log *log);

/* The log of task @task_id, or NULL. Borrowed until the list changes. */
const struct stopped_log *stopped_logs_find(const struct stopped_logs *logs, int64_t task_id);

/* Delete the logs of services that are no longer stopped, if a check is due and our copy of the
 * state is up to date. */
void stopped_logs_sweep(struct stopped_logs *logs, struct daemon *d);

#endif
