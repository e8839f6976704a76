/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hold_expiry - ends expired node holds. A node is "held" while it is restarted on
 * purpose, so that its data does not fail over. The leader ends the hold at node.hold_until_ms, so
 * that nothing depends on the client that asked for it. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_LEADER_HOLD_EXPIRY_H
#define WHERRY_NODE_CLUSTER_LEADER_HOLD_EXPIRY_H

struct daemon;

/* Start the background loop that ends expired holds while this node leads. Call it once; the daemon
 * stops and frees it. It has no timer while no node is held. */
void hold_expiry_start(struct daemon *d);

#endif
