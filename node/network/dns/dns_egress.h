/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dns_egress - the name server's part in egress rules (store/network/egress.h).
 *
 * A lookup that the asker's rules do not allow never leaves the node. The answer to one that they
 * list is held back until the firewall lets its addresses through. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_DNS_EGRESS_H
#define WHERRY_NODE_NETWORK_DNS_DNS_EGRESS_H

#include "node/network/dns/dns_internal.h"

/* True if @query may be passed on to other servers. Otherwise it was answered. Sets the egress
 * members of @asker. A search is always admitted, because each of its names is checked. */
bool dns_egress_admit(struct dns_asker *asker, const ldns_pkt *query, const ldns_rr_list *aliases);

/* True if the search of an @asker that was admitted may try @name. Sets asker->is_listed. */
bool dns_egress_admit_searched(struct dns_asker *asker, const ldns_rdf *name);

/* Send @answer (borrowed), which other servers gave to an @asker that was admitted for @name. */
void dns_egress_send(const struct dns_asker *asker, const ldns_rdf *name, ldns_pkt *answer);

/* Send @answer (borrowed), which is from the cluster's own names and records. */
void dns_egress_send_own(const struct dns_asker *asker, ldns_pkt *answer);

#endif
