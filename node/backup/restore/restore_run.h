/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_run - runs one restore (store/offsite/offsite.h) on this node.
 *
 * The restore's "row" is its record in the cluster state, and the row's phase says which step
 * (restore_work.h) is due. A step runs as a job on a worker thread. Its result is then
 * proposed to the cluster, which accepts it only if the row has not changed in the meantime. This
 * module keeps nothing on disk.
 *
 * A restore that replaces existing data is undone after a few failures. A restore with no data to
 * fall back on (row->fresh) is retried until a user cancels or replaces it. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_RESTORE_RUN_H
#define WHERRY_NODE_BACKUP_RESTORE_RESTORE_RUN_H

#include "store/offsite/offsite.h"

struct daemon;
struct restore_run;

typedef void (*restore_wake_cb)(struct daemon *d);

/* Create a run for @row. @wake is called whenever one of the run's jobs or proposals has ended. */
struct restore_run *restore_run_new(struct daemon *d, const struct data_operation *row,
                                    restore_wake_cb wake);

/* Start or report the step that is due. @row is the current version of the run's row. If @may_fetch
 * is false, no download is started. Call this about once a second. */
void restore_run_step(struct restore_run *run, const struct data_operation *row, bool may_fetch);

/* Return the name of the work directory of @run. The string is borrowed. */
const char *restore_run_name(const struct restore_run *run);

/* Return true while @run downloads from a backup target. */
bool restore_run_is_fetching(const struct restore_run *run);

/* Cancel the job of @run, because this node is no longer responsible for the restore. Returns true
 * if @run has been freed. Otherwise call this again after the next call of the wake callback. */
bool restore_run_end(struct restore_run *run);

/* Cancel the job, and free @run once it is idle. Call this when the daemon stops. */
void restore_run_abandon(struct restore_run *run);

/* Update @row after its step has failed with @err: count the failure, and set the phase so that the
 * restore is retried, undone or given up. Pure. */
void restore_run_apply_failure(struct data_operation *row, const struct err *err);

#endif
