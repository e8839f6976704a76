/* SPDX-License-Identifier: Apache-2.0 */
/*
 * companion - services whose tasks are in the network of another service's (spec.network_of,
 * "network_mode: service:" of Compose), or only in its PID or IPC namespace (spec.partner).
 *
 * The task in slot n of a companion is beside the task in slot n of the other one, its host: on its
 * node, from when that one runs until it is to end. It never leaves its node by itself; where its
 * volumes are, its host goes. A sidecar runs only beside the hosts whose revision has it
 * (store/spec/sidecars.h).
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_COMPANION_H
#define WHERRY_SCHEDULER_PLACEMENT_COMPANION_H

#include "scheduler/planner.h"
#include "store/spec/companion.h"

#include <stddef.h>

/* True when @service is one. */
bool service_is_companion(const struct service *service);

/* The task that one in @slot of @service, a companion, is to be beside: it has started unless the
 * companion starts first, the plan does not end it, and of two it is the newer. NULL: there is none
 * yet. Borrowed from the view. */
const struct task *companion_host(const struct planner *planner, const struct service *service,
                                  int64_t slot);

/* Return the revision that a new task in @slot of @service must have to match its host, or 0 if the
 * host does not decide that. */
int64_t companion_revision(const struct planner *planner, const struct service *service,
                           int64_t slot);

/* Return the partner of the removed sidecar @service while old tasks of that partner have the
 * sidecar, or may be started again. Otherwise return NULL. */
const struct service *companion_left_partner(const struct lookup *lookup,
                                             const struct service *service);

/* Return true if a host in @slot has the removed sidecar @service, whether it has started or not.
 */
bool companion_is_still_wanted(const struct lookup *lookup, const struct service *service,
                               int64_t slot);

/* Return true if @task is a sidecar that has no place beside its host any more, while an older host
 * in its slot goes on. */
bool companion_yields(const struct planner *planner, const struct service *service,
                      const struct task *task);

/* True when @task may stay beside the task it is with. One that is with none always may. */
bool companion_stays(const struct lookup *lookup, const struct task *task);

/* Return true if @task goes on beside a host that has exited for good. No drain moves that host, so
 * nothing would take @task off its node. */
bool companion_is_stranded(const struct lookup *lookup, const struct task *task);

/* True when @task is beside a host that a newer one is about to replace, and the newer one gets a
 * companion of its own meanwhile: it may need that to become healthy. Not so where the two
 * companions would write to the same data, unless their service starts first anyway, or where they
 * have networks, and so ports and addresses, of their own. */
bool companion_is_behind(const struct planner *planner, const struct service *service,
                         const struct task *task);

/* Return false if a second task in @slot of @host could not become ready, because it needs a
 * sidecar that cannot run twice. With @is_move, it has the same revision as the first. */
bool companions_can_overlap(const struct lookup *lookup, const struct service *host, int64_t slot,
                            bool is_move);

/* Return true if @task is a sidecar that stays until an update replaces its host. Replacing it
 * sooner would interrupt that one. */
bool companion_goes_with_host(const struct lookup *lookup, const struct service *service,
                              const struct task *task);

/* Return true if @task of @service, or a companion beside it, has written data outside its mounts,
 * which a move would leave behind. */
bool companions_have_written(const struct lookup *lookup, const struct service *service,
                             const struct task *task);

/* What @slot of @service waits for when it has no host: "app.vpn.1, whose network it shares, to
 * run". */
void companion_waits_for(const struct lookup *lookup, const struct service *service, int64_t slot,
                         char *out, size_t size);

#endif
