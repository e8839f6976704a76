/* SPDX-License-Identifier: Apache-2.0 */
/*
 * daemon_state_for_peers - the daemon's state for calling other nodes: forwarding, their addresses,
 * and the read barrier.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_DAEMON_STATE_FOR_PEERS_H
#define WHERRY_NODE_CLUSTER_PEERS_DAEMON_STATE_FOR_PEERS_H

struct daemon;

struct reach_parts {
    struct forward *forward;     /* calls other nodes and waits for their replies */
    struct addresses *addresses; /* tracks the addresses at which the other nodes can be reached */
    /* Lets a read wait until this node's state has caught up with the leader's. */
    struct read_barrier *read;
    /* Return true if this node's copy of the state is recent enough to say which nodes are down.
     * The heartbeat module sets this pointer. */
    bool (*is_synced)(const struct daemon *d);
};

#endif
