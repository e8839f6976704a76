/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subnet_routes - keep a new network away from the addresses that the nodes need.
 *
 * Every node routes a network's whole subnet to containers. So a subnet is refused if it would cut
 * a node off from something vital (base/net/address_use.h). With the deployer role, it must not
 * overlap any route. All that changes at any time, so the nodes are asked. Nodes that are down or
 * too old to answer are skipped. Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_SUBNET_ROUTES_H
#define WHERRY_NODE_API_DEPLOY_SUBNET_ROUTES_H

#include <stddef.h>

struct api_call;
struct deploy_network;
struct err;

/* Receives the result of the check in @err, which is borrowed. The code is 0 if the subnets are
 * free, or ERR_INVALID if a node needs one. A deployer may also get ERR_DENIED for a route, or
 * ERR_UNAVAILABLE if a node did not answer. */
typedef void (*route_check_cb)(void *arg, const struct err *err);

/* Check the subnets of the @n @networks of @stack. @networks is borrowed until this function
 * returns. If the call @takes_block from the address pool, the caller's address is protected first
 * (pool_watch.h). @cb is called once, perhaps before this function returns. */
void subnet_routes_check(struct api_call *c, const char *stack,
                         const struct deploy_network *networks, size_t n, bool takes_block,
                         route_check_cb cb, void *arg);

#endif
