/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_conntrack - the conntrack entry of a connection that takes the fast path.
 *
 * Packets on the fast path (fastpath.h) bypass conntrack. The entry stays, to reserve the ports and
 * to handle the connection's end. Because the entry no longer sees every packet, it is adjusted in
 * the same way as for the kernel's own flowtables. @nl is a netfilter socket.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_CONNTRACK_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_CONNTRACK_H

#include "runtime/net/fastpath/flow.h"

#include <stdint.h>

struct netlink;

/* Return how many seconds conntrack keeps an idle TCP connection in the calling thread's network
 * namespace, or 0 if that is not known. */
uint32_t flow_conntrack_idle_s(void);

/* Find the entry that has @key in either direction, and read its original and reply tuple. Returns
 * false unless the connection is established, is not stalled by a closed window or retransmissions,
 * and has no conntrack mark or helper. @idle_s is the result of flow_conntrack_idle_s(). */
bool flow_conntrack_find(struct netlink *nl, const struct flow_key *key, uint32_t idle_s,
                         struct flow_key ret_keys[2]);

/* Make the entry of the connection @key accept sequence numbers beyond the last that it has seen.
 * Call this before the connection takes the fast path. Returns false if the entry is gone. */
bool flow_conntrack_loosen(struct netlink *nl, const struct flow_key *key);

/* Make the entry of the connection @key stop waiting for an acknowledgement and, unless @idle_s is
 * 0, expire in @idle_s seconds. Call this once the connection is on the fast path. Returns false if
 * the entry is gone. */
bool flow_conntrack_settle(struct netlink *nl, const struct flow_key *key, uint32_t idle_s);

#endif
