/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subnet_routes - refuse a deployer's new subnet if a node already has a route or a name server in
 * it.
 *
 * Every node routes a network's whole subnet to containers, so such a subnet would take over the
 * node's traffic to a VPN or a second LAN. Routes change at any time, so the nodes are asked. Nodes
 * that are down or too old to answer are skipped. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_SUBNET_ROUTES_H
#define WHERRY_NODE_API_DEPLOY_SUBNET_ROUTES_H

#include <stddef.h>

struct api_call;
struct deploy_network;
struct err;

/* @err is borrowed. Its code is 0, ERR_DENIED, or ERR_UNAVAILABLE if a node did not answer. */
typedef void (*route_check_cb)(void *arg, const struct err *err);

/* Check the @networks of @stack, borrowed until this returns, for the caller of @c. Only deployers
 * are checked. @cb is called once, perhaps before this returns. */
void subnet_routes_check(struct api_call *c, const char *stack,
                         const struct deploy_network *networks, size_t n, route_check_cb cb,
                         void *arg);

#endif
