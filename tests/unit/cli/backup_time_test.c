/* SPDX-License-Identifier: Apache-2.0 */
/* What --at accepts. */
#include "cli/common/backup_time.h"

#include "base/base.h"

#include <setjmp.h>
#include <stdarg.h>
#include <time.h>

#include <cmocka.h>

static const int64_t midnight_s = 1764201600; /* 2025-11-27 */
static const int64_t now_ms = (1764201600 + 12 * 3600) * INT64_C(1000);

static void test_times_are_read_as_people_write_them(void **state)
{
    static const struct {
        const char *text;
        int seconds; /* after midnight */
    } cases[] = {
        {"2 hours ago", 10 * 3600},
        {"an hour ago", 11 * 3600},
        {"90m", 10 * 3600 + 1800},
        {"2h ago", 10 * 3600},
        {"1 day", -12 * 3600},
        {"yesterday", -1},
        {"yesterday 23:00", -3600 + 59},
        {"today", 24 * 3600 - 1},
        {"11:03", 11 * 3600 + 3 * 60 + 59},
        {"9:00:05", 9 * 3600 + 5},
        {"2025-11-27", 24 * 3600 - 1},
        {"2025-11-27 10:00", 10 * 3600 + 59},
        {"2025-11-27 10:00:05", 10 * 3600 + 5},
        {"2025-11-27T10:00:05+01:00", 9 * 3600 + 5},
        {"1764201601", 1},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct backup_selector selector = {0};
        backup_time_parse(cases[i].text, now_ms, &selector, &(struct err){0});
        if (selector.at_ms != (midnight_s + cases[i].seconds) * 1000 || selector.snapshot)
            fail_msg("%s: %" PRId64, cases[i].text, selector.at_ms / 1000 - midnight_s);
    }
}

static void test_an_id_may_have_only_digits(void **state)
{
    static const char *const ids[] = {"1a2b3c4d", "12345678", "1234567d", "12345678901e"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(ids); i++) {
        struct backup_selector selector = {0};
        assert_int_equal(backup_time_parse(ids[i], now_ms, &selector, NULL), 0);
        assert_ptr_equal(selector.snapshot, ids[i]);
    }
}

static void test_other_text_never_means_the_latest_backup(void **state)
{
    static const char *const texts[] = {
        "",           " ago",  "hours ago", "2 parsecs ago", "99 years ago",
        "2025-02-30", "25:00", "1:30 ago",  "today noon"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        assert_int_equal(backup_time_parse(texts[i], now_ms, &(struct backup_selector){0}, NULL),
                         ERR_INVALID);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_times_are_read_as_people_write_them),
        cmocka_unit_test(test_an_id_may_have_only_digits),
        cmocka_unit_test(test_other_text_never_means_the_latest_backup),
    };
    setenv("TZ", "UTC", 1);
    tzset();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
