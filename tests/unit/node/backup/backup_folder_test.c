/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a member's own backups: whole, private, and no more than are to be kept. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/fs/file.h"
#include "base/mem.h"
#include "node/backup/state/backup_folder.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static char root[64];

static int setup(void **state)
{
    snprintf(root, sizeof(root), "/tmp/wherry-backup-XXXXXX");
    *state = root;
    return mkdtemp(root) ? 0 : -1;
}

static int teardown(void **state)
{
    struct err err;
    return file_remove_tree(*state, &err);
}

static int write_one(const char *folder, bool make, const char *node, int64_t index, int64_t keep,
                     struct err *err)
{
    cleanup_buf struct buf content = BUF_INIT;
    struct backup_file file = {.cluster = "f1aae353", .at_ms = index * 1000, .index = index};
    str_fill(file.node, sizeof(file.node), node);
    buf_printf(&content, "state %d", (int)index);
    return backup_folder_write(folder, make, &file, &content, keep, err);
}

static void must_write(const char *folder, const char *node, int64_t index, int64_t keep)
{
    struct err err;
    if (write_one(folder, true, node, index, keep, &err) < 0)
        fail_msg("%s", err.msg);
}

static void assert_indexes(const char *folder, const char *node, const char *expected)
{
    cleanup_buf struct buf got = BUF_INIT;
    struct backup_file *files;
    struct err err;
    size_t n;
    assert_int_equal(backup_folder_list(folder, node, &files, &n, &err), 0);
    buf_puts(&got, "");
    for (size_t i = 0; i < n; i++)
        buf_printf(&got, "%s%d", i ? " " : "", (int)files[i].index);
    free(files);
    assert_string_equal(got.data, expected);
}

static void put(const char *folder, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    struct err err;
    assert_int_equal(file_write_fast(path, "x", 1, 0644, &err), 0);
}

static bool is_there(const char *folder, const char *name)
{
    cleanup_free char *path = str_printf("%s/%s", folder, name);
    return file_exists(path);
}

static void the_oldest_go_and_nothing_else(void **state)
{
    cleanup_free char *folder = str_printf("%s/backups", (char *)*state);
    assert_indexes(folder, "n1", "");
    must_write(folder, "n1", 10, 2);
    must_write(folder, "n2", 11, 2);
    put(folder, "before-upgrade.backup");
    put(folder, "00000000-20200101T000000Z-1-n1.backup"); /* of another cluster */
    put(folder, "f1aae353-20200101T000000Z-1-n1.backup.tmp.77.77");
    put(folder, "f1aae353-20200101T000000Z-1-n2.backup.tmp.77.77"); /* n2 may be writing it */
    put(folder, "00000000-20200101T000000Z-1-n1.backup.tmp.77.77"); /* … or another cluster's n1 */
    must_write(folder, "n1", 20, 2);
    must_write(folder, "n1", 30, 2);
    assert_indexes(folder, "n1", "30 20 1");
    assert_indexes(folder, "n2", "11");
    assert_true(is_there(folder, "before-upgrade.backup"));
    assert_false(is_there(folder, "f1aae353-20200101T000000Z-1-n1.backup.tmp.77.77"));
    assert_true(is_there(folder, "f1aae353-20200101T000000Z-1-n2.backup.tmp.77.77"));
    assert_true(is_there(folder, "00000000-20200101T000000Z-1-n1.backup.tmp.77.77"));
    /* Whatever the others are called, what was written now stays. */
    must_write(folder, "n1", 15, 1);
    assert_indexes(folder, "n1", "15 1");
}

static void only_the_owner_reads_them(void **state)
{
    cleanup_free char *folder = str_printf("%s/backups", (char *)*state);
    cleanup_free char *path = str_printf("%s/f1aae353-19700101T000010Z-10-n1.backup", folder);
    cleanup_buf struct buf content = BUF_INIT;
    struct stat st;
    struct err err;
    must_write(folder, "n1", 10, 2);
    assert_int_equal(stat(path, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0600);
    assert_int_equal(stat(folder, &st), 0);
    assert_int_equal(st.st_mode & 0777, 0700);
    assert_int_equal(file_read(path, 100, &content, &err), 0);
    buf_putc(&content, '\0');
    assert_string_equal(content.data, "state 10");
}

static void a_given_folder_is_not_made(void **state)
{
    cleanup_free char *folder = str_printf("%s/nas", (char *)*state);
    struct err err;
    assert_int_equal(write_one(folder, false, "n1", 10, 2, &err), ERR_NOTFOUND);
    assert_non_null(strstr(err.msg, "create or mount it"));
    assert_false(file_exists(folder));
    put(*state, "nas");
    assert_int_equal(write_one(folder, false, "n1", 10, 2, &err), ERR_INVALID);
    assert_int_equal(write_one(folder, true, "n1", 10, 2, &err), ERR_EXISTS);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_oldest_go_and_nothing_else, setup, teardown),
        cmocka_unit_test_setup_teardown(only_the_owner_reads_them, setup, teardown),
        cmocka_unit_test_setup_teardown(a_given_folder_is_not_made, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
