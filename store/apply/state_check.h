/* SPDX-License-Identifier: Apache-2.0 */
/*
 * state_check - the invariants between the rows of the state, which tests check after each change.
 *
 *   1. A service's stack exists, and has the name that the service says.
 *   2. A service's stable revision, if it has one, is kept.
 *   3. A service holds its ports, or shares them in host mode. A removed one holds none.
 *   4. The services that serve a host name are in one stack.
 *   5. A service's addresses are leased to it, so nothing else was given them.
 *   6. A kept revision belongs to a service, and is older than that service's own.
 *   7. A run of a job belongs to a service, which has counted it.
 *   8. A task's service exists, and has the names that the task says.
 *   9. A task's revision is its service's, or is kept.
 *  10. A task's node is no witness. It exists, unless the task is complete, is single or has run.
 *  11. A slot has at most two tasks that are not to end, one and its replacement, in each run.
 *  12. A task's addresses are leased to it, except for static ones.
 *  13. The two tasks of a live move name each other, and have the same slot and phase.
 *  14. A network's block of the address pool is leased to it.
 *  15. No two nodes have the same key.
 *  16. The home of a volume with one copy, if it has one, is a node.
 *  17. Only a replicated volume has copies. A second copy has a node, or else counts as behind.
 *  18. A volume is handed over only while it is active and its second copy is current.
 *  19. No two replicated volumes have the same DRBD device.
 *  20. The node of an unfinished operation on data exists, unless that is part of a live move.
 *  21. Volumes that move together have the same destination and phase.
 *  22. A backup job's target exists.
 *  23. A report of disk usage is that of a node.
 *  24. A git source has the row of its own stack.
 *  25. The record of a deploy has its stack.
 *
 * The database itself keeps names and IDs unique. Some references may dangle: volumes, networks and
 * secrets outlive their stack, a rollback may name ones that were removed since, and a copy stays
 * on a removed node until the leader drops it.
 *
 * The checks are off unless a test turns them on. A daemon does so for WHERRY_CHECK_STATE=1. They
 * only read, and run on the thread that applies.
 */
#ifndef WHERRY_STORE_APPLY_STATE_CHECK_H
#define WHERRY_STORE_APPLY_STATE_CHECK_H

struct buf;
struct state_check;
struct store;

/* Check all rows of @store. Returns 0, or the number of a broken invariant, and then appends the
 * rows that break it to @out. */
int state_check(struct store *store, struct buf *out);

/* Turn the following functions on or off for this process, while nothing is being applied. */
void state_check_enable(bool on);

/* Abort if state_check() fails. @cause says what has made this state. */
void state_check_assert(struct store *store, const char *cause);

/* Begin to note the rows that are written to @store. Returns NULL if the checks are off. */
struct state_check *state_check_begin(struct store *store);

/* Like state_check_assert(), for the rows that were written since, and those that may refer to a
 * deleted one. A NULL @cause checks nothing, for a change that is being undone. This frees @c. */
void state_check_end(struct state_check *c, const char *cause);

#endif
