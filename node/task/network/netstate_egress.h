/* SPDX-License-Identifier: Apache-2.0 */
/*
 * netstate_egress - adds the limits on containers' outgoing connections (egress rules) to the
 * network configuration that this node is to apply (netstate.h). Loop thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_NETSTATE_EGRESS_H
#define WHERRY_NODE_TASK_NETWORK_NETSTATE_EGRESS_H

struct agent_view;
struct daemon;
struct netstate;

/* Fill net->egress with the rules for the containers in net->endpoints, and take restricted
 * containers out of their macvlan networks. @agents is the linked list of tasks from which the
 * endpoints were made, in the same order. @net owns what is added. */
void netstate_egress_add(struct netstate *net, struct daemon *d, const struct agent_view *agents);

#endif
