/* SPDX-License-Identifier: Apache-2.0 */
/*
 * challenge - proves to a CA that we control a name. The CA is asked to validate only once the
 * proof is visible.
 *
 *     DNS-01 by our zone   when _acme-challenge.NAME is a CNAME into the zone that the nodes
 *                          serve (acme_zone.h)
 *     DNS-01 by the hook   for wildcards, and for names without a public address
 *       or the provider    (dns_provider.h)
 *     HTTP-01              otherwise: HAProxy answers on every node
 *
 * The functions block, so call them in a background job.
 *
 * The "hook" is the admin's own command that sets DNS records. Call challenge_choose() before the
 * order is placed, challenge_present() before the CA validates, and challenge_clean() afterwards.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_CHALLENGE_H
#define WHERRY_NODE_NETWORK_ACME_CHALLENGE_H

#include "node/network/acme/order.h"

/* Choose a kind of challenge that can succeed, and record it in order->row, the certificate's
 * record in the cluster's state. If no kind can succeed, return an error that says what is missing.
 */
int challenge_choose(struct order *order, struct err *err);

/* Publish the proof, and wait until every server that the CA may ask has it. */
int challenge_present(struct order *order, struct err *err);

/* True if a CNAME leads the CA to another name for the TXT record. */
bool challenge_is_delegated(const struct order *order);

/* Make the hook or the DNS provider remove the TXT record that it set for @order, if any. */
void challenge_clean(struct order *order);

#endif
