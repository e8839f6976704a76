/* SPDX-License-Identifier: Apache-2.0 */
/*
 * replace_task - replace the task in a slot (one replica's position in a service). Every
 * replacement goes through here, whatever its cause.
 *
 * The new task gets the service's current revision. While the rollout may not go on
 * (rollout_is_held_back()), it gets the last revision that worked. A task "serves" once it is
 * healthy and can take requests (see replace_is_ready()). A "held" task is created and prepared,
 * but not started. The steps come in one of three orders:
 *
 *     start-first   create the new task ─► it serves ─► end the old task
 *     stop-first    create it held ─► it is ready ─► end the old task ─► that exits ─► start it
 *     no room       end the old task ─► that exits ─► create the new task
 *
 * An update starts first if its policy says so. A move starts first unless the task writes to
 * storage or the policy says stop-first. Neither does if two tasks cannot run at once. If the
 * Compose file sets no order (prefers_start_first), an update is treated like a move, unless the
 * service uses a device or a port of the node.
 *
 * A live move is stop-first too, but the old task is frozen instead of ended, and the two nodes
 * take the remaining steps (store/task/live_move.h).
 *
 * Scaling down removes the highest slots, but their tasks keep running until a task of a remaining
 * slot serves.
 *
 * Work that runs once (store/task/run_once.h) may finish before its task is replaced. This also
 * applies to the tasks of jobs, although jobs.h places those. A task is also not replaced while a
 * migration (a job that other services wait for) depends on it and is running.
 *
 * Other modules only decide when to replace a task: update.h paces rollouts and drains, and
 * rebalance.h, misplaced.h and elsewhere.h ask for moves through task.move_to.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_REPLACE_TASK_H
#define WHERRY_SCHEDULER_ROLLOUT_REPLACE_TASK_H

#include "scheduler/slots.h"

enum replace_cause {
    REPLACE_EMPTY,   /* the slot is new, or its task has ended */
    REPLACE_LOST,    /* the task's node is down */
    REPLACE_MOVE,    /* a drain, a changed label, rebalancing, or a user's request */
    REPLACE_UPDATE,  /* an update or a rollback */
    REPLACE_SURPLUS, /* the slot goes away, as in scaling down */
};

/* Take the first step to give @slot its next task, or to end the task of a surplus slot. Returns
 * false if the slot has to wait. */
bool replace_task(struct slots *slots, struct slot *slot, enum replace_cause cause);

/* Call replace_task() for every slot that is MISSING or LOST. */
void replace_missing(struct slots *slots);

/* End each old task whose held replacement is ready to start. */
void replace_hand_over(struct slots *slots);

/* Return the revision that the next task of @slot gets. */
int64_t replace_revision(const struct slots *slots, const struct slot *slot);

/* Return true if @successor serves, so that @old can stop. If @successor only has to run a little
 * longer, the planner is woken when that time has passed. */
bool replace_is_ready(struct slots *slots, const struct task *successor, const struct task *old);

/* Return true if @task of @service runs once, and has to finish before it is replaced for @cause.
 */
bool replace_must_finish(const struct planner *planner, const struct service *service,
                         const struct task *task, enum replace_cause cause);

/* Return the result of replace_must_finish(). If it is true, also record in the plan that the
 * task's slot is waiting. */
bool replace_is_put_off(struct planner *planner, const struct service *service,
                        const struct task *task, enum replace_cause cause);

/* Return the running migration that may be using the task of @slot, or NULL. The task is not
 * replaced until the migration has ended. */
const struct service *replace_awaited_migration(struct slots *slots, const struct slot *slot);

/* Return true if @task of @service is sure to move without an outage. Only then may the scheduler
 * move it of its own accord. */
bool replace_is_unnoticed(const struct planner *planner, const struct service_tasks *service,
                          const struct task *task);

#endif
