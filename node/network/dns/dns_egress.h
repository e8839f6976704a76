/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_egress - applies egress rules, which limit a container's outgoing connections
 * (store/network/egress.h), to DNS lookups.
 *
 * The "asker" is the container that sent a query. A lookup that the asker's rules do not allow
 * never leaves the node. If the rules list the name, the answer is delayed until the firewall
 * allows the addresses in it. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_DNS_EGRESS_H
#define WHERRY_NODE_NETWORK_DNS_DNS_EGRESS_H

#include "node/network/dns/dns_internal.h"

/* Return true if @query may be forwarded to other servers. Otherwise answer it with NXDOMAIN and
 * return false. Sets the egress fields of @asker. @aliases are the CNAMEs that the cluster's own
 * records give for the query; if there are any, the rules judge the target of the last one. A query
 * that is tried with the search domains is always admitted, because dns_egress_admit_searched()
 * checks each resulting name. */
bool dns_egress_admit(struct dns_asker *asker, const ldns_pkt *query, const ldns_rr_list *aliases);

/* Return true if @asker may look up @name, which was formed with a search domain from a query that
 * dns_egress_admit() has admitted. Sets asker->is_listed to whether a rule lists the name. */
bool dns_egress_admit_searched(struct dns_asker *asker, const ldns_rdf *name);

/* Send to @asker the @answer that other servers gave to its admitted query for @name. @answer is
 * borrowed. */
void dns_egress_send(const struct dns_asker *asker, const ldns_rdf *name, ldns_pkt *answer);

/* Send to @asker an @answer that comes from the cluster's own names and records. @answer is
 * borrowed. */
void dns_egress_send_own(const struct dns_asker *asker, ldns_pkt *answer);

#endif
