/* SPDX-License-Identifier: Apache-2.0 */
/*
 * acme_zone - makes the nodes the name servers of one small zone, for DNS-01 without a
 * DNS provider's API.
 *
 *     NAME.ZONE  TXT  the proofs of the orders for NAME and *.NAME that are under way
 *     ZONE       TXT  the start of the cluster's id, by which the leader checks the delegation
 *
 * It listens on UDP port 53 of the machine's addresses while a zone is set. It faces the internet,
 * so it shares nothing with the containers' DNS and refuses all other names. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ACME_ZONE_H
#define WHERRY_NODE_NETWORK_ACME_ACME_ZONE_H

#include <stddef.h>

struct acme_zone;
struct buf;
struct daemon;
struct store;

/* Create the zone's server, which listens whenever the ACME settings name a zone. */
struct acme_zone *acme_zone_new(struct daemon *d);

/* If the server should be listening but cannot, return the reason. Otherwise return NULL. Borrowed.
 */
const char *acme_zone_problem(const struct acme_zone *zone);

/* Append to @out the DNS response to the untrusted @query, for the zone named @apex. @cluster is
 * the cluster's id. Appends nothing if @query is malformed or is not a standard query. */
void acme_zone_answer(struct store *store, const char *apex, const char *cluster, const void *query,
                      size_t len, struct buf *out);

#endif
