/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join_nearby - sends a join request to a node that multicast DNS finds on this machine's link.
 *
 * Answers that name the token's CA are tried in turn. The request, which has the token, is sent
 * only after TLS has shown that the CA certified the node, so a false answer costs only time.
 * Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_JOIN_NEARBY_H
#define WHERRY_NODE_CLUSTER_JOIN_JOIN_NEARBY_H

#include "cluster/bus/bus.h"

struct daemon;

/* Like bus_join(), without an address. @cb may come from inside the call. */
void join_nearby(struct daemon *d, const unsigned char ca_hash[32], const void *data, size_t len,
                 bus_join_cb cb, void *arg);

#endif
