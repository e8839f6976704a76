/* SPDX-License-Identifier: Apache-2.0 */
/*
 * single - services of which no slot may run twice at once.
 *
 * A node runs a task of one only on a lease, which it gets from a leader that a majority has just
 * confirmed, and which counts from when it asked. A leader gives none to a node that is down or
 * gone, so that all are over a lease's time after the leader saw it so, whichever leader gave them.
 * Until then a slot whose former task was not seen to end stays empty.
 *
 * With leases of length L, this is the argument that two tasks of a slot never overlap:
 *
 *   1. At time T on its boot clock, node N asks whether there is a leader. When the answer arrives,
 *      a majority has confirmed some leader X after T. N may run the task until T + L on its own
 *      clock. The task's shim knows that deadline too, and has the kernel kill the task then,
 *      whatever the daemon does.
 *   2. The current leader Y does not answer a node that its state marks as down or removed. Let D
 *      be the time at which Y, as the leader, first saw N marked that way. Any lease that Y
 *      confirmed was requested before D.
 *   3. Any lease that an earlier leader X confirmed was requested before Y was elected. The
 *      majority that confirmed X and the majority that elected Y share a node, and that node
 *      confirmed X first, because afterwards it rejects X's term. So this lease was requested
 *      before D too.
 *   4. Every lease of N therefore ends before D + L, or before D + 1.02 L if each clock may be off
 *      by 1 %. Y places the task again half a second after that. Until then, the old task's row
 *      stays in the state, even if its node is removed.
 *
 * Leases are never written to the log. A node that wakes from a pause still has its old T, so its
 * lease has expired.
 */
#ifndef WHERRY_SCHEDULER_FAILOVER_SINGLE_H
#define WHERRY_SCHEDULER_FAILOVER_SINGLE_H

#include "scheduler/planner.h"

/* When leases of @lease_ms are over that a node got until @since_ms: clocks run up to 1 % apart. */
int64_t single_over_ms(int64_t since_ms, int64_t lease_ms);

/* True while @task of @service (NULL: gone), which was not seen to end, may run on a node that is
 * down or gone. Then the plan is made anew when that is over. */
bool single_holds(struct planner *planner, const struct service *service, const struct task *task);

/* Note that the slot of @task, for which single_holds(), waits for that. */
void single_note(struct planner *planner, const struct service *service, const struct task *task);

#endif
