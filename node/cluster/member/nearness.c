/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/nearness.h"

#include <sys/param.h>

static bool is_clearly_less(int64_t distance_ms, int64_t than_ms)
{
    return distance_ms <= than_ms - MAX(NEARNESS_GAIN_MS, than_ms / 3);
}

/* The favorite stays it against an equal, or two equals would keep restarting the wait. */
static int64_t choose(int64_t favorite, int64_t own_ms, const struct contender *others, size_t n)
{
    const struct contender *best = NULL, *former = NULL;
    for (size_t i = 0; i < n; i++) {
        if (!is_clearly_less(others[i].distance_ms, own_ms))
            continue;
        if (!best || others[i].distance_ms < best->distance_ms)
            best = &others[i];
        if (others[i].id == favorite)
            former = &others[i];
    }
    if (!best)
        return 0;
    return former && !is_clearly_less(best->distance_ms, former->distance_ms) ? favorite : best->id;
}

int64_t nearness_judge(struct nearness *nearness, int64_t own_ms, const struct contender *others,
                       size_t n, int64_t now_ms)
{
    int64_t favorite = choose(nearness->favorite, own_ms, others, n);
    if (favorite != nearness->favorite)
        nearness->since_ms = now_ms;
    nearness->favorite = favorite;
    if (favorite == 0 || now_ms - nearness->since_ms < NEARNESS_STEADY_MS ||
        now_ms < nearness->paused_until_ms)
        return 0;
    bool again = nearness->pause_ms && now_ms - nearness->paused_until_ms < NEARNESS_PAUSE_MAX_MS;
    nearness->pause_ms =
        again ? MIN(2 * nearness->pause_ms, NEARNESS_PAUSE_MAX_MS) : NEARNESS_PAUSE_MS;
    nearness->paused_until_ms = now_ms + nearness->pause_ms;
    nearness->favorite = 0;
    return favorite;
}
