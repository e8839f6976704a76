/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restart_safety - the steps before and after a node's restart that keep its services available.
 * Main thread.
 *
 * An upgrade calls them in this order:
 *
 *     restart_safety_note()          once, before the first node
 *     restart_safety_ask_key()
 *     restart_safety_vacate()        or restart_safety_drain() before a reboot
 *     restart_safety_await_copies()  then the caller restarts the node
 *     restart_safety_await()
 */
#ifndef WHERRY_CLI_MACHINE_RESTART_SAFETY_H
#define WHERRY_CLI_MACHINE_RESTART_SAFETY_H

#include "cli/machine/cluster_access.h"

/* Wait until the cluster lists @m as a node that is up, with the version that it runs. */
int restart_safety_await_member(struct machine *m, struct err *err);

/* Before a restart in a locked cluster: get the key from @m. restart_safety_await() unlocks with
 * it. */
int restart_safety_ask_key(struct machine *m, struct err *err);

/* List the services as they are now. The other steps take this list as @before. */
int restart_safety_note(struct cli *cli, struct service_list_reply *ret, struct err *err);

/* Move the task of each single-replica service off @m, starting its replacement first. Tasks that
 * have a volume or nowhere to go stay, and keep running while the daemon restarts. */
int restart_safety_vacate(struct machine *m, const struct service_list_reply *before,
                          struct err *err);

/* Before a reboot: move every task off @m that has no data there and somewhere to go. */
int restart_safety_drain(struct machine *m, const struct service_list_reply *before,
                         struct err *err);

/* Find out whether a cluster at feature @level might start a task of @m elsewhere without its data,
 * while @m restarts or does a @reboot. */
int restart_safety_has_unbound_data(struct machine *m, int64_t level, bool reboot, bool *ret_has,
                                    struct err *err);

/* Before a restart: wait until no copy of a replicated volume on or from @m is catching up or
 * taking over. It fails only if that makes no progress within the timeout. */
int restart_safety_await_copies(struct machine *m, struct err *err);

/* After a restart: wait until @m is up and the services that were healthy @before are healthy, and
 * until both have lasted for @steady_ms with the same daemon. The error says which condition is not
 * met. */
int restart_safety_await(struct machine *m, const struct service_list_reply *before,
                         int64_t steady_ms, struct err *err);

#endif
