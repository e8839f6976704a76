/* SPDX-License-Identifier: Apache-2.0 */
/*
 * order - get one certificate from a CA, a step at a time.
 *
 * A step turns a row into the next one, which the leader stores before it takes the next step. So
 * all nodes know a challenge before the CA asks, and a new leader finishes the same order.
 *
 *     the row has      the step
 *     no order         checks DNS, chooses a challenge, makes a key
 *     next_key         places the order
 *     order_url        answers the challenge, fetches the certificate and checks it
 *
 * With a DNS provider that needs lego, that program does the last two steps at once (lego.h).
 *
 * Blocking, for minutes: for jobs.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ORDER_H
#define WHERRY_NODE_NETWORK_ACME_ORDER_H

#include "node/network/acme/dns_lookup.h"
#include "node/network/acme/site_cert.h"
#include "node/security/trust/site_key.h"

#include <stdatomic.h>

struct runtime;

struct order {
    const struct runtime *runtime;
    struct site_keys keys;
    struct certificate row;
    char cluster[17];      /* what nodes answer at /.well-known/wherry */
    bool dns_is_wrong;     /* this try failed for the host's DNS records, which no retry fixes */
    struct lookup members; /* addresses of those that are up */
    int64_t misses;        /* steps that failed since the last certificate */
    int64_t boot_ms;       /* the cluster's time when this machine booted */
    atomic_bool cancel;
    int64_t retry_after_ms; /* set by a step: the pause that the CA asks for */
};

/* Take the next step. When the CA refuses, the row counts that and says when to try again. */
int order_step(struct order *order, struct err *err);

/* Ask the CA when to renew (RFC 9773), and set row.renew_ms if it says. */
int order_ask_renewal(struct order *order, struct err *err);

/* Make @cert the one that the row serves. That ends an order and its problems. */
void order_install(struct order *order, const struct site_cert *cert,
                   enum certificate_origin origin, const char *source);

/* The cluster's time. */
int64_t order_now_ms(const struct order *order);

/* Sleep. False: the order is canceled. */
bool order_sleep(const struct order *order, int64_t ms);

#endif
