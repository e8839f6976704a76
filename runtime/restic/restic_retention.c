/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/restic/restic_retention.h"

#include "base/base.h"

#include <time.h>

enum {
    HOUR_MS = 3600 * 1000,
    DAY_MS = 24 * HOUR_MS,
    PERIODS = 4,
};

/* The walk through one path's snapshots, from the newest. */
struct history {
    const char *path;
    int64_t newest_ms;
    int64_t left[PERIODS];
    int64_t last[PERIODS];
};

static bool is_kept(struct history *h, int64_t time_ms)
{
    time_t seconds = (time_t)(time_ms / 1000);
    struct tm tm = {0};
    gmtime_r(&seconds, &tm);
    /* The epoch was three days after a Monday. */
    const int64_t periods[PERIODS] = {time_ms / HOUR_MS, time_ms / DAY_MS,
                                      (time_ms / DAY_MS + 3) / 7,
                                      (int64_t)tm.tm_year * 12 + tm.tm_mon};
    bool kept = h->newest_ms - time_ms <= DAY_MS;
    for (size_t i = 0; i < PERIODS; i++) {
        if (h->left[i] <= 0 || h->last[i] == periods[i])
            continue;
        h->left[i]--;
        h->last[i] = periods[i];
        kept = true;
    }
    return kept;
}

const char **restic_retention_expired(const struct restic_snapshot *snapshots, size_t n,
                                      const char *cluster, const struct restic_retention *keep,
                                      int64_t now_ms, size_t *ret_n)
{
    cleanup_free struct history *histories = mem_alloc(n + 1, sizeof(*histories));
    const char **expired = mem_alloc(n + 1, sizeof(*expired));
    *ret_n = 0;
    for (size_t i = n; i > 0; i--) {
        const struct restic_snapshot *s = &snapshots[i - 1];
        struct history *h = histories;
        if (!str_equal(s->cluster, cluster) || str_starts(s->path, "/images/") ||
            s->time_ms > now_ms)
            continue;
        while (h->path && !str_equal(h->path, s->path))
            h++;
        if (!h->path)
            *h = (struct history){.path = s->path,
                                  .newest_ms = s->time_ms,
                                  .left = {keep->hourly, keep->daily, keep->weekly, keep->monthly},
                                  .last = {-1, -1, -1, -1}};
        if (!is_kept(h, s->time_ms))
            expired[(*ret_n)++] = s->id;
    }
    return expired;
}
