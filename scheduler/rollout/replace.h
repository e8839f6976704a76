/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replace - replace the task in a slot (one replica's position in a service). Every replacement
 * goes through here, whatever its cause.
 *
 * Revision: the service's own. While its rollout is held back, it is the last one that worked.
 *
 * Order:
 *
 *     start-first   create beside ─► the new task serves ─► end the old one
 *     stop-first    create beside, held ─► ready ─► end the old one ─► over ─► release
 *     no room       end the old one ─► over ─► create
 *
 * An update starts first if its policy says so. A move starts first unless the task writes to
 * storage or the policy says stop-first. Neither does if two tasks cannot run at once. With
 * prefers_start_first, an update is treated like a move, unless it has a device or a node's port.
 *
 * Scaling down removes the highest slots, but their tasks serve until one that remains does.
 *
 * Work that runs once (store/task/run_once.h) finishes first. That holds for the tasks of jobs too,
 * which jobs.h places because they belong to runs. A task also stays while a migration that depends
 * on it runs.
 *
 * Other modules only say when: update.h paces rollouts and drains, and rebalance.h, misplaced.h and
 * elsewhere.h ask for moves through task.move_to.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_REPLACE_H
#define WHERRY_SCHEDULER_ROLLOUT_REPLACE_H

#include "scheduler/slots.h"

enum replace_cause {
    REPLACE_EMPTY,   /* the slot is new, or its task is over */
    REPLACE_LOST,    /* the task's node is down */
    REPLACE_MOVE,    /* a drain, a changed label, rebalancing, or a user's request */
    REPLACE_UPDATE,  /* an update or a rollback */
    REPLACE_SURPLUS, /* the slot goes away, as in scaling down */
};

/* Take the first step to give @slot its next task, or to empty a surplus one. Returns false if the
 * slot has to wait. */
bool replace_task(struct slots *slots, struct slot *slot, enum replace_cause cause);

/* Call replace_task() for every slot that is MISSING or LOST. */
void replace_missing(struct slots *slots);

/* End each task whose held successor is ready. */
void replace_hand_over(struct slots *slots);

/* Return the revision that the next task of @slot gets. */
int64_t replace_revision(const struct slots *slots, const struct slot *slot);

/* Return true if @successor serves, so that @old can stop. If only time is missing, the planner is
 * woken when that has passed. */
bool replace_is_ready(struct slots *slots, const struct task *successor, const struct task *old);

/* Return true if @task of @service runs once, and has to finish before it is replaced for @cause.
 */
bool replace_must_finish(const struct planner *planner, const struct service *service,
                         const struct task *task, enum replace_cause cause);

/* As replace_must_finish(), and note that the task's slot waits if so. */
bool replace_is_put_off(struct planner *planner, const struct service *service,
                        const struct task *task, enum replace_cause cause);

/* Return the running migration that may be using the task of @slot, which is not replaced until
 * that has ended; or NULL. */
const struct service *replace_awaited_migration(struct slots *slots, const struct slot *slot);

/* Return true if @task of @service is sure to move without an outage. Only then may it be moved
 * without being asked. */
bool replace_is_unnoticed(const struct planner *planner, const struct service_tasks *service,
                          const struct task *task);

#endif
