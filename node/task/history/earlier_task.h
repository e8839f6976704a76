/* SPDX-License-Identifier: Apache-2.0 */
/*
 * earlier_task - what is left on disk of a task whose container was removed.
 *
 * That is its log directory, as stopped/tTASK-SERVICE-SLOT, with this record in the file "task".
 * Nothing is synced, and release 0.10.0 wrote no record, so the directory's name has to be enough
 * to read the log. Blocking, except for earlier_task_name(); any thread.
 */
#ifndef WHERRY_NODE_TASK_HISTORY_EARLIER_TASK_H
#define WHERRY_NODE_TASK_HISTORY_EARLIER_TASK_H

#include "store/model.h"

struct runtime;

enum {
    EARLIER_TASK_VERSION = 1,
    EARLIER_TASK_NAME_SIZE = 64,
    EARLIER_TASK_OVERHEAD_BYTES = 8192, /* its directory and its record */
};

struct earlier_task {
    int64_t version; /* 0: no record was readable, so it has only its IDs, slot and @ended_ms */
    int64_t task_id; /* 0: there is nothing to keep */
    int64_t service_id;
    int64_t slot;
    /* These tell its service from one that got the same ID after the cluster was recovered. */
    char *stack;
    char *service;
    int64_t service_created_ms;
    int64_t revision;
    char *image;
    int64_t job_id;  /* of its job's run; 0: it has none */
    int64_t job_run; /* the number of that run */
    int64_t runs;    /* how often it was started */
    int64_t created_ms;
    int64_t ended_ms;
    enum task_state state;
    int64_t exit_code;
    char *message; /* from its status, in which secrets are masked */
    char *reason;
    bool stopped;  /* it ended because its service was stopped */
    int64_t bytes; /* that it takes; measured again when it is loaded */
} RECORD(earlier_task);

/* Write the name under which runtime/container/inspect/log.h reads its log to @out, and return
 * that. */
const char *earlier_task_name(const struct earlier_task *task, char out[EARLIER_TASK_NAME_SIZE]);

/* Store @task with its new container @id, in case the state forgets it while the node is away. */
void earlier_task_note(struct runtime *rt, const char *id, const struct earlier_task *task);

/* Keep the log of container @id, which has ended, and store @task with it. The runtime fills in
 * when and how it ended. If an earlier call has done so, @task becomes what that stored. After a
 * failure, which is logged, task->bytes is 0. */
void earlier_task_keep(struct runtime *rt, const char *id, struct earlier_task *task);

/* Kill container @id, which has no task, and keep its log as earlier_task_note() described it.
 * Without such a note *@ret is zeroed. The caller releases it. */
void earlier_task_keep_stray(struct runtime *rt, const char *id, struct earlier_task *ret);

/* Read the earlier task called @name into *@ret, or return false if that is an invalid name. */
bool earlier_task_load(struct runtime *rt, const char *name, struct earlier_task *ret);

#endif
