/* SPDX-License-Identifier: Apache-2.0 */
/*
 * fair_share - the one rule by which tenants (tenant.h) share a fixed number of places.
 *
 * A tenant may take a place while it holds fewer than are free. So one tenant gets half of them,
 * the next one half of the rest, and so on. Nothing has to be taken from anybody, and nobody needs
 * to know how many tenants there are. This is the "dynamic threshold" by which network switches
 * share a buffer. Of those that wait, the oldest that the rule allows goes first.
 *
 *     struct fair_share share = {.places = 4};
 *     if (fair_share_has_room(&share, &tenant)) fair_share_take() ... fair_share_give()
 *
 * Pure. A struct fair_share belongs to one thread.
 */
#ifndef WHERRY_STORE_QUOTA_FAIR_SHARE_H
#define WHERRY_STORE_QUOTA_FAIR_SHARE_H

#include "store/quota/tenant.h"

struct fair_share {
    size_t places;
    struct tenant *holders; /* one for each place that is taken */
    size_t holders_n;
};

/* The rule, for callers that count for themselves. Return true if a tenant may take one more of
 * @places, of which @taken are in use, @held of them by that tenant. */
bool fair_share_allows(size_t places, size_t taken, size_t held);

/* Return how many places @tenant holds. */
size_t fair_share_held(const struct fair_share *share, const struct tenant *tenant);

/* Return true if @tenant may take one more place. */
bool fair_share_has_room(const struct fair_share *share, const struct tenant *tenant);

/* Count one more place for @tenant, whether it has room or not. */
void fair_share_take(struct fair_share *share, const struct tenant *tenant);

/* Give back one of the places of @tenant. With the last one, @share owns no more memory. */
void fair_share_give(struct fair_share *share, const struct tenant *tenant);

/* Give back all places. */
void fair_share_release(struct fair_share *share);

#endif
