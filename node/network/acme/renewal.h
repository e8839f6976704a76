/* SPDX-License-Identifier: Apache-2.0 */
/*
 * renewal - when to replace a certificate, and when to try again. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_ACME_RENEWAL_H
#define WHERRY_NODE_NETWORK_ACME_RENEWAL_H

#include "store/network/certificate.h"

/* Return the time at which to renew a certificate, which is after two thirds of its lifetime. A
 * certificate that is nearly expired at @now_ms is still used for a third of its remaining time. */
int64_t renewal_by_lifetime(int64_t from_ms, int64_t until_ms, int64_t now_ms);

/* Return a renewal time for @c within the window from @start to @end (RFC 3339) that the CA
 * suggests (RFC 9773). The time is random, but always the same for one certificate. It is clamped,
 * so that a CA can neither make us order in a loop nor let the certificate expire. If the window is
 * invalid, returns c->renew_ms. */
int64_t renewal_in_window(const struct certificate *c, const char *start, const char *end);

/* Return how long to wait after the CA has refused @failures times in a row: 1, 4, 16 minutes and
 * so on, up to 6 hours. This stays below five failures an hour, at which Let's Encrypt blocks a
 * name. */
int64_t renewal_backoff_ms(int64_t failures);

/* Return how long to wait after @misses failed attempts that do not count against the CA's rate
 * limits: 1, 2, 4 seconds and so on, up to 5 minutes. */
int64_t renewal_pause_ms(int64_t misses);

/* Return the wait that the Retry-After value @header asks for, but at most a day. Returns 0 if
 * @header is NULL or invalid. */
int64_t renewal_retry_after_ms(const char *header, int64_t now_ms);

/* Return @until_ms, which is the end of one of these waits. Return 0 if it is further from @now_ms
 * than any of them lasts, because then it comes from a clock that was ahead. */
int64_t renewal_wait_end_ms(int64_t until_ms, int64_t now_ms);

#endif
