/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/acme/renewal.h"

#include "base/base.h"
#include "base/digest.h"

#include <sys/param.h>
#include <time.h>

enum {
    MINUTE_MS = 60000,
    HOUR_MS = 60 * MINUTE_MS,
    PAUSE_MAX_MS = 5 * MINUTE_MS,
    BACKOFF_MAX_MS = 6 * HOUR_MS,
    RETRY_AFTER_MAX_S = 86400,
};

int64_t renewal_by_lifetime(int64_t from_ms, int64_t until_ms, int64_t now_ms)
{
    return MAX(from_ms + (until_ms - from_ms) * 2 / 3, now_ms + (until_ms - now_ms) / 3);
}

/* 0: it is not a time of RFC 3339. */
static int64_t parse_time(const char *text)
{
    struct tm tm = {0};
    struct tm zone = {0};
    const char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    if (rest)
        rest = strptime(rest + strspn(rest, ".0123456789"), "%z", &zone);
    return rest && !*rest ? ((int64_t)timegm(&tm) - zone.tm_gmtoff) * 1000 : 0;
}

int64_t renewal_in_window(const struct certificate *c, const char *start, const char *end)
{
    int64_t start_ms = parse_time(start);
    int64_t end_ms = parse_time(end);
    int64_t life_ms = c->until_ms - c->got_ms;
    unsigned char hash[DIGEST_BYTES];
    uint64_t random;
    if (start_ms <= 0 || end_ms <= start_ms)
        return c->renew_ms;
    digest_of(c->chain, strlen(c->chain), hash);
    memcpy(&random, hash, sizeof(random));
    int64_t at_ms = start_ms + (int64_t)(random % (uint64_t)(end_ms - start_ms));
    int64_t earliest_ms = c->got_ms + MIN(life_ms / 1000, HOUR_MS);
    return MAX(earliest_ms, MIN(at_ms, c->until_ms - life_ms / 10));
}

static int64_t grow(int64_t first_ms, int factor, int64_t count, int64_t max_ms)
{
    int64_t ms = first_ms;
    while (--count > 0 && ms < max_ms)
        ms *= factor;
    return MIN(ms, max_ms);
}

int64_t renewal_backoff_ms(int64_t failures)
{
    return grow(MINUTE_MS, 4, failures, BACKOFF_MAX_MS);
}

int64_t renewal_pause_ms(int64_t misses)
{
    return grow(1000, 2, misses, PAUSE_MAX_MS);
}

int64_t renewal_retry_after_ms(const char *header, int64_t now_ms)
{
    struct tm tm = {0};
    if (!header)
        return 0;
    int64_t seconds = strptime(header, "%a, %d %b %Y %H:%M:%S GMT", &tm)
                          ? timegm(&tm) - now_ms / 1000
                          : strtoll(header, NULL, 10);
    return MAX(0, MIN(seconds, RETRY_AFTER_MAX_S)) * 1000;
}

int64_t renewal_wait_end_ms(int64_t until_ms, int64_t now_ms)
{
    return until_ms > now_ms + RETRY_AFTER_MAX_S * INT64_C(1000) + HOUR_MS ? 0 : until_ms;
}
