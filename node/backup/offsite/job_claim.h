/* SPDX-License-Identifier: Apache-2.0 */
/*
 * job_claim - runs a group of backup jobs that this node has claimed together
 * (store/offsite/offsite.h), from their BEGIN until every END has been applied.
 *
 *     BEGINNING ──► RUNNING ──all jobs ended──► CLEANING ──► REPORTING ──► done
 *         └──refused────────────────────────────────────────────────────────┘
 *
 * While it is RUNNING, the claim_ops of its kind do the work. Loop thread, but a claim_work_cb runs
 * on a worker. Meanwhile the loop changes only the atomic and the private fields.
 *
 * No node assigns backup jobs. A node "claims" a job that is due by proposing BEGIN, which Raft
 * grants to one node at a time, and reports the result with END. The "kind" of a claim is its sort
 * of work: a backup, a prune or a drill (a test restore).
 *
 * Call claim_begin() or claim_adopt(), then claim_poll() until it returns -1, and then
 * claim_free().
 */
#ifndef WHERRY_NODE_BACKUP_OFFSITE_JOB_CLAIM_H
#define WHERRY_NODE_BACKUP_OFFSITE_JOB_CLAIM_H

#include "base/err.h"
#include "node/backup/offsite/due_jobs.h"
#include "node/backup/offsite/offsite_repository.h"
#include "node/backup/offsite/restic_lock_holder.h"

struct claim;

/* Blocking work. It is called again if the repository had a stale lock, or one that vanished. */
typedef int (*claim_work_cb)(struct claim *claim, struct err *err);

struct claim_ops {
    /* Start a claim_run() or end jobs. It is called at first, after each work with its result, and
     * at each poll while there is no work, with code 0. It must end all jobs once the claim is
     * canceled. */
    void (*step)(struct claim *claim, const struct err *result);
    /* Optional. Called at each poll, also during work: cancel what must not go on. */
    void (*watch)(struct claim *claim);
    /* Free claim->data, which is set. */
    void (*release)(struct claim *claim);
};

extern const struct claim_ops save_volumes_ops, save_state_ops, prune_ops, drill_ops,
    database_drill_ops;

struct claim_job {
    struct offsite_item item;
    struct offsite_job row;        /* as the claim found it */
    struct change_offsite_end end; /* the kind fills in what it has done */
    _Atomic(const char *) step;    /* for people; static */
    bool ended;
    /* Private. */
    struct claim *claim;
    bool proposing, reported;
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
    int64_t index; /* of its runs; 0: it was refused */
    struct offsite_repository *repository;
    struct lock_holders holders;
    struct claim_job *jobs;
    size_t jobs_n;
    _Atomic(struct claim_job *) current; /* that the repository's progress is about */
    char *dir;                           /* for temporary files; the first work creates it */
    int64_t reserve_bytes;               /* that the Raft log needs */
    void *data;                          /* owned by the claim_ops of its kind */
    claim_work_cb work;                  /* that is under way, or NULL */
    /* The kind sets this to the boot time since which it has waited for a service, as for its dump
     * or its stop. The claim may then lose its turn at the target (offsite.h). Before it uploads,
     * the kind sets it to 0 and waits until @is_aside is false. */
    _Atomic int64_t service_wait_ms;
    bool is_aside;
    /* Private. */
    const struct claim_ops *ops;
    enum claim_phase phase;
    int64_t started_ms, clock_offset_ms, report_ms;
    struct err canceled, result;
    bool unlocked;
    void (*on_change)(void *arg);
    void *arg;
};

/* Claim the jobs of @due for @target; both are copied. @on_change asks for a claim_poll(), and is
 * never called from within this call. */
struct claim *claim_begin(struct daemon *d, const struct offsite_target *target,
                          const struct due_jobs *due, void (*on_change)(void *arg), void *arg);

/* A claim that only reports that the run of @job, which an earlier daemon began, has ended. */
struct claim *claim_adopt(struct daemon *d, const struct offsite_target *target,
                          const struct offsite_job *job, void (*on_change)(void *arg), void *arg);

/* Advance the claim. Returns the milliseconds after which it wants the next poll, or -1 when it is
 * done. */
int64_t claim_poll(struct claim *claim);

/* Make its jobs fail soon with @why, unless it is canceled already. */
void claim_cancel(struct claim *claim, const struct err *why);

/* Free a claim that is done. */
void claim_free(struct claim *claim);

/* What due_jobs.h needs to know about @d now. It borrows @target. */
struct due_query claim_query(const struct daemon *d, const struct offsite_target *target);

/* --- for the kinds ---------------------------------------------------------------------------- */

/* Run @work on a worker. Only from step(), and not once the claim is canceled. */
void claim_run(struct claim *claim, claim_work_cb work);

/* Report the end of @job, with code 0 for success. */
void claim_end(struct claim_job *job, const struct err *err);

/* True once it is canceled; *@err then says why. */
bool claim_is_canceled(const struct claim *claim, struct err *err);

/* The cluster's time. Any thread. */
int64_t claim_now_ms(const struct claim *claim);

/* Save @backup for @job, with the cluster and the node's tag added to it. A success is added to the
 * job's run, and after a failure its snapshot is rejected. From a claim_work_cb. */
int claim_save(struct claim_job *job, const struct restic_backup *backup, struct err *err);

#endif
