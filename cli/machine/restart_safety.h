/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restart_safety - the steps before and after a node's restart that keep its services available.
 * Main thread.
 *
 * An upgrade calls them in this order:
 *
 *     restart_safety_note()          record the services' health; once, before the first node
 *     restart_safety_ask_key()       fetch the key that unlocks the node after its restart
 *     restart_safety_vacate()        move tasks away; before a reboot, use restart_safety_drain()
 *     restart_safety_await_copies()  wait for replicated volumes; then the caller restarts the node
 *     restart_safety_await()         wait until the node and the services are healthy again
 */
#ifndef WHERRY_CLI_MACHINE_RESTART_SAFETY_H
#define WHERRY_CLI_MACHINE_RESTART_SAFETY_H

#include "cli/machine/cluster_access.h"

/* Wait until the cluster lists @m as a node that is up and has the version that its daemon reports.
 */
int restart_safety_await_member(struct machine *m, struct err *err);

/* If the cluster's nodes need an unlock key after a restart, fetch the key from @m.
 * restart_safety_await() then unlocks the node with the key. */
int restart_safety_ask_key(struct machine *m, struct err *err);

/* List the services with their current health. The other steps take this list as @before. */
int restart_safety_note(struct cli *cli, struct service_list_reply *ret, struct err *err);

/* Move the task (container) of each single-replica service with 'rebalance: true' off @m, starting
 * its replacement first. A task that has a volume, or that no other node can run, stays and keeps
 * running while the daemon restarts. */
int restart_safety_vacate(struct machine *m, const struct service_list_reply *before,
                          struct err *err);

/* Move the tasks off @m before a reboot. A task stays if it has data on @m or no other node can run
 * it. */
int restart_safety_drain(struct machine *m, const struct service_list_reply *before,
                         struct err *err);

/* Set *@ret_has to true if the cluster might start a task of @m on another node, without the task's
 * data, while @m is away. @reboot is true for a reboot and false for a restart of the daemon.
 * @level is the cluster's feature level, the version of the features that all its nodes support. */
int restart_safety_has_unbound_data(struct machine *m, int64_t level, bool reboot, bool *ret_has,
                                    struct err *err);

/* Wait until no replicated volume with a copy on @m is synchronizing its copies or switching its
 * primary. Times out only if such a volume makes no progress for the length of the timeout. */
int restart_safety_await_copies(struct machine *m, struct err *err);

/* Wait until @m is up and the services that were healthy in @before are healthy again. Both
 * conditions must hold for @steady_ms, and the daemon must not restart meanwhile. The error says
 * which condition is not met. */
int restart_safety_await(struct machine *m, const struct service_list_reply *before,
                         int64_t steady_ms, struct err *err);

#endif
