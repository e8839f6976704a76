/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/fair_share.h"

#include "base/base.h"

bool fair_share_allows(size_t places, size_t taken, size_t held)
{
    return taken + held < places;
}

size_t fair_share_held(const struct fair_share *share, const struct tenant *tenant)
{
    size_t n = 0;
    for (size_t i = 0; i < share->holders_n; i++)
        n += str_equal(share->holders[i].name, tenant->name);
    return n;
}

bool fair_share_has_room(const struct fair_share *share, const struct tenant *tenant)
{
    return fair_share_allows(share->places, share->holders_n, fair_share_held(share, tenant));
}

void fair_share_take(struct fair_share *share, const struct tenant *tenant)
{
    LIST_ADD(share->holders) = *tenant;
}

void fair_share_give(struct fair_share *share, const struct tenant *tenant)
{
    size_t i = 0;
    while (i < share->holders_n && !str_equal(share->holders[i].name, tenant->name))
        i++;
    check(i < share->holders_n);
    share->holders[i] = share->holders[--share->holders_n];
    if (share->holders_n == 0)
        fair_share_release(share);
}

void fair_share_release(struct fair_share *share)
{
    free(share->holders);
    *share = (struct fair_share){.places = share->places};
}
