/* SPDX-License-Identifier: Apache-2.0 */
/*
 * challenge - proves to a CA that we control a name. The CA is asked to validate only once the
 * proof is visible.
 *
 *     DNS-01 by the zone   when _acme-challenge.NAME is a CNAME into it (zone.h)
 *     DNS-01 by the hook   for wildcards, and for names without a public address
 *       or the provider    (dns_provider.h)
 *     HTTP-01              otherwise: HAProxy answers on every node
 *
 * Blocking: for jobs.
 *
 * The "hook" is the admin's own command that sets DNS records. Call challenge_choose() before the
 * order is placed, challenge_present() before the CA validates, and challenge_clean() afterwards.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_CHALLENGE_H
#define WHERRY_NODE_NETWORK_ACME_CHALLENGE_H

#include "node/network/acme/order.h"

/* Choose a kind of challenge that can succeed, and note it in order->row. An error names what is
 * missing. */
int challenge_choose(struct order *order, struct err *err);

/* Publish the proof, and wait until every server that the CA may ask has it. */
int challenge_present(struct order *order, struct err *err);

/* True if a CNAME leads the CA to another name for the TXT record. */
bool challenge_is_delegated(const struct order *order);

/* Have the hook or the provider remove its record, if it set one. */
void challenge_clean(struct order *order);

#endif
