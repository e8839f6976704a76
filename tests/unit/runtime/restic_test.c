/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of runtime/restic that need no restic. tests/e2e/backups/restic.sh has the rest. */
#include "runtime/restic/restic_retention.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/reason.h"
#include "runtime/common/internal.h"
#include "runtime/restic/restic_cache.h"
#include "runtime/restic/restic_errors.h"

#include <pthread.h>
#include <setjmp.h>
#include <sys/file.h>
#include <unistd.h>

#include <cmocka.h>

#define HOUR_MS 3600000LL
#define NOW_MS  1710331200000LL /* noon on Wednesday, 13 March 2024 */

struct row {
    int64_t hours_ago;
    const char *path, *cluster; /* NULL: "/state" and "own" */
};

/* @expected has the ages of those that are forgotten, newest first. */
static void assert_expired(const struct row *rows, size_t n, struct restic_retention keep,
                           const char *expected)
{
    struct restic_snapshot *snapshots = mem_alloc(n, sizeof(*snapshots));
    cleanup_buf struct buf ages = BUF_INIT;
    size_t expired_n;
    for (size_t i = 0; i < n; i++)
        snapshots[i] =
            (struct restic_snapshot){.id = str_printf("%" PRId64, rows[i].hours_ago),
                                     .path = str_copy(rows[i].path ? rows[i].path : "/state"),
                                     .cluster = str_copy(rows[i].cluster ? rows[i].cluster : "own"),
                                     .time_ms = NOW_MS - rows[i].hours_ago * HOUR_MS};
    cleanup_free const char **expired =
        restic_retention_expired(snapshots, n, "own", &keep, NOW_MS, &expired_n);
    for (size_t i = 0; i < expired_n; i++)
        buf_printf(&ages, "%s%s", i > 0 ? " " : "", expired[i]);
    record_free_list(&restic_snapshot_type, snapshots, n);
    assert_string_equal(str_or_empty(ages.data), expected);
}

static void test_retention_keeps_the_last_snapshot_of_each_period(void **state)
{
    /* 60 hours ago the week began, and 300 hours ago the month. */
    static const struct row rows[] = {{.hours_ago = 302}, {.hours_ago = 301}, {.hours_ago = 300},
                                      {.hours_ago = 62},  {.hours_ago = 61},  {.hours_ago = 60},
                                      {.hours_ago = 37},  {.hours_ago = 25},  {.hours_ago = 24},
                                      {.hours_ago = 0}};
    const size_t n = ARRAY_SIZE(rows);
    (void)state;
    assert_expired(rows, n, (struct restic_retention){0}, "25 37 60 61 62 300 301 302");
    assert_expired(rows, n, (struct restic_retention){.hourly = 4}, "60 61 62 300 301 302");
    assert_expired(rows, n, (struct restic_retention){.daily = 3}, "25 60 61 62 300 301 302");
    assert_expired(rows, n, (struct restic_retention){.weekly = 2}, "25 37 60 62 300 301 302");
    assert_expired(rows, n, (struct restic_retention){.monthly = 6}, "25 37 60 61 62 300 302");
}

static void test_retention_spares_images_other_clusters_and_the_last_of_each_path(void **state)
{
    static const struct row rows[] = {{900, "/images/a", NULL},
                                      {800, NULL, "other"},
                                      {700, "/volumes/gone", NULL},
                                      {600, "/volumes/gone", NULL},
                                      {500, "/images/a", NULL},
                                      {400, NULL, "other"},
                                      {1, NULL, NULL}};
    (void)state;
    assert_expired(rows, ARRAY_SIZE(rows), (struct restic_retention){0}, "700");
}

static void test_a_snapshot_from_the_future_displaces_none(void **state)
{
    static const struct row rows[] = {{.hours_ago = 2}, {.hours_ago = 1}, {.hours_ago = -1000}};
    (void)state;
    assert_expired(rows, ARRAY_SIZE(rows), (struct restic_retention){.daily = 1}, "");
}

static int reason_of(const struct restic_errors *errors)
{
    struct err err;
    restic_errors_explain(errors, "/mnt", &err);
    return err.reason;
}

static void test_data_that_could_not_be_downloaded_is_not_damaged(void **state)
{
    struct restic_errors errors = {0};
    (void)state;
    restic_errors_add(&errors, "pack 12ab failed to download: StreamPack: connection lost");
    restic_errors_add(&errors, "Fatal: repository contains errors");
    assert_int_equal(reason_of(&errors), REASON_TARGET_UNREACHABLE);
}

static void test_a_retry_does_not_hide_damage(void **state)
{
    struct restic_errors errors = {0};
    (void)state;
    restic_errors_add(&errors, "List(data) returned error, retrying after 1s: connection lost");
    restic_errors_add(&errors, "Fatal: repository contains errors");
    assert_int_equal(reason_of(&errors), REASON_BACKUP_DAMAGED);
}

static void test_retries_end_when_they_wait_long_or_cannot_succeed(void **state)
{
    struct restic_errors errors = {0};
    (void)state;
    restic_errors_add(&errors, "Save(<data/1>) returned error, retrying after 720.1ms: EOF");
    assert_false(restic_errors_are_final(&errors, 8000));
    restic_errors_add(&errors, "Save(<data/1>) returned error, retrying after 1m2.5s: EOF");
    assert_true(restic_errors_are_final(&errors, 8000));
    restic_errors_add(&errors, "Save(<data/1>) operation successful after 7 retries");
    assert_false(restic_errors_are_final(&errors, 8000));
    restic_errors_add(&errors, "Save(<data/2>) returned error, retrying after 1s: "
                               "client.PutObject: Bucket quota exceeded");
    assert_true(restic_errors_are_final(&errors, 8000));
    assert_int_equal(reason_of(&errors), REASON_TARGET_FULL);
}

static void test_a_lock_that_vanishes_ends_the_run_for_another_try(void **state)
{
    struct restic_errors errors = {0};
    struct err err;
    (void)state;
    restic_errors_add(&errors, "Load(<lock/1a>, 0, 0) returned error, retrying after 552ms: open "
                               "/repository/locks/1a: no such file or directory");
    assert_true(restic_errors_are_final(&errors, 8000));
    assert_int_equal(restic_errors_explain(&errors, "/mnt", &err), ERR_CONFLICT);
    assert_int_equal(err.reason, REASON_TARGET_LOCKED);
}

static void test_a_long_message_keeps_its_cause(void **state)
{
    cleanup_free char *url = str_printf("/%0*d", 500, 0);
    cleanup_free char *line =
        str_printf("Fatal: Head \"https://%s\": dial tcp: connect: connection refused", url);
    struct restic_errors errors = {0};
    struct err err;
    (void)state;
    restic_errors_add(&errors, line);
    restic_errors_explain(&errors, url, &err);
    assert_true(str_ends(err.msg, "connection refused"));
}

/* Returns the path of a sparse file in the cache of @url, and keeps the cache open in *@ret_fd. */
static char *fill_cache(const struct runtime *rt, const char *url, off_t bytes, int *ret_fd)
{
    char *path = restic_cache_path(rt, url, "cache/file");
    *ret_fd = restic_cache_open(rt, url, NULL);
    assert_int_equal(file_write_fast(path, "", 0, 0600, NULL), 0);
    assert_int_equal(truncate(path, bytes), 0);
    return path;
}

static void test_a_cache_goes_when_it_is_too_large_or_unwanted_but_not_while_in_use(void **state)
{
    char directory[] = "/tmp/wherry-restic-XXXXXX";
    struct runtime rt = {.data_dir = mkdtemp(directory)};
    int small_fd, large_fd;
    cleanup_free char *small = fill_cache(&rt, "/small", 1 << 20, &small_fd);
    cleanup_free char *large = fill_cache(&rt, "/large", 2LL << 30, &large_fd);
    (void)state;
    restic_cache_close(&rt, "/large", restic_cache_open(&rt, "/large", NULL));
    restic_drop_caches(&rt, NULL, 0);
    assert_true(file_exists(large));
    restic_cache_close(&rt, "/large", large_fd);
    restic_cache_close(&rt, "/small", small_fd);
    assert_false(file_exists(large));
    restic_drop_caches(&rt, (const char *[]){"/small"}, 1);
    assert_true(file_exists(small));
    restic_drop_caches(&rt, (const char *[]){"/large"}, 1);
    assert_false(file_exists(small));
    file_remove_tree(directory, NULL);
}

static struct runtime *drop_before_lock;
static pthread_t dropper;

static void *drop_caches(void *rt)
{
    restic_drop_caches(rt, NULL, 0);
    return NULL;
}

int __real_flock(int fd, int operation);
int __wrap_flock(int fd, int operation);

/* Gives another thread the chance to drop a cache between its creation and its lock. */
int __wrap_flock(int fd, int operation)
{
    if (operation == LOCK_SH && drop_before_lock) {
        assert_int_equal(pthread_create(&dropper, NULL, drop_caches, drop_before_lock), 0);
        drop_before_lock = NULL;
        usleep(100 * 1000);
    }
    return __real_flock(fd, operation);
}

static void test_a_cache_is_not_dropped_while_it_is_being_created(void **state)
{
    char directory[] = "/tmp/wherry-restic-XXXXXX";
    struct runtime rt = {.data_dir = mkdtemp(directory)};
    cleanup_free char *cache = restic_cache_path(&rt, "/new", "cache");
    (void)state;
    drop_before_lock = &rt;
    int fd = restic_cache_open(&rt, "/new", NULL);
    assert_int_equal(pthread_join(dropper, NULL), 0);
    assert_true(fd >= 0);
    assert_true(file_exists(cache));
    restic_cache_close(&rt, "/new", fd);
    file_remove_tree(directory, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_retention_keeps_the_last_snapshot_of_each_period),
        cmocka_unit_test(test_retention_spares_images_other_clusters_and_the_last_of_each_path),
        cmocka_unit_test(test_a_snapshot_from_the_future_displaces_none),
        cmocka_unit_test(test_data_that_could_not_be_downloaded_is_not_damaged),
        cmocka_unit_test(test_a_retry_does_not_hide_damage),
        cmocka_unit_test(test_retries_end_when_they_wait_long_or_cannot_succeed),
        cmocka_unit_test(test_a_long_message_keeps_its_cause),
        cmocka_unit_test(test_a_lock_that_vanishes_ends_the_run_for_another_try),
        cmocka_unit_test(test_a_cache_is_not_dropped_while_it_is_being_created),
        cmocka_unit_test(test_a_cache_goes_when_it_is_too_large_or_unwanted_but_not_while_in_use),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
