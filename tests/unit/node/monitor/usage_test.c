/* SPDX-License-Identifier: Apache-2.0 */
/* The usage history: its blocks, its files, and the steps and lines of a query. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/fs/file.h"
#include "node/monitor/usage/usage_archive.h"
#include "node/monitor/usage/usage_chart.h"
#include "node/monitor/usage/usage_reading.h"

#include <glob.h>
#include <sys/stat.h>

#define BEGIN  (INT64_C(20000) * USAGE_DAY_MS)
#define SECOND INT64_C(1000)
#define MINUTE ((int64_t)USAGE_MINUTE_MS)
#define HOUR   ((int64_t)USAGE_HOUR_MS)
#define DAY    ((int64_t)USAGE_DAY_MS)
#define LATER  (BEGIN + 100 * DAY)
#define BLOCK  cleanup_of(usage_block) struct usage_block

static const struct usage_series web = {USAGE_SERVICE, "shop.web", .service = "shop.web"};
static const struct usage_series site = {USAGE_SITE, "shop.test", .service = "shop.web"};
static const struct usage_choice all = {0};

static struct usage_block fine_hour(int64_t start_ms)
{
    return usage_block_new(start_ms, USAGE_SAMPLE_MS, HOUR / USAGE_SAMPLE_MS);
}

/* The service has @memory from @since_ms until @until_ms, which are starts of steps. */
static void run(struct usage_block *block, const struct usage_series *key, int64_t since_ms,
                int64_t until_ms, int64_t memory)
{
    usage_block_add_sample(block, key, since_ms - 1,
                           &(struct usage_point){.at_ms = until_ms - 1, .memory_bytes = memory}, 0);
}

static struct usage_point point_at(const struct usage_block *block, size_t series, int64_t step)
{
    struct usage_point point = {.memory_bytes = -1};
    assert_true(series < block->series_n);
    usage_block_point(block, &block->series[series], step, LATER, &point);
    return point;
}

static void values_are_exact_when_small_and_close_when_large(void **state)
{
    (void)state;
    for (int64_t value = 1; value < INT64_C(1) << 50; value += value / 7 + 1) {
        BLOCK block = usage_block_new(BEGIN, USAGE_SAMPLE_MS, 1);
        run(&block, &web, BEGIN, BEGIN + 10 * SECOND, value);
        assert_true(llabs(point_at(&block, 0, 0).memory_bytes - value) <= value / 2048);
    }
}

static void a_sample_covers_the_time_since_the_last_one_and_leaves_gaps(void **state)
{
    BLOCK hour = fine_hour(BEGIN);
    (void)state;
    usage_block_add_sample(
        &hour, &web, BEGIN + 5 * SECOND,
        &(struct usage_point){.at_ms = BEGIN + 35 * SECOND, .memory_bytes = 100, .restarts = 4}, 0);
    run(&hour, &web, BEGIN + 30 * SECOND, BEGIN + 40 * SECOND, 900); /* the clock went back */
    assert_int_equal(point_at(&hour, 0, 0).memory_bytes, -1);
    assert_int_equal(point_at(&hour, 0, 1).memory_bytes, 100);
    assert_int_equal(point_at(&hour, 0, 3).memory_bytes, 100);
    assert_int_equal(point_at(&hour, 0, 4).memory_bytes, -1);

    BLOCK minute = usage_block_new(BEGIN, MINUTE, 1);
    usage_block_add(&minute, &hour, &all);
    assert_int_equal(point_at(&minute, 0, 0).memory_bytes, 100);
    assert_int_equal(point_at(&minute, 0, 0).restarts, 4);
}

static void replicas_add_up_but_a_task_that_moves_does_not(void **state)
{
    BLOCK n1 = fine_hour(BEGIN), n2 = fine_hour(BEGIN), sum = usage_block_new(BEGIN, MINUTE, 2);
    (void)state;
    run(&n1, &web, BEGIN, BEGIN + 80 * SECOND, 100);
    run(&n2, &web, BEGIN, BEGIN + MINUTE, 100);
    run(&n2, &web, BEGIN + 80 * SECOND, BEGIN + 2 * MINUTE, 100);
    usage_block_add(&sum, &n1, &all);
    usage_block_add(&sum, &n2, &all);
    assert_int_equal(point_at(&sum, 0, 0).memory_bytes, 200);
    assert_int_equal(point_at(&sum, 0, 1).memory_bytes, 100);
}

static void the_step_that_is_under_way_does_not_sag(void **state)
{
    BLOCK n1 = fine_hour(BEGIN), sum = usage_block_new(BEGIN, HOUR, 1);
    struct usage_point point;
    (void)state;
    run(&n1, &web, BEGIN, BEGIN + MINUTE, 100);
    usage_block_add(&sum, &n1, &all);
    usage_block_add(&sum, &n1, &all);
    assert_true(usage_block_point(&sum, sum.series, 0, BEGIN + 55 * SECOND, &point));
    assert_int_equal(point.memory_bytes, 200);
}

static void latency_is_weighted_by_requests(void **state)
{
    BLOCK hour = fine_hour(BEGIN), minute = usage_block_new(BEGIN, MINUTE, 1);
    (void)state;
    usage_block_add_sample(&hour, &site, BEGIN,
                           &(struct usage_point){BEGIN, .requests = 9, .latency_us = 100}, 9);
    usage_block_add_sample(
        &hour, &site, BEGIN,
        &(struct usage_point){BEGIN + 20 * SECOND, .requests = 1, .errors = 1, .latency_us = 1100},
        1);
    usage_block_add(&minute, &hour, &all);
    const struct usage_point point = point_at(&minute, 0, 0);
    assert_int_equal(point.requests, 10);
    assert_int_equal(point.errors, 1);
    assert_int_equal(point.latency_us, 200);
}

/* That is what a restart does to the hour in which it happens. */
static void dividing_and_combining_again_changes_nothing(void **state)
{
    BLOCK hour = fine_hour(BEGIN), stored = usage_block_new(BEGIN, MINUTE, 60);
    BLOCK loaded = fine_hour(BEGIN), again = usage_block_new(BEGIN, MINUTE, 60);
    (void)state;
    run(&hour, &web, BEGIN + 20 * SECOND, BEGIN + 150 * SECOND, 120);
    usage_block_add_sample(&hour, &site, BEGIN,
                           &(struct usage_point){BEGIN, .requests = 4, .latency_us = 30}, 4);
    usage_block_add(&stored, &hour, &all);
    usage_block_add(&loaded, &stored, &all);
    usage_block_add(&again, &loaded, &all);
    assert_true(record_equal(&usage_block_type, &stored, &again));
    assert_int_equal(point_at(&loaded, 0, 14).memory_bytes, 120);
    assert_int_equal(point_at(&loaded, 0, 15).memory_bytes, -1);
}

static void one_name_cannot_crowd_out_the_marks_of_others(void **state)
{
    BLOCK hour = fine_hour(BEGIN);
    const struct usage_mark deploy = {BEGIN + HOUR - 1, MARK_DEPLOY, "blog", "deploy 1"};
    size_t deploys = 0;
    (void)state;
    for (int i = 0; i < 2 * USAGE_MARKS_MAX; i++)
        usage_block_add_mark(&hour,
                             &(struct usage_mark){BEGIN + i, MARK_OUT_OF_MEMORY, "shop.web.1", ""});
    usage_block_add_mark(&hour, &deploy);
    usage_block_add_mark(&hour, &deploy);
    for (size_t i = 0; i < hour.marks_n; i++)
        deploys += hour.marks[i].kind == MARK_DEPLOY;
    assert_int_equal(hour.marks_n, USAGE_MARKS_MAX);
    assert_int_equal(deploys, 1);
}

static void a_damaged_block_is_refused_or_harmless(void **state)
{
    BLOCK hour = usage_block_new(BEGIN, USAGE_SAMPLE_MS, 3);
    cleanup_buf struct buf bytes = BUF_INIT;
    size_t refused = 0;
    (void)state;
    run(&hour, &web, BEGIN, BEGIN + 20 * SECOND, 5000);
    run(&hour, &site, BEGIN, BEGIN + 20 * SECOND, 0);
    record_encode(&usage_block_type, &hour, &bytes);
    for (size_t i = 0; i < bytes.len * 8; i++) {
        BLOCK read = {0}, sum = fine_hour(BEGIN);
        cleanup_of(usage_history_reply) struct usage_history_reply reply = {0};
        struct err err;
        bytes.data[i / 8] = (char)(bytes.data[i / 8] ^ 1 << i % 8);
        if (usage_block_decode(bytes.data, bytes.len, &read, &err) < 0)
            refused++;
        else
            usage_block_add(&sum, &read, &all);
        usage_chart_describe(&sum, LATER, &reply);
        bytes.data[i / 8] = (char)(bytes.data[i / 8] ^ 1 << i % 8);
    }
    assert_in_range(refused, 1, bytes.len * 8 - 1);
}

/* --- files ------------------------------------------------------------------------------------ */

static int make_dir(void **state)
{
    *state = str_copy("/tmp/wherry-usage-XXXXXX");
    return mkdtemp(*state) ? 0 : -1;
}

static int remove_dir(void **state)
{
    cleanup_free char *dir = *state;
    return file_remove_tree(dir, NULL);
}

static void store_hour(const char *dir, int64_t start_ms, int64_t memory)
{
    BLOCK hour = fine_hour(start_ms), minutes = usage_block_new(start_ms, MINUTE, 60);
    struct err err;
    run(&hour, &web, start_ms, start_ms + HOUR, memory);
    usage_block_add_mark(&hour, &(struct usage_mark){start_ms, MARK_DEPLOY, "shop", "deploy"});
    usage_block_add(&minutes, &hour, &all);
    assert_int_equal(usage_archive_write(dir, &minutes, 1, start_ms + HOUR, &err), 0);
}

/* Returns -1 for a gap. */
static int64_t stored_memory(const char *dir, int64_t at_ms, int64_t step_ms)
{
    BLOCK block = usage_block_new(at_ms, step_ms, 1);
    usage_archive_read(dir, &all, (bool[USAGE_QUERY_HOURS]){0}, &block);
    return block.series_n > 0 ? point_at(&block, 0, 0).memory_bytes : -1;
}

static size_t count_files(const char *dir)
{
    cleanup_free char *pattern = str_printf("%s/usage/*", dir);
    glob_t found;
    assert_int_equal(glob(pattern, 0, NULL, &found), 0);
    const size_t n = found.gl_pathc;
    globfree(&found);
    return n;
}

static void thirty_days_are_kept_in_a_fixed_number_of_files(void **state)
{
    const char *dir = *state;
    for (int64_t day = 0; day < 33; day++)
        for (int64_t hour = 22; hour < 24; hour++)
            store_hour(dir, BEGIN + day * DAY + hour * HOUR, 8 * (day + 1));
    assert_int_equal(count_files(dir), USAGE_HOURS_KEPT + USAGE_DAYS_KEPT);
    assert_int_equal(stored_memory(dir, BEGIN + 2 * DAY, DAY), -1);
    assert_int_equal(stored_memory(dir, BEGIN + 3 * DAY, DAY), 32);
    assert_int_equal(stored_memory(dir, BEGIN + 3 * DAY + 22 * HOUR, MINUTE), 32);
    assert_int_equal(stored_memory(dir, BEGIN + 3 * DAY + 21 * HOUR, HOUR), -1);

    /* It is in both kinds of file, and counts once. */
    BLOCK last = usage_block_new(BEGIN + 32 * DAY + 22 * HOUR, HOUR, 2);
    usage_archive_read(dir, &all, (bool[USAGE_QUERY_HOURS]){0}, &last);
    assert_int_equal(point_at(&last, 0, 1).memory_bytes, 8 * 33);
    assert_int_equal(last.marks_n, 2);
}

static void a_wrong_clock_and_a_damaged_file_cost_only_their_own_hour(void **state)
{
    const char *dir = *state;
    cleanup_free char *path = str_printf("%s/usage/hour-%" PRId64, dir, BEGIN / HOUR + 1);
    for (int64_t hour = 0; hour < 3; hour++)
        store_hour(dir, BEGIN + hour * HOUR, 8);
    assert_int_equal(file_write(path, "\x81", 1, 0600, NULL), 0);
    store_hour(dir, BEGIN + 4000 * DAY, 16);
    store_hour(dir, 0, 16);
    store_hour(dir, BEGIN + 3 * HOUR, 24); /* late for its day, which was closed meanwhile */
    assert_int_equal(stored_memory(dir, BEGIN, HOUR), 8);
    assert_int_equal(stored_memory(dir, BEGIN + HOUR, HOUR), -1);
    assert_int_equal(stored_memory(dir, BEGIN + 2 * HOUR, MINUTE), 8);
    assert_int_equal(stored_memory(dir, BEGIN + 3 * HOUR, HOUR), 24);
}

/* --- queries ---------------------------------------------------------------------------------- */

static void steps_are_no_shorter_than_what_is_kept(void **state)
{
    static const struct {
        int64_t since_ago_ms, until_ago_ms, step_ms; /* 0: it is refused */
    } cases[] = {
        {10 * MINUTE, 0, 10 * SECOND},
        {HOUR, 0, 30 * SECOND},
        {9 * HOUR, 9 * HOUR - 5 * MINUTE, 2 * MINUTE},
        {DAY, 0, 20 * MINUTE},
        {9 * DAY, 9 * DAY - HOUR, 30 * MINUTE},
        {90 * DAY, -DAY, 12 * HOUR},
        {90 * DAY, 80 * DAY, 0},
        {HOUR, 2 * HOUR, 0},
        {-HOUR, -2 * HOUR, 0},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        BLOCK grid = {0};
        struct err err;
        const struct usage_history_request request = {.since_ms = LATER - cases[i].since_ago_ms,
                                                      .until_ms = LATER - cases[i].until_ago_ms};
        assert_int_equal(usage_chart_init(&request, LATER, &grid, &err),
                         cases[i].step_ms ? 0 : ERR_INVALID);
        assert_int_equal(grid.step_ms, cases[i].step_ms);
    }
}

static void of_many_services_the_busiest_are_listed(void **state)
{
    BLOCK hour = fine_hour(BEGIN);
    cleanup_of(usage_history_reply) struct usage_history_reply reply = {0};
    (void)state;
    for (int i = 0; i < 100; i++) {
        cleanup_free char *name = str_printf("app%02d.web", i);
        const struct usage_series key = {USAGE_SERVICE, name, .service = name};
        usage_block_add_sample(
            &hour, &key, BEGIN,
            &(struct usage_point){BEGIN, .cpu_micro = i == 7, .memory_bytes = i + 1}, 0);
    }
    usage_chart_describe(&hour, LATER, &reply);
    assert_int_equal(reply.lines_n, USAGE_CHART_BUSIEST + 1);
    assert_int_equal(reply.lines_omitted, 99 - USAGE_CHART_BUSIEST);
    assert_string_equal(reply.lines[0].name, "app07.web");
    assert_string_equal(reply.lines[1].name, "app95.web");
}

static void keep_service(void *arg, const struct usage_series *key, const struct usage_point *point,
                         int64_t timed)
{
    (void)timed;
    if (key->kind == USAGE_SERVICE)
        *(struct usage_point *)arg = *point;
}

static void rates_are_taken_within_one_run(void **state)
{
    struct usage_task old[] = {
        {1, "shop.web", 1, .counters = {1000000000, 1, .rx_bytes = 100, .tx_bytes = 900}},
        {2, "shop.web", 1, .counters = {.time_ns = 1000000000, .run = 1}}};
    struct usage_task new[] = {
        {1, "shop.web", 1, .counters = {3000000000, 1, 500000000, 5, .rx_bytes = 700}},
        {2, "shop.web", 3, .counters = {3000000000, 3, 500000000, 5, .rx_bytes = 700}},
        {3, "shop.web", 1, .counters = {3000000000, 1, 500000000, 5, .rx_bytes = 700}}};
    struct usage_point sum = {0};
    (void)state;
    usage_reading_compare(&(struct usage_reading){.tasks = old, .tasks_n = 2},
                          &(struct usage_reading){.tasks = new, .tasks_n = 3}, "n1", keep_service,
                          &sum);
    assert_int_equal(sum.cpu_micro, 250000);
    assert_int_equal(sum.rx_bytes, 300);
    assert_int_equal(sum.tx_bytes, 0);
    assert_int_equal(sum.memory_bytes, 15);
    assert_int_equal(sum.restarts, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(values_are_exact_when_small_and_close_when_large),
        cmocka_unit_test(a_sample_covers_the_time_since_the_last_one_and_leaves_gaps),
        cmocka_unit_test(replicas_add_up_but_a_task_that_moves_does_not),
        cmocka_unit_test(the_step_that_is_under_way_does_not_sag),
        cmocka_unit_test(latency_is_weighted_by_requests),
        cmocka_unit_test(dividing_and_combining_again_changes_nothing),
        cmocka_unit_test(one_name_cannot_crowd_out_the_marks_of_others),
        cmocka_unit_test(a_damaged_block_is_refused_or_harmless),
        cmocka_unit_test_setup_teardown(thirty_days_are_kept_in_a_fixed_number_of_files, make_dir,
                                        remove_dir),
        cmocka_unit_test_setup_teardown(a_wrong_clock_and_a_damaged_file_cost_only_their_own_hour,
                                        make_dir, remove_dir),
        cmocka_unit_test(steps_are_no_shorter_than_what_is_kept),
        cmocka_unit_test(of_many_services_the_busiest_are_listed),
        cmocka_unit_test(rates_are_taken_within_one_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
