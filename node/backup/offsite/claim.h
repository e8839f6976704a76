/* SPDX-License-Identifier: Apache-2.0 */
/*
 * claim - runs a group of backup jobs that this node has claimed together
 * (store/offsite/offsite.h), from their BEGIN until every END has been applied.
 *
 *     BEGINNING ──► RUNNING ──all jobs ended──► CLEANING ──► REPORTING ──► done
 *         └──refused────────────────────────────────────────────────────────┘
 *
 * While a claim is RUNNING, the claim_ops of its kind do the work. CLEANING removes the temporary
 * files, and REPORTING waits until every END has been applied. Everything runs on the loop thread,
 * except that a claim_work_cb runs on a worker. While the worker runs, the loop changes only the
 * atomic and the private fields.
 *
 * No node assigns backup jobs. A node "claims" a job that is due by proposing BEGIN, which Raft
 * grants to one node at a time, and reports the result with END. The "kind" of a claim is its sort
 * of work: a backup, a prune or a drill (a test restore).
 *
 * Call claim_begin() or claim_adopt(), then claim_poll() until it returns -1, and then
 * claim_free().
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_CLAIM_H
#define WHERRY_NODE_BACKUP_OFFSITE_CLAIM_H

#include "base/err.h"
#include "node/backup/offsite/due_jobs.h"
#include "node/backup/offsite/lock_holder.h"
#include "node/backup/offsite/offsite_repository.h"

struct claim;

/* Does blocking work for a claim. It is called again if it failed because of a repository lock that
 * was stale or has since disappeared. */
typedef int (*claim_work_cb)(struct claim *claim, struct err *err);

/* The functions that implement one kind of claim. */
struct claim_ops {
    /* Start the next piece of work (a claim_work_cb) with claim_run(), or end jobs with
     * claim_end(). This is called after each piece with its @result. While no work runs, it is also
     * called at each poll, with code 0. It must end all jobs once the claim is canceled. */
    void (*step)(struct claim *claim, const struct err *result);
    /* Optional. Cancel the claim if it must not continue. This is called at each poll, even while
     * work runs. */
    void (*watch)(struct claim *claim);
    /* Free claim->data. This is called only if claim->data is not NULL. */
    void (*release)(struct claim *claim);
};

extern const struct claim_ops save_volumes_ops, save_state_ops, prune_ops, drill_ops,
    database_drill_ops;

/* One job of a claim. */
struct claim_job {
    struct offsite_item item;
    struct offsite_job row;        /* the job's record in the cluster state when the claim began */
    struct change_offsite_end end; /* the END report, in which the claim_ops record the result */
    _Atomic(const char *) step;    /* a static text for users, such as "uploading" */
    bool ended;
    /* Private. */
    struct claim *claim;
    bool proposing, reported, has_saved;
};

enum claim_phase {
    CLAIM_BEGINNING,
    CLAIM_RUNNING,
    CLAIM_CLEANING,
    CLAIM_REPORTING,
};

struct claim {
    struct daemon *daemon;
    struct offsite_target target;
    /* The Raft index of BEGIN, which identifies the jobs' runs; 0: BEGIN was refused. */
    int64_t index;
    struct offsite_repository *repository;
    struct lock_holders holders; /* used to tell which of the repository's locks are stale */
    struct claim_job *jobs;
    size_t jobs_n;
    /* The job that the repository's progress counters refer to. */
    _Atomic(struct claim_job *) current;
    char *dir;             /* a directory for temporary files, created before the first work */
    int64_t reserve_bytes; /* disk space that must stay free for the Raft log */
    void *data;            /* owned by the claim_ops of its kind */
    claim_work_cb work;    /* the work that is running, or NULL */
    /* While the claim_ops wait for a service, for example to dump its data or to stop, they set
     * this to the clock_boot_ms() at which the wait began. After a long wait, other claims may use
     * the target first (offsite.h). Before uploading, the claim_ops set this to 0 and wait until
     * @is_aside is false. */
    _Atomic int64_t service_wait_ms;
    bool is_aside; /* the claim has given up its turn at the target */
    /* Private. */
    const struct claim_ops *ops;
    enum claim_phase phase;
    int64_t started_ms, clock_offset_ms, report_ms;
    struct err canceled, result;
    bool unlocked;
    void (*on_change)(void *arg);
    void *arg;
};

/* Claim the jobs of @due for @target; both are copied. @on_change is called whenever the claim
 * needs a claim_poll(), but never from within this function. */
struct claim *claim_begin(struct daemon *d, const struct offsite_target *target,
                          const struct due_jobs *due, void (*on_change)(void *arg), void *arg);

/* Return a claim that does no work, and only reports the run of @job as interrupted. This is for a
 * run that an earlier process of the daemon began. */
struct claim *claim_adopt(struct daemon *d, const struct offsite_target *target,
                          const struct offsite_job *job, void (*on_change)(void *arg), void *arg);

/* Advance the claim. Returns the milliseconds after which it wants the next poll, or -1 when it is
 * done. */
int64_t claim_poll(struct claim *claim);

/* Cancel @claim, so that its jobs soon fail with @why. If it is already canceled, the first reason
 * is kept. */
void claim_cancel(struct claim *claim, const struct err *why);

/* Free a claim that is done. */
void claim_free(struct claim *claim);

/* Return a query for due_jobs_find() that describes @d at this moment. The query borrows @target.
 */
struct due_query claim_query(const struct daemon *d, const struct offsite_target *target);

/* --- for the claim_ops ------------------------------------------------------------------------ */

/* Run @work on a worker thread. Call this only from step(), and not once the claim is canceled. */
void claim_run(struct claim *claim, claim_work_cb work);

/* Report the end of @job to the cluster. err->code is 0 if the job succeeded. */
void claim_end(struct claim_job *job, const struct err *err);

/* Return true if @claim is canceled, and then copy the reason to *@err. */
bool claim_is_canceled(const struct claim *claim, struct err *err);

/* Return the current time on the cluster's clock. Any thread. */
int64_t claim_now_ms(const struct claim *claim);

/* Upload @backup for @job, labeled with this cluster and node. On success, record the snapshot and
 * its size in the job's report. On failure, report any snapshot that was created as rejected, so
 * that restores ignore it. Call this from a claim_work_cb. */
int claim_save(struct claim_job *job, const struct restic_backup *backup, struct err *err);

/* Take back the snapshot that claim_save() has recorded for @job, if any, so that restores ignore
 * it and the next prune removes it. Until then it can be the parent of another one. */
void claim_reject(struct claim_job *job);

/* Return true if the next claim_save() for @job reads every file, because the parent snapshot may
 * be damaged. */
bool claim_reads_all(const struct claim_job *job);

#endif
