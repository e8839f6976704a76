/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_hold_expiry - the leader ends the hold of a node (node.hold_until_ms) when its time is over,
 * so that nothing depends on the client that asked for it. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_LEADER_NODE_HOLD_EXPIRY_H
#define WHERRY_NODE_CLUSTER_LEADER_NODE_HOLD_EXPIRY_H

struct daemon;

/* Start the controller, which has no timer while no node is held. */
void hold_expiry_start(struct daemon *d);

#endif
