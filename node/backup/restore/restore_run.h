/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_run - one restore (store/offsite/offsite.h) that this node has taken on.
 *
 * The row's phase says which step (restore_work.h) is due. A step runs as a job, and its result is
 * reported, which only succeeds if the row has not changed since. Nothing here is durable.
 *
 * A restore that has other data to fall back on is undone after a few failures. A fresh one is
 * retried until a user cancels or replaces it. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_RUN_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_RUN_H

#include "store/offsite/offsite.h"

struct daemon;
struct restore_run;

typedef void (*restore_wake_cb)(struct daemon *d);

/* A run for @row. @wake is called whenever a job or a report of it has ended. */
struct restore_run *restore_run_new(struct daemon *d, const struct offsite_restore *row,
                                    restore_wake_cb wake);

/* Do what is due for @row, which is the run's row as it is now. Without @may_fetch, no download
 * begins. Call it about once a second. */
void restore_run_step(struct restore_run *run, const struct offsite_restore *row, bool may_fetch);

/* The name of its work directory. Borrowed. */
const char *restore_run_name(const struct restore_run *run);

/* True while it downloads. */
bool restore_run_is_fetching(const struct restore_run *run);

/* The row is no longer this node's: cancel the job. True when @run has been freed; otherwise call
 * this again after the next wake. */
bool restore_run_end(struct restore_run *run);

/* The daemon stops: cancel the job, and free @run once it is idle. */
void restore_run_abandon(struct restore_run *run);

/* The row that follows @row when its step has failed with @err. Pure. */
void restore_run_apply_failure(struct offsite_restore *row, const struct err *err);

#endif
