/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/common/backup_time.h"

#include "base/base.h"
#include "cli/common/moment.h"
#include "cli/text/units.h"

#include <time.h>

enum {
    ID_SHORT = 8,
    ID_LONG = 64,
};

#define DIGITS "0123456789"

/* More than eight digits are seconds since 1970, unless they are a whole ID. */
static bool is_id(const char *text)
{
    const size_t len = strlen(text);
    return len >= ID_SHORT && len <= ID_LONG && strspn(text, DIGITS "abcdef") == len &&
           (len == ID_SHORT || len == ID_LONG || strspn(text, DIGITS) < len);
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
    if (moment_parse_end(text, now_ms, &ret->at_ms) && ret->at_ms > 0)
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
