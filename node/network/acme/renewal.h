/* SPDX-License-Identifier: Apache-2.0 */
/*
 * renewal - when to replace a certificate, and when to try again. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_RENEWAL_H
#define WHERRY_NODE_NETWORK_ACME_RENEWAL_H

#include "store/network/site_certificates.h"

/* The time to renew a certificate: after two thirds of its lifetime. One that was nearly expired
 * when it arrived is still used for a third of the time that was left. */
int64_t renewal_by_lifetime(int64_t from_ms, int64_t until_ms, int64_t now_ms);

/* A moment from @start to @end (RFC 3339), which the CA suggests (RFC 9773): random, but always the
 * same for one certificate. A CA can neither make us order in a loop nor let the certificate run
 * out. A window that makes no sense leaves c->renew_ms. */
int64_t renewal_in_window(const struct certificate *c, const char *start, const char *end);

/* The pause after the CA refused @failures times in a row: 1, 4, 16 minutes, up to 6 hours. That
 * stays below five failures an hour, at which Let's Encrypt blocks a name. */
int64_t renewal_backoff_ms(int64_t failures);

/* The pause after @misses tries that cost nothing at the CA: 1, 2, 4 seconds, up to 5 minutes. */
int64_t renewal_pause_ms(int64_t misses);

/* The pause that a header Retry-After asks for, a day at most. 0 for NULL and nonsense. */
int64_t renewal_retry_after_ms(const char *header, int64_t now_ms);

#endif
