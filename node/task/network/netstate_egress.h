/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netstate_egress - the egress rules in this node's network state (netstate.h). Loop thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_NETSTATE_EGRESS_H
#define WHERRY_NODE_TASK_NETWORK_NETSTATE_EGRESS_H

struct agent;
struct daemon;
struct netstate;

/* Add the rules of the endpoints of @net, which were made from the list @agents. */
void netstate_add_egress(struct netstate *net, struct daemon *d, const struct agent *agents);

#endif
