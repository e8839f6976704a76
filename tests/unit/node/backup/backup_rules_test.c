/* SPDX-License-Identifier: Apache-2.0 */
/* When a member writes a backup by itself, how it is called, and which ones go. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/cleanup.h"
#include "base/mem.h"
#include "node/backup/state/backup_rules.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

enum {
    SECOND = 1000,
    MINUTE = 60 * SECOND,
    HOUR = 60 * MINUTE,
    DAY = 24 * HOUR,
};

static int64_t utc(const char *text)
{
    struct tm tm = {0};
    const char *end = strptime(text, "%Y-%m-%d %H:%M:%S", &tm);
    assert_true(end && !*end);
    return (int64_t)timegm(&tm) * 1000;
}

/* Member 1 by a schedule in UTC. */
static int64_t due(struct backup_times *times, const char *schedule, int64_t now_ms,
                   int64_t boot_ms)
{
    struct cron cron;
    struct err err;
    assert_int_equal(cron_parse(schedule, &cron, &err), 0);
    return backup_due_ms(times, &cron, &(struct zone){0}, 1, now_ms, boot_ms);
}

static void assert_between(int64_t value, int64_t from, int64_t to)
{
    if (value < from || value > to)
        fail_msg("%lld is not from %lld to %lld", (long long)value, (long long)from, (long long)to);
}

/* --- when ----------------------------------------------------------------------------------- */

static void each_time_comes_once(void **state)
{
    (void)state;
    int64_t last = utc("2026-03-01 00:04:00");
    int64_t next = utc("2026-03-02 00:00:00");
    struct backup_times times = {.last_ms = last, .start_ms = last - DAY, .settled_ms = DAY};
    assert_between(due(&times, "@daily", last, DAY), next, next + BACKUP_JITTER_MS);
    /* Nor is it put off while it comes nearer. */
    int64_t at = due(&times, "@daily", last, DAY);
    assert_int_equal(due(&times, "@daily", at - 1, DAY + (at - last) - 1), at);
    assert_int_equal(due(&times, "@daily", at, DAY + (at - last)), at);
    times = (struct backup_times){.last_ms = at, .settled_ms = DAY + (at - last)};
    assert_between(due(&times, "@daily", at, times.settled_ms), next + DAY,
                   next + DAY + BACKUP_JITTER_MS);
}

static void what_was_missed_is_made_up_for_once(void **state)
{
    (void)state;
    int64_t start = utc("2026-03-09 12:00:00");
    struct backup_times times = {.last_ms = utc("2026-03-01 00:04:00"), .start_ms = start};
    int64_t at = due(&times, "@daily", start, MINUTE);
    assert_between(at, start, start + BACKUP_JITTER_MS);
    times.last_ms = at;
    times.settled_ms = MINUTE + (at - start);
    assert_between(due(&times, "@daily", at, times.settled_ms), utc("2026-03-10 00:00:00"),
                   utc("2026-03-10 00:10:00"));
    /* A short way off, with nothing missed: it waits. */
    times = (struct backup_times){.last_ms = utc("2026-03-09 00:04:00"), .start_ms = start};
    assert_between(due(&times, "@daily", start, MINUTE), utc("2026-03-10 00:00:00"),
                   utc("2026-03-10 00:10:00"));
}

static void members_take_their_turns(void **state)
{
    (void)state;
    struct cron cron;
    struct err err;
    int64_t seen[5];
    assert_int_equal(cron_parse("@daily", &cron, &err), 0);
    for (int id = 1; id <= 5; id++) {
        struct backup_times times = {.last_ms = 0, .start_ms = 10 * DAY};
        seen[id - 1] = backup_due_ms(&times, &cron, &(struct zone){0}, id, 10 * DAY, 0);
        assert_between(seen[id - 1], 10 * DAY, 10 * DAY + BACKUP_JITTER_MS);
        for (int k = 1; k < id; k++)
            assert_true(llabs(seen[id - 1] - seen[k - 1]) >= MINUTE);
    }
    /* A tenth of what is between two times at most. */
    struct backup_times times = {.last_ms = 10 * DAY, .start_ms = DAY};
    assert_between(due(&times, "* * * * *", 10 * DAY, 0), 10 * DAY + MINUTE,
                   10 * DAY + MINUTE + 6 * SECOND);
}

static void a_clock_that_was_put_back_begins_anew(void **state)
{
    (void)state;
    int64_t now = utc("2026-03-01 12:00:00");
    struct backup_times times = {.last_ms = utc("2031-01-01 00:00:00"),
                                 .start_ms = utc("2031-01-01 00:00:00")};
    int64_t at = due(&times, "@daily", now, HOUR);
    assert_between(at, utc("2026-03-02 00:00:00"), utc("2026-03-02 00:10:00"));
    assert_int_equal(due(&times, "@daily", at, HOUR + (at - now)), at);
}

/* The clock jumps a year ahead and back, again and again, for a day. */
static void a_clock_that_jumps_makes_no_storm(void **state)
{
    (void)state;
    int64_t begin = utc("2026-03-01 06:00:00");
    struct backup_times times = {.last_ms = begin, .start_ms = begin, .settled_ms = HOUR};
    int backups = 0;
    for (int64_t passed = 0; passed < DAY; passed += 10 * SECOND) {
        int64_t now = begin + passed + (passed / MINUTE % 2 ? 365 * (int64_t)DAY : 0);
        if (due(&times, "@daily", now, HOUR + passed) > now)
            continue;
        times.last_ms = now;
        times.settled_ms = HOUR + passed;
        backups++;
    }
    assert_between(backups, 1, DAY / BACKUP_PAUSE_MS);
}

static void a_time_that_never_comes_is_never_due(void **state)
{
    (void)state;
    struct backup_times times = {.start_ms = DAY};
    assert_true(due(&times, "0 0 30 2 *", DAY, 0) == INT64_MAX);
}

static void failures_are_tried_again_later_and_later(void **state)
{
    (void)state;
    assert_int_equal(backup_retry_ms(1), BACKUP_RETRY_MIN_MS);
    assert_int_equal(backup_retry_ms(2), 2 * BACKUP_RETRY_MIN_MS);
    assert_int_equal(backup_retry_ms(1000000), BACKUP_RETRY_MAX_MS);
}

/* --- names ---------------------------------------------------------------------------------- */

static void a_name_says_what_is_in_it(void **state)
{
    (void)state;
    struct backup_file file = {.cluster = "f1aae353",
                               .at_ms = utc("2026-12-18 03:12:04"),
                               .index = 4711,
                               .node = "n2.home-lab"};
    struct backup_file read = {.size = 5};
    char name[BACKUP_NAME_BYTES];
    backup_name_format(&file, name);
    assert_string_equal(name, "f1aae353-20261218T031204Z-4711-n2.home-lab.backup");
    assert_true(backup_name_parse(name, &read));
    assert_string_equal(read.cluster, file.cluster);
    assert_string_equal(read.node, file.node);
    assert_true(read.at_ms == file.at_ms && read.index == 4711 && read.size == 5);
}

static void other_names_are_not_ours(void **state)
{
    (void)state;
    static const char *const names[] = {
        "",
        "before-upgrade.backup",
        "f1aae353-20261218T031204Z-4711-n2.backup.tmp.12.12",
        "f1aae353-20261218T031204Z-4711-n2",
        "f1aae35-20261218T031204Z-4711-n2.backup",
        "f1aae353-20261318T031204Z-4711-n2.backup",
        "f1aae353-20261218T031204Z-04711-n2.backup",
        "f1aae353-20261218T031204Z-99999999999999999999-n2.backup",
        "f1aae353-20261218T031204Z-4711- n2.backup",
    };
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        struct backup_file file = {0};
        if (backup_name_parse(names[i], &file))
            fail_msg("'%s' is taken for a backup", names[i]);
    }
}

/* --- which stay ------------------------------------------------------------------------------ */

static void the_newest_stay(void **state)
{
    (void)state;
    /* The one of index 30 was written by a clock that was a year behind. */
    struct backup_file files[] = {{.at_ms = 20 * SECOND, .index = 20, .size = 100},
                                  {.at_ms = 5 * SECOND, .index = 30, .size = 100},
                                  {.at_ms = 10 * SECOND, .index = 10, .size = 100}};
    assert_int_equal(backup_files_kept(files, 3, 2, INT64_MAX), 2);
    assert_int_equal(files[0].index, 30);
    assert_int_equal(files[1].index, 20);
    assert_int_equal(backup_files_kept(files, 3, 7, INT64_MAX), 3);
    assert_int_equal(backup_files_kept(files, 3, 7, 250), 2);
    assert_int_equal(backup_files_kept(files, 3, 7, 50), 1); /* never none */
    assert_int_equal(backup_files_kept(files, 3, 0, INT64_MAX), 0);
    assert_int_equal(backup_files_kept(NULL, 0, 7, INT64_MAX), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_time_comes_once),
        cmocka_unit_test(what_was_missed_is_made_up_for_once),
        cmocka_unit_test(members_take_their_turns),
        cmocka_unit_test(a_clock_that_was_put_back_begins_anew),
        cmocka_unit_test(a_clock_that_jumps_makes_no_storm),
        cmocka_unit_test(a_time_that_never_comes_is_never_due),
        cmocka_unit_test(failures_are_tried_again_later_and_later),
        cmocka_unit_test(a_name_says_what_is_in_it),
        cmocka_unit_test(other_names_are_not_ours),
        cmocka_unit_test(the_newest_stay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
