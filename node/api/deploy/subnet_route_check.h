/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subnet_route_check - refuse a new subnet from a user with the deployer role if a node already has
 * a route or a name server in that subnet.
 *
 * Every node routes a network's whole subnet to containers, so such a subnet would take over the
 * node's traffic to a VPN or a second LAN. Routes change at any time, so the nodes are asked. Nodes
 * that are down or too old to answer are skipped. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_SUBNET_ROUTE_CHECK_H
#define WHERRY_NODE_API_DEPLOY_SUBNET_ROUTE_CHECK_H

#include <stddef.h>

struct api_call;
struct deploy_network;
struct err;

/* Receives the result of the check in @err, which is borrowed. The code is 0 if the subnets are
 * free, ERR_DENIED if a node uses one of them, or ERR_UNAVAILABLE if a node did not answer. */
typedef void (*route_check_cb)(void *arg, const struct err *err);

/* Check the subnets of the @n @networks of @stack. @networks is borrowed until this function
 * returns. The check always passes unless the caller of @c has the deployer role. @cb is called
 * once, perhaps before this function returns. */
void subnet_routes_check(struct api_call *c, const char *stack,
                         const struct deploy_network *networks, size_t n, route_check_cb cb,
                         void *arg);

#endif
