/* SPDX-License-Identifier: Apache-2.0 */
/*
 * core - the parts of a member that need nothing of its machine: no container, network or socket.
 *
 * How changes and reads get to the leader, who is alive, who belongs to the cluster, the leader's
 * loop, reports. They talk to the consensus, the store and the bus only, so the simulation
 * (tests/sim/cluster) runs just these, put together by just this. What needs the machine is wired
 * in subsystems.c.
 *
 *     core_start → core_on_* … → controllers_close → controllers_free → core_free
 *
 * Everything runs on the loop of the daemon. d->store, d->consensus and d->bus are there.
 */
#ifndef WHERRY_NODE_CORE_H
#define WHERRY_NODE_CORE_H

#include <stdbool.h>
#include <stdint.h>

struct daemon;

/* A daemon with nothing in it yet; free() it. */
struct daemon *core_new(void);

/* Make all parts. */
void core_start(struct daemon *d);

/* These tables changed (a set of TABLE_BIT()). */
void core_on_watch(struct daemon *d, uint64_t tables);

/* Consensus says who leads, 0: nobody; @ready: we do. */
void core_on_leader(struct daemon *d, int64_t leader_id, bool ready);

/* The connection to member @id came up, or closed. */
void core_on_peer(struct daemon *d, int64_t id, bool up);

/* Free the parts that are no controllers, if they were started. */
void core_free(struct daemon *d);

#endif
