/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_parts - the daemon's state for calling other nodes: forwarding, their addresses, and the
 * read barrier.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_DAEMON_PARTS_H
#define WHERRY_NODE_CLUSTER_PEERS_DAEMON_PARTS_H

#include <stdbool.h>

struct daemon;

struct reach_parts {
    struct forward *forward;
    struct addresses *addresses;
    struct read_barrier *read;
    /* Whether the state is recent enough to say which nodes are down. Set with the heartbeat. */
    bool (*is_synced)(const struct daemon *d);
};

#endif
