/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_repository - a target's repository, ready for a worker thread to run restic on it.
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
    struct offsite_target target; /* a copy of its row; zeroed for one that is not a target */
    char *cluster;                /* this cluster's UUID; "" while the node is in none */
    atomic_bool cancel;           /* set it to end the calls of restic with ERR_CANCELED */
    _Atomic int64_t done_bytes;   /* of the current call, as in restic_progress_cb */
    _Atomic int64_t total_bytes;
    /* Private. */
    struct daemon *daemon;
    struct offsite_access access;
    char *holder;
    struct offsite_repository *prev, *next;
};

/* Prepare the repository of @target, with its bandwidth limit. This does no I/O. @run_index is the
 * index of the claimed run that will use it, or 0 (restic_lock_holder.h). Fails on a witness, while
 * the daemon stops, and as offsite_target_open() does. */
int offsite_repository_open(struct daemon *d, const struct offsite_target *target,
                            int64_t run_index, struct offsite_repository **ret, struct err *err);

/* The same for a repository that is not a target yet, also on a node that is in no cluster. @access
 * is copied. */
int offsite_repository_new(struct daemon *d, const struct offsite_access *access,
                           struct offsite_repository **ret, struct err *err);

/* Wipe and free @repository, once no worker uses it. NULL is fine. */
void offsite_repository_free(struct offsite_repository *repository);

/* As jobs_run(), on threads that are created at the first call. A slow job never delays another for
 * more than a moment, so callers limit their number. Not allowed once d->stopping is set. */
void offsite_jobs_run(struct daemon *d, job_work_cb work, job_done_cb done, void *arg);

/* The daemon stops: cancel all repositories. */
void offsite_repositories_cancel(struct daemon *d);

#endif
