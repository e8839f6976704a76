/* SPDX-License-Identifier: Apache-2.0 */
/*
 * join_nearby - sends a join request to a node that multicast DNS finds on this machine's link.
 *
 * The nodes that announce the CA of the join token are tried in turn. The request, which has the
 * token, is sent only after TLS has shown that the CA certified the node, so a false answer costs
 * only time. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_JOIN_JOIN_NEARBY_H
#define WHERRY_NODE_CLUSTER_JOIN_JOIN_NEARBY_H

#include "cluster/bus/bus.h"

struct daemon;

/* Send the join request in the @len bytes at @data (copied) to a node whose CA has the hash
 * @ca_hash. As with bus_join(), @cb gets @arg and the answer or an error. It may be called before
 * this function returns. */
void join_nearby(struct daemon *d, const unsigned char ca_hash[32], const void *data, size_t len,
                 bus_join_cb cb, void *arg);

#endif
