/* SPDX-License-Identifier: Apache-2.0 */
/*
 * earlier_task - what is left on disk of a task whose container was removed.
 *
 * The code calls such a task an "earlier task". Its log directory is kept as
 * stopped/tTASK-SERVICE-SLOT, where SLOT is its replica's number. The file "task" in that directory
 * holds a struct earlier_task. Nothing is synced to disk, and release 0.10.0 wrote no such file, so
 * the directory's name must be enough to read the log. Blocking, except for earlier_task_name();
 * any thread.
 */
#ifndef WHERRY_NODE_TASK_HISTORY_EARLIER_TASK_H
#define WHERRY_NODE_TASK_HISTORY_EARLIER_TASK_H

#include "store/model.h"

struct runtime;

enum {
    EARLIER_TASK_VERSION = 1,
    EARLIER_TASK_NAME_SIZE = 64,
    EARLIER_TASK_OVERHEAD_BYTES = 8192, /* the disk space of the directory and the file "task" */
};

struct earlier_task {
    /* 0 if the file "task" was unreadable. Then only the IDs, @slot and @ended_ms are known. */
    int64_t version;
    int64_t task_id; /* 0 if there is nothing to keep */
    int64_t service_id;
    int64_t slot;
    /* The next three fields distinguish the task's service from another service that got the same
     * ID after the cluster was recovered. */
    char *stack;
    char *service;
    int64_t service_created_ms;
    int64_t revision;
    char *image;
    int64_t job_id;  /* the ID of the job run that the task belongs to, or 0 */
    int64_t job_run; /* the number of that run */
    int64_t runs;    /* how often it was started */
    int64_t created_ms;
    int64_t ended_ms;
    enum task_state state;
    int64_t exit_code;
    char *message; /* the task's last status message, with secrets masked */
    char *reason;  /* why it ended, as the name of a code in base/reason.h */
    bool stopped;  /* it ended because its service was stopped */
    int64_t bytes; /* its size on disk, which is measured again when it is loaded */
} RECORD(earlier_task);

/* Write the name of the task's log directory to @out, and return @out.
 * runtime/container/inspect/log.h reads the log under this name. */
const char *earlier_task_name(const struct earlier_task *task, char out[EARLIER_TASK_NAME_SIZE]);

/* Save @task in the directory of its new container @id, in case the cluster forgets the task while
 * this node is unreachable. */
void earlier_task_note(struct runtime *rt, const char *id, const struct earlier_task *task);

/* Keep the log of container @id, which has ended, and store @task with it. The time and cause of
 * the end are filled in from the runtime. If an earlier call has already kept the log, @task is
 * replaced by the record which that call stored. After a failure, which is logged, task->bytes is
 * 0. */
void earlier_task_keep(struct runtime *rt, const char *id, struct earlier_task *task);

/* Kill container @id, whose task the cluster has forgotten, and keep its log with the record that
 * earlier_task_note() saved. That record is returned in *@ret, which is zeroed if none was saved.
 * The caller releases *@ret. */
void earlier_task_keep_stray(struct runtime *rt, const char *id, struct earlier_task *ret);

/* Read the earlier task called @name into *@ret, or return false if that is an invalid name. */
bool earlier_task_load(struct runtime *rt, const char *name, struct earlier_task *ret);

#endif
