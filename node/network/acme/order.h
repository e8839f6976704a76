/* SPDX-License-Identifier: Apache-2.0 */
/*
 * order - get one certificate from a CA, a step at a time.
 *
 * Each step updates the certificate's row in the cluster's state, and the leader stores the row
 * before it takes the next step. So all nodes know a challenge before the CA asks, and a new leader
 * finishes the same order.
 *
 *     the row has      the step
 *     no order         checks DNS, chooses a challenge, makes a key
 *     next_key         places the order
 *     order_url        answers the challenge, fetches the certificate and checks it
 *
 * With a DNS provider that needs lego, that program does the last two steps at once (lego.h).
 *
 * A step can block for minutes, so run it in a background job.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_ORDER_H
#define WHERRY_NODE_NETWORK_ACME_ORDER_H

#include "node/network/acme/dns_lookup.h"
#include "node/network/acme/site_cert.h"
#include "node/security/trust/site_keys.h"

#include <stdatomic.h>

struct runtime;

struct order {
    const struct runtime *runtime;
    struct site_keys keys;  /* the ACME settings, with the decrypted keys and credentials */
    struct certificate row; /* a copy of the certificate's record in the cluster's state */
    char cluster[17]; /* The start of the cluster's id, which nodes serve at /.well-known/wherry. */
    /* This attempt failed because the host's DNS records are wrong, so a retry will not help. */
    bool dns_is_wrong;
    struct lookup members; /* the addresses of the nodes that are up and can serve sites */
    int64_t misses;        /* how many steps have failed since the last certificate was issued */
    int64_t boot_ms;       /* the cluster's time when this machine booted */
    atomic_bool cancel;
    int64_t retry_after_ms; /* set by a step: the pause that the CA asks for */
};

/* Take the next step of @order. If the CA refuses, count the failure in order->row and set the time
 * for the next attempt there. */
int order_step(struct order *order, struct err *err);

/* Ask the CA when to renew the certificate (RFC 9773), and set order->row.renew_ms if the CA
 * suggests a time. */
int order_ask_renewal(struct order *order, struct err *err);

/* Put @cert into order->row as the certificate to serve, and clear the row's pending order and
 * recorded problem. @source says which CA or which version of a secret it came from. */
void order_install(struct order *order, const struct site_cert *cert,
                   enum certificate_origin origin, const char *source);

/* Return the cluster's current time. */
int64_t order_now_ms(const struct order *order);

/* Sleep for @ms, or until @order is canceled. Returns false if it is canceled. */
bool order_sleep(const struct order *order, int64_t ms);

#endif
