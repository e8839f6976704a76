/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sandbox_egress - enforces an egress rule, which is a list of allowed destinations, on the
 * outgoing connections of a build.
 *
 * The rule is a second nftables table in the build's router (the network namespace that all its
 * traffic passes through), so it only narrows what sandbox_net.h allows. The build's name server
 * (sandbox_dns.h) passes each query and each answer to this module. Use it from one thread.
 */
#ifndef WHERRY_RUNTIME_BUILDER_SANDBOX_EGRESS_H
#define WHERRY_RUNTIME_BUILDER_SANDBOX_EGRESS_H

#include "base/net/egress_rule.h"

struct buf;
struct sandbox_egress;

/* Enforce @rule in the router's network namespace at @netns. The rule's entry "internet" excludes
 * private addresses and the @nodes_n @nodes. @rule and @nodes must outlive the result. */
int sandbox_egress_new(const char *netns, const struct egress_rule *rule,
                       const struct network_prefix *nodes, size_t nodes_n,
                       struct sandbox_egress **ret, struct err *err);

/* Return true if the DNS @query of @len bytes may leave the node. Otherwise append a DNS response
 * that refuses it to
 * @refusal, unless the query is malformed. */
bool sandbox_egress_admit(const struct sandbox_egress *egress, const unsigned char *query,
                          size_t len, struct buf *refusal);

/* Allow connections to the addresses in the DNS @answer of @len bytes, if the rule lists the name
 * that was looked up. The addresses stay blocked if that fails, or if too many were already allowed
 * for this build. */
void sandbox_egress_learn(struct sandbox_egress *egress, const unsigned char *answer, size_t len);

/* Free @egress, which may be NULL. Its rules stay in the router. */
void sandbox_egress_free(struct sandbox_egress *egress);

#endif
