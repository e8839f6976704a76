/* SPDX-License-Identifier: Apache-2.0 */
/*
 * bus_link - the round-trip time to another node, and the extra time ("slack") to allow for it.
 *
 * Timeouts are chosen for a LAN. Whoever waits for a node adds that node's slack:
 *
 *     deadline_ms = now_ms + TIMEOUT_MS + bus_link(bus, id).slack_ms;
 *
 * The numbers come from the TCP connection that carries control messages to the node, and change
 * only when something arrives on it. So they cost no timer, and the silence of a dead node does not
 * lengthen the wait for it. The numbers are kept after the connection closes. link_meter.h says how
 * they are measured. Loop thread.
 */
#ifndef WHERRY_CLUSTER_BUS_BUS_LINK_H
#define WHERRY_CLUSTER_BUS_BUS_LINK_H

#include <stdint.h>

struct bus;

struct link {
    int64_t rtt_ms;   /* the round trip without queues and losses, rounded down */
    int64_t slack_ms; /* what a round trip with three retransmissions takes; 0 on a LAN */
};

/* Return the measurements of the link to node @id. All fields are 0 for the local node, for a node
 * that was never connected since the daemon started, and if @bus is NULL. */
struct link bus_link(const struct bus *bus, int64_t id);

#endif
