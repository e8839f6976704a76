/* SPDX-License-Identifier: Apache-2.0 */
/*
 * trap - the nftables table that shows where probes go, and keeps the replies from leaving the
 * node.
 *
 * Just before a packet leaves, the table copies it to CLAIM_LOG_GROUP if it is a probe that
 * pretends to come from elsewhere (syn.h), or the reply to one. The reply is then dropped, because
 * nobody out there has asked for it. It is a table of its own, so that the network does not depend
 * on it.
 */
#ifndef WHERRY_RUNTIME_NET_PROBE_TRAP_H
#define WHERRY_RUNTIME_NET_PROBE_TRAP_H

#include <stdint.h>

struct err;
struct netlink;
struct nftnl_rule;
struct ruleset_memory;

/* Put the table in place, as ruleset_sync() does. If @traced_port is not 0, the table also turns on
 * tracing (trace.h) for packets from and to that port. */
int trap_sync(struct netlink *nl, struct ruleset_memory *memory, uint16_t traced_port,
              struct err *err);

/* Make @rule go on only for the packets that probes of any origin send. */
void trap_match_probe(struct nftnl_rule *rule);

#endif
