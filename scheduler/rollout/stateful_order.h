/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stateful_order - the rules for the replicas of a stateful service (store/spec/stateful.h).
 *
 * They start from the lowest slot up, and stop and are replaced from the highest down. Such
 * replicas often form a quorum, so a healthy replica is not stopped while too many others are
 * unhealthy. No replica is started again while a node that is down may still be running it.
 *
 * These rules never delay a service that is not stateful.
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. A task
 * "serves" while it is healthy. The "plan" is the scheduler's output, which also tells users what
 * each replica waits for. The ordered_holds_*() functions return true if the start or stop has to
 * wait.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_STATEFUL_ORDER_H
#define WHERRY_SCHEDULER_ROLLOUT_STATEFUL_ORDER_H

#include "scheduler/slots.h"

/* True when the empty @slot has to wait for a lower slot. The wait is recorded in the plan. Start
 * with *@cursor at 0, and keep it while you go up through the slots. */
bool stateful_order_holds_start(struct slots *slots, const struct slot *slot, size_t *cursor);

/* True when @task, whose slot is no longer wanted, has to wait for the task of a higher slot to
 * stop. */
bool stateful_order_holds_surplus(const struct slots *slots, const struct task *task);

/* True when the task of @slot serves and must keep running, because other replicas do not serve.
 * The wait is recorded in the plan. */
bool stateful_order_holds_stop(struct slots *slots, const struct slot *slot);

/* True when @task may be replaced without waiting for the new tasks of other slots to become
 * healthy. That is so if @task has not come up itself, because the new tasks may be waiting for it.
 */
bool stateful_order_skips_queue(const struct slots *slots, const struct task *task);

/* True when @task, which should stop, may still run on @node, which is down, so that its slot must
 * stay empty. By draining the node, an operator confirms that the task no longer runs. */
bool stateful_order_may_still_run(const struct slots *slots, const struct task *task,
                                  const struct node *node);

/* Record in the plan that the slot of @task waits for @node. Call this if
 * stateful_order_may_still_run() returned true. */
void stateful_order_note_node(struct slots *slots, const struct task *task,
                              const struct node *node);

#endif
