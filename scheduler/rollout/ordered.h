/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ordered - the rules for the replicas of a stateful service (store/spec/stateful.h).
 *
 * They start from the lowest slot up, and stop and are replaced from the highest down. Such
 * replicas often form a quorum, so one that serves is not taken away while too many others do not.
 * And none is started again while a node that is down may still be running it.
 *
 * For other services nothing here holds anything up.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_ORDERED_H
#define WHERRY_SCHEDULER_ROLLOUT_ORDERED_H

#include "scheduler/slots.h"

/* True when @slot, which is empty, has to wait for one before it. Then that is noted. *@cursor is
 * 0 at first, and is kept while the caller goes up through the slots. */
bool ordered_holds_start(struct slots *slots, const struct slot *slot, size_t *cursor);

/* True when @task, whose slot is no longer wanted, has to wait for a later one to stop. */
bool ordered_holds_surplus(const struct slots *slots, const struct task *task);

/* True when the task of @slot serves and has to go on, since others do not. Then that is noted. */
bool ordered_holds_stop(struct slots *slots, const struct slot *slot);

/* True when @task may be replaced although new tasks have yet to become healthy: it has not come up
 * itself, and they may be waiting for it. */
bool ordered_skips_queue(const struct slots *slots, const struct task *task);

/* True when @task, which is to end, may still run on @node, which is down, and its slot has to stay
 * empty for that. Draining the node is the operator's word that it does not. */
bool ordered_may_still_run(const struct slots *slots, const struct task *task,
                           const struct node *node);

/* Note that the slot of @task waits because ordered_may_still_run(). */
void ordered_note_node(struct slots *slots, const struct task *task, const struct node *node);

#endif
