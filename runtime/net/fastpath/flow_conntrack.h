/* SPDX-License-Identifier: Apache-2.0 */
/*
 * flow_conntrack - the conntrack entry of a connection that takes the fast path.
 *
 * The entry stays: it reserves the ports, and handles the connection's end. But it misses packets,
 * so it is prepared as the kernel's own flowtables prepare theirs. @nl is a netfilter socket.
 */
#ifndef WHERRY_RUNTIME_NET_FASTPATH_FLOW_CONNTRACK_H
#define WHERRY_RUNTIME_NET_FASTPATH_FLOW_CONNTRACK_H

#include "runtime/net/fastpath/flow.h"

#include <stdbool.h>
#include <stdint.h>

struct netlink;

/* The seconds for which conntrack keeps an idle connection in the calling thread's namespace; 0 if
 * that is not known. */
uint32_t flow_conntrack_idle_s(void);

/* Find the entry that has @key in either direction, and read its original and reply tuple. False
 * unless it is established, flows freely, and has no mark and no helper. */
bool flow_conntrack_find(struct netlink *nl, const struct flow_key *key, uint32_t idle_s,
                         struct flow_key ret_keys[2]);

/*
 * Call this before the connection @key takes the fast path. It makes the entry accept sequence
 * numbers beyond those it has seen. Returns false if the entry is gone.
 */
bool flow_conntrack_loosen(struct netlink *nl, const struct flow_key *key);

/*
 * Call this once the connection is on the fast path. It makes the entry forget that it waits for an
 * acknowledgement and, unless @idle_s is 0, expire in @idle_s seconds. Returns false if the entry
 * is gone.
 */
bool flow_conntrack_settle(struct netlink *nl, const struct flow_key *key, uint32_t idle_s);

#endif
