/* SPDX-License-Identifier: Apache-2.0 */
/*
 * supervise - how a rollout stands, and what follows from it.
 *
 * The state is in the service's row (store/model.h, enum rollout_state); it is judged anew from the
 * tasks each time. A task of the new revision has failed when it gave up, ended and waits for its
 * next run, or is unhealthy; or when it could not be made ready for HELD_PATIENCE_MS. More failed
 * slots than the policy allows, or no progress until the deadline, and the policy's failure action
 * follows: the rollout pauses, or the stable revision comes back. Failed tasks that the policy
 * puts up with hold nothing up. It is done when nothing is left to replace and all others have
 * served for the policy's monitor time.
 *
 * A rollout that has paused only for tasks that could not be prepared, as without their image, goes
 * on by itself once they are.
 *
 * A patient rollout fails only by its deadline. Failing tasks hold it back until they recover.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_SUPERVISE_H
#define WHERRY_SCHEDULER_ROLLOUT_SUPERVISE_H

#include "scheduler/slots.h"
#include "store/spec/lifecycle.h"

enum {
    ROLLOUT_MONITOR_MS = 5000,
    HELD_PATIENCE_MS = 30 * 1000,
};

/* What the tasks of a service say. */
struct rollout_tally {
    bool patient;        /* set by the caller, from the service's lifecycle */
    int64_t slots;       /* that are wanted */
    int64_t moving;      /* slots between two tasks */
    int64_t unsettled;   /* tasks of the new revision that do not serve */
    int64_t failed;      /* slots whose task of the new revision failed */
    int64_t crashed;     /* those of them whose task had been prepared */
    int64_t unprepared;  /* tasks of the new revision that lack something for their first start */
    int64_t recovering;  /* tasks of it that have failed lately, but do not show that right now */
    int64_t newest_ms;   /* when the last of the new revision changed its state */
    int64_t progress_ms; /* the same, but for a patient rollout without changes of failing tasks */
    bool started;        /* there are tasks of the new revision */
    bool outdated;       /* slots with a task of an older one */
    bool migrating;      /* one of those has to finish first */
    bool kept_stopped;   /* a task of the new revision is, as for a backup */
    const struct task *culprit; /* one of the failed */
    int64_t patience_ms; /* when a held task that is not ready has failed; 0: there is none */
};

/* Enter a task of the revision that is wanted. */
void supervise_count(struct rollout_tally *tally, const struct task *task, int64_t now_ms);

/* The policy that the service's rollout follows: of its way on or back. */
const struct update_policy *rollout_policy(const struct service *service);

/* True while the rollout of @service takes no steps: it is paused. */
bool rollout_is_paused(const struct service *service);

/* True while the revision of the service of @slots must get no more tasks: its rollout is paused,
 * has just failed, or waits for a dependency. The slots must be listed, but need not be sorted. */
bool rollout_is_held_back(const struct slots *slots);

/* Return true if @task has failed, and the rollout has yet to pause or roll back for it. Were the
 * task removed first, the rollout would start its revision again. */
bool rollout_must_judge(const struct slots *slots, const struct task *task);

/* Write the step to the rollout's next state, if it is due, and when to look again. Returns false
 * when the rollout may not go on for now. */
bool supervise(struct slots *slots, const struct rollout_tally *tally);

#endif
