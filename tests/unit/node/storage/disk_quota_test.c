/* SPDX-License-Identifier: Apache-2.0 */
/* The arithmetic of disk quotas, which tasks are stopped, and the size of a hostile tree. */
#include "base/base.h"
#include "base/fs/file.h"
#include "node/storage/usage/disk_growth.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#define MIB (INT64_C(1) << 20)

static void test_the_tightest_quota_counts_on_all_nodes(void **unused)
{
    char *both[] = {"a", "b"};
    struct disk_limit limits[] = {{"stack a", both, 1, .bytes = 100 * MIB, .files = 10000},
                                  {"token t", both, 2, .bytes = 200 * MIB, .files = 10000}};
    struct disk_use first[] = {{.stack = "a", .bytes = 30 * MIB},
                               {.stack = "c", .bytes = 999 * MIB}};
    struct disk_use second[] = {{.stack = "a", .bytes = 40 * MIB}, {.stack = "b"}};
    struct disk_report reports[] = {{.id = 1, .stacks = first, .stacks_n = 2},
                                    {.id = 2, .stacks = second, .stacks_n = 2}};
    const struct disk_balance balance = {limits, 2, reports, 2};
    (void)unused;
    assert_null(disk_balance_room(&balance, "c").limit);
    assert_int_equal(disk_balance_room(&balance, "a").left.bytes, 30 * MIB);
    assert_int_equal(disk_balance_room(&balance, "b").left.bytes, 130 * MIB);
    second[1].bytes = 129 * MIB;
    assert_ptr_equal(disk_balance_room(&balance, "a").limit, &limits[1]);
    assert_int_equal(disk_balance_room(&balance, "a").level, DISK_FULL);
    second[1] = (struct disk_use){.stack = "b", .files = 10001};
    assert_int_equal(disk_balance_room(&balance, "a").level, DISK_OVER);
}

static void on_stop(void *arg, int64_t task_id)
{
    *(unsigned *)arg |= 1U << task_id;
}

/* Task 1 writes to a volume and task 2 to its log. Returns the stopped ones as bits. */
static unsigned scan(struct disk_growth *growth, int64_t volume_kib, int64_t log_kib)
{
    struct disk_scan s = {.used.bytes = (volume_kib + log_kib) << 10};
    struct disk_room room = {.left.bytes = 100 * MIB - s.used.bytes, .margin = {MIB, 100}};
    unsigned stopped = 0;
    room.level = room.left.bytes < 0 ? DISK_OVER : DISK_BELOW;
    for (int64_t task = 1; task <= 2; task++) {
        struct disk_part part = {.path = str_copy(task == 1 ? "volume" : "log"),
                                 .size.bytes = (task == 1 ? volume_kib : log_kib) << 10};
        LIST_ADD(part.writers) = task;
        ARRAY_ADD(s.parts.all, s.parts.n) = part;
    }
    disk_growth_update(growth, &s, &room, on_stop, &stopped);
    disk_parts_release(&s.parts);
    return stopped;
}

static void test_only_growth_beyond_the_quota_stops_its_cause(void **unused)
{
    struct disk_growth growth = {0};
    (void)unused;
    assert_int_equal(scan(&growth, 1000, 0), 0);
    assert_int_equal(scan(&growth, 500000, 0), 0);
    assert_int_equal(scan(&growth, 500600, 10), 0);
    assert_int_equal(scan(&growth, 501200, 20), 1U << 1); /* small steps add up */
    assert_int_equal(scan(&growth, 300000, 20), 0);
    assert_int_equal(scan(&growth, 300000, 2000), 1U << 2); /* from the lowest size */
    assert_int_equal(scan(&growth, 1000, 0), 0);
    assert_int_equal(scan(&growth, 900000, 0), 0);
    disk_growth_release(&growth);
}

static void test_no_depth_hides_a_file(void **unused)
{
    enum {
        DEPTH = 3000, /* longer than PATH_MAX, and than the limit of open files */
    };
    char top[] = "/tmp/wherry-tree-XXXXXX";
    struct tree_size empty = {0}, full = {0};
    (void)unused;
    assert_non_null(mkdtemp(top));
    int dir = open(top, O_RDONLY | O_CLOEXEC);
    assert_int_equal(symlinkat("/", dir, "link"), 0);
    for (int i = 0; i < DEPTH; i++) {
        cleanup_close int parent = dir;
        assert_int_equal(mkdirat(parent, "d", 0700), 0);
        dir = openat(parent, "d", O_RDONLY | O_CLOEXEC);
    }
    tree_size_add(top, NULL, &empty);
    cleanup_close int file = openat(dir, "file", O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(posix_fallocate(file, 0, MIB), 0);
    assert_int_equal(linkat(dir, "file", dir, "same", 0), 0);
    tree_size_add(top, NULL, &full);
    assert_int_equal(unlinkat(dir, "file", 0) | unlinkat(dir, "same", 0), 0);
    for (int i = 0; i < DEPTH; i++) {
        cleanup_close int child = dir;
        dir = openat(child, "..", O_RDONLY | O_CLOEXEC);
        assert_int_equal(unlinkat(dir, "d", AT_REMOVEDIR), 0);
    }
    close(dir);
    assert_int_equal(file_remove_tree(top, NULL), 0);
    assert_int_equal(full.files, DEPTH + 4);
    assert_int_equal(full.special, 1);
    assert_in_range(full.bytes - empty.bytes, MIB, MIB + MIB / 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_tightest_quota_counts_on_all_nodes),
        cmocka_unit_test(test_only_growth_beyond_the_quota_stops_its_cause),
        cmocka_unit_test(test_no_depth_hides_a_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
