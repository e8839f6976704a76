/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/backup_at_option.h"

#include "base/base.h"
#include "cli/common/moment.h"
#include "cli/text/units.h"

#include <time.h>

enum {
    ID_SHORT = 8,
    ID_LONG = 64,
    COUNT_MAX = 100000,
    DAY_S = 24 * 3600,
};

#define DIGITS "0123456789"

/* More than eight digits are seconds since 1970, unless they are a whole ID. */
static bool is_id(const char *text)
{
    const size_t len = strlen(text);
    return len >= ID_SHORT && len <= ID_LONG && strspn(text, DIGITS "abcdef") == len &&
           (len == ID_SHORT || len == ID_LONG || strspn(text, DIGITS) < len);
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

static char *date_of(int64_t at_ms)
{
    struct tm tm;
    char text[UNITS_TEXT];
    localtime_r(&(time_t){at_ms / 1000}, &tm);
    strftime(text, sizeof(text), "%F", &tm);
    return str_copy(text);
}

/* Turn what is relative to today into a date. */
static char *with_date(const char *text, int64_t now_ms)
{
    const size_t word = strcspn(text, " ");
    const bool is_yesterday = word == strlen("yesterday") && str_starts(text, "yesterday");
    cleanup_free char *date = date_of(is_yesterday ? now_ms - DAY_S * 1000L : now_ms);
    const size_t hour = strspn(text, DIGITS);
    if (is_yesterday || (word == strlen("today") && str_starts(text, "today")))
        return str_printf("%s%s", date, text + word);
    if ((hour == 1 || hour == 2) && text[hour] == ':')
        return str_printf("%s %s%s", date, hour == 1 ? "0" : "", text);
    return str_copy(text);
}

/* strptime() accepts February 30, which would become a day in March. */
static bool is_real_date(struct tm date)
{
    const int day = date.tm_mday;
    timegm(&date);
    return date.tm_mday == day;
}

static bool parse_time(const char *text, int64_t now_ms, int64_t *ret_ms)
{
    const size_t len = strlen(text) - (str_ends(text, " ago") ? strlen(" ago") : 0);
    cleanup_free char *plain =
        len < strlen(text) ? str_printf("%.*s", (int)len, text) : with_date(text, now_ms);
    struct tm date = {0};
    const char *after_date = strptime(plain, "%Y-%m-%d", &date);
    struct err ignored;
    if (after_date && !is_real_date(date))
        return false;
    if (parse_span(plain, ret_ms)) {
        *ret_ms = now_ms - *ret_ms;
        return true;
    }
    /* A backup of 10:00:05 is one of 10:00. */
    const char *end = "";
    if (str_equal(after_date, ""))
        end = " 23:59:59";
    else if (after_date && strlen(after_date) == strlen(" 10:00"))
        end = ":59";
    cleanup_free char *whole = str_printf("%s%s", plain, end);
    return moment_parse("--at", whole, now_ms, ret_ms, &ignored) == 0;
}

int backup_time_parse(const char *text, int64_t now_ms, struct backup_selector *ret,
                      struct err *err)
{
    if (!text || str_equal(text, "latest") || str_equal(text, "now"))
        return 0;
    if (is_id(text)) {
        ret->snapshot = (char *)(uintptr_t)text;
        return 0;
    }
    if (parse_time(text, now_ms, &ret->at_ms) && ret->at_ms > 0)
        return 0;
    return err_set(err, ERR_INVALID, "invalid --at '%.60s': use " BACKUP_TIME_HELP, text);
}

char *backup_time_describe(const struct chosen_backup *backup, int64_t now_ms)
{
    char date[UNITS_TEXT] = "", ago[UNITS_TEXT];
    struct tm tm;
    if (localtime_r(&(time_t){backup->time_ms / 1000}, &tm))
        strftime(date, sizeof(date), "%F %T", &tm);
    return str_printf("backup %.8s of %s (%s)", str_or_empty(backup->snapshot), date,
                      units_ago(backup->time_ms, now_ms, ago));
}
