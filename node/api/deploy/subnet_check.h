/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subnet_check - refuse a subnet that would take over addresses of the nodes' own network.
 *
 * Every node routes a network's whole subnet to containers. The check runs before a change is
 * proposed, not when it is applied: it reads this node's interfaces, and existing Raft logs must
 * replay with the same result. Nodes also protect themselves (node/task/network/netstate.c). Loop
 * thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_SUBNET_CHECK_H
#define WHERRY_NODE_API_DEPLOY_SUBNET_CHECK_H

struct daemon;
struct deploy_request;
struct err;

/* Fail with ERR_INVALID if @subnet contains the address of a node or overlaps a node's LAN.
 * @network is the network's full name. If the network already exists with this subnet, an overlap
 * with a LAN is allowed. An empty or malformed subnet passes this check; the store validates it
 * later. */
int subnet_check(struct daemon *d, const char *network, const char *subnet, struct err *err);

/* Run subnet_check() on each network that @request declares, except macvlan networks. */
int subnet_check_deploy(struct daemon *d, const struct deploy_request *request, struct err *err);

#endif
