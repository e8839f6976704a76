/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_repository - prepares the repository of a backup target, so that a worker thread can run
 * restic on it.
 *
 *     offsite_repository_open(d, &target, 0, &job->repository, err);
 *     offsite_jobs_run(d, work, done, job);
 *         work:  restic_snapshots(&job->repository->restic, ...);
 *         done:  offsite_repository_free(job->repository);
 *
 * When the daemon stops, all repositories are canceled. Loop thread; a worker may use the fields.
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_OFFSITE_REPOSITORY_H
#define WHERRY_NODE_BACKUP_OFFSITE_OFFSITE_REPOSITORY_H

#include "node/common/job.h"
#include "runtime/restic/restic.h"
#include "store/offsite/offsite.h"

struct daemon;

struct offsite_repository {
    struct restic restic;         /* points into this struct */
    struct offsite_target target; /* a copy of the target; zeroed after offsite_repository_new() */
    char *cluster;                /* this cluster's UUID; "" while the node is in none */
    atomic_bool cancel;           /* set it to end the calls of restic with ERR_CANCELED */
    _Atomic int64_t done_bytes;   /* the progress of the current restic call (restic_progress_cb) */
    _Atomic int64_t total_bytes;
    /* Private. */
    struct daemon *daemon;
    struct offsite_access access;
    char *holder;
    struct offsite_repository *prev, *next;
};

/* Prepare the repository of @target, with its bandwidth limit. This does no I/O. @run_index
 * identifies the run of a backup job that will use the repository, or is 0 for other work
 * (lock_holder.h). Fails on a witness (a node that only votes), while the daemon is
 * stopping, and if target_encryption_open() fails. */
int offsite_repository_open(struct daemon *d, const struct offsite_target *target,
                            int64_t run_index, struct offsite_repository **ret, struct err *err);

/* Like offsite_repository_open(), but for a repository that has not been added as a target yet.
 * This also works on a node that is in no cluster. @access is copied. */
int offsite_repository_new(struct daemon *d, const struct offsite_access *access,
                           struct offsite_repository **ret, struct err *err);

/* Wipe and free @repository, once no worker uses it. NULL is fine. */
void offsite_repository_free(struct offsite_repository *repository);

/* Run @work like jobs_run(), on separate threads that are created at the first call. A slow job
 * never delays another for more than a moment, so callers must limit how many jobs they start. Do
 * not call this once d->stopping is set. */
void offsite_jobs_run(struct daemon *d, job_work_cb work, job_done_cb done, void *arg);

/* Cancel the restic calls of all open repositories. Call this when the daemon stops. */
void offsite_repositories_cancel(struct daemon *d);

#endif
