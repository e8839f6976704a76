/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/moment.h"

#include "base/base.h"
#include "cli/compose/compose_reader.h"

#include <time.h>

enum {
    SECONDS_DIGITS = 9, /* of a time since 1970, from 1973 on */
    COUNT_MAX = 100000,
    DAY_S = 24 * 3600,
};

#define DIGITS "0123456789"

static bool parse_seconds(const char *text, int64_t *ret_ms)
{
    size_t n = strspn(text, DIGITS);
    if (n < SECONDS_DIGITS || n > 12 || text[n] != '\0')
        return false;
    *ret_ms = strtoll(text, NULL, 10) * 1000;
    return true;
}

/* "Z", "+01:00", or nothing: the machine's own zone. */
static bool parse_zone(const char *text, struct tm *tm, int64_t *ret_ms)
{
    int hours, minutes, n = 0;
    if (*text == '\0') {
        tm->tm_isdst = -1;
        time_t at = mktime(tm);
        *ret_ms = (int64_t)at * 1000;
        return at != (time_t)-1;
    }
    int64_t offset = 0;
    if (strcmp(text, "Z") != 0) {
        if (sscanf(text + 1, "%2d:%2d%n", &hours, &minutes, &n) != 2 || text[n + 1] != '\0' ||
            (*text != '+' && *text != '-') || hours < 0 || hours > 23 || minutes < 0 ||
            minutes > 59)
            return false;
        offset = (hours * 60 + minutes) * 60 * (*text == '+' ? 1 : -1);
    }
    *ret_ms = ((int64_t)timegm(tm) - offset) * 1000;
    return true;
}

static bool parse_date(const char *text, int64_t *ret_ms)
{
    static const char *const forms[] = {"%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M:%S", "%Y-%m-%dT%H:%M",
                                        "%Y-%m-%d %H:%M", "%Y-%m-%d"};
    for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
        struct tm tm = {0};
        const char *rest = strptime(text, forms[i], &tm);
        int64_t fraction = 0;
        if (!rest)
            continue;
        if (*rest == '.') {
            size_t n = strspn(rest + 1, DIGITS);
            fraction = (int64_t)(strtod(rest, NULL) * 1000);
            rest += 1 + n;
        }
        if (!parse_zone(rest, &tm, ret_ms))
            continue;
        *ret_ms += fraction;
        return true;
    }
    return false;
}

/* "2 hours", "an hour". */
static bool parse_span(const char *text, int64_t *ret_ms)
{
    static const struct {
        const char *name;
        int64_t seconds;
    } units[] = {
        {"second", 1},         {"sec", 1},     {"minute", 60},       {"min", 60},
        {"hour", 3600},        {"day", DAY_S}, {"week", 7L * DAY_S}, {"month", 30L * DAY_S},
        {"year", 365L * DAY_S}};
    const size_t digits = strspn(text, DIGITS);
    const int64_t count = digits > 0 ? strtoll(text, NULL, 10) : 1;
    const size_t article = str_starts(text, "a ") ? 1 : str_starts(text, "an ") ? 2 : 0;
    const char *unit = text + digits + article;
    unit += strspn(unit, " ");
    for (size_t i = 0; i < ARRAY_SIZE(units) && digits + article > 0 && count <= COUNT_MAX; i++) {
        const char *rest = str_starts(unit, units[i].name) ? unit + strlen(units[i].name) : NULL;
        if (str_equal(rest, "") || str_equal(rest, "s")) {
            *ret_ms = count * units[i].seconds * 1000;
            return true;
        }
    }
    return false;
}

/* A day may have 23 or 25 hours, so this counts in the calendar. */
static char *date_of(int64_t now_ms, int days_ago)
{
    struct tm tm;
    localtime_r(&(time_t){now_ms / 1000}, &tm);
    tm.tm_mday -= days_ago;
    timegm(&tm);
    return str_printf("%04d-%02d-%02d", tm.tm_year + 1900, tm.tm_mon + 1, tm.tm_mday);
}

/* Turn what is relative to today into a date. */
static char *with_date(const char *text, int64_t now_ms)
{
    const size_t word = strcspn(text, " "), hour = strspn(text, DIGITS);
    const bool is_yesterday = word == strlen("yesterday") && str_starts(text, "yesterday");
    cleanup_free char *date = date_of(now_ms, is_yesterday);
    if (is_yesterday || (word == strlen("today") && str_starts(text, "today")))
        return str_printf("%s%s", date, text + word);
    if ((hour == 1 || hour == 2) && text[hour] == ':')
        return str_printf("%s %s", date, text);
    return str_copy(text);
}

/* strptime() accepts February 30, which would become a day in March. */
static bool is_real_date(struct tm date)
{
    const int day = date.tm_mday;
    timegm(&date);
    return date.tm_mday == day;
}

static bool parse_ago(const char *text, int64_t *ret_ms)
{
    const size_t len = strlen(text) - (str_ends(text, " ago") ? strlen(" ago") : 0);
    cleanup_free char *span = str_printf("%.*s", (int)len, text);
    *ret_ms = 0;
    return str_equal(text, "now") || parse_span(span, ret_ms) || compose_duration(span, ret_ms);
}

static bool parse(const char *text, int64_t now_ms, bool to_end, int64_t *ret_ms)
{
    cleanup_free char *plain = with_date(text, now_ms);
    struct tm date = {0};
    const char *clock = strptime(plain, "%Y-%m-%d", &date), *end = "";
    int64_t ago_ms;
    if (!clock && parse_seconds(text, ret_ms))
        return true;
    if (!clock && parse_ago(text, &ago_ms)) {
        *ret_ms = now_ms - ago_ms;
        return true;
    }
    if (!clock || !is_real_date(date))
        return false;
    if (to_end && !*clock)
        end = " 23:59:59";
    else if (to_end && strlen(clock) <= strlen(" 10:00"))
        end = ":59";
    cleanup_free char *whole = str_printf("%s%s", plain, end);
    return parse_date(whole, ret_ms);
}

int moment_parse(const char *option, const char *text, int64_t now_ms, int64_t *ret_ms,
                 struct err *err)
{
    if (parse(text, now_ms, false, ret_ms))
        return 0;
    return err_set(err, ERR_INVALID,
                   "option %s requires a time such as 10m (ago), \"yesterday 22:00\" or "
                   "2026-11-27T10:00, not '%.60s' (see 'wherry help formats')",
                   option, text);
}

bool moment_parse_end(const char *text, int64_t now_ms, int64_t *ret_ms)
{
    return parse(text, now_ms, true, ret_ms);
}
