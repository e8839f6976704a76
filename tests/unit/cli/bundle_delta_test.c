/* SPDX-License-Identifier: Apache-2.0 */
/* A difference gives back its bundle, and a small one cannot fill the disk. */
#include "cli/machine/bundle_delta.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    BASE_BYTES = 200000,
};

static char root[64], base[96], whole[96], changes[96];
static unsigned char noise[BASE_BYTES];
static struct err err;

static int begin(void **state)
{
    (void)state;
    str_fill(root, sizeof(root), "/tmp/wherry-difference-XXXXXX");
    if (!mkdtemp(root))
        return -1;
    snprintf(base, sizeof(base), "%s/base", root);
    snprintf(whole, sizeof(whole), "%s/whole", root);
    snprintf(changes, sizeof(changes), "%s/changes", root);
    uint64_t x = 1;
    for (size_t i = 0; i < sizeof(noise); i++) {
        x = x * 6364136223846793005U + 1442695040888963407U;
        noise[i] = (unsigned char)(x >> 56);
    }
    return file_write_fast(base, noise, sizeof(noise), 0600, &err);
}

static int end(void **state)
{
    (void)state;
    return file_remove_tree(root, NULL);
}

static int create(const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    check(fd >= 0);
    return fd;
}

/* The bundle is @n times the base. Returns the size of the difference. */
static int64_t write_repeats(int n)
{
    cleanup_close int whole_fd = create(whole);
    cleanup_close int fd = create(changes);
    for (int i = 0; i < n; i++)
        assert_int_equal(fd_write_all(whole_fd, noise, sizeof(noise)), 0);
    assert_int_equal(bundle_delta_write(whole_fd, base, fd, &err), 0);
    return lseek(fd, 0, SEEK_END);
}

static void assert_comes_back(void)
{
    char expected[DIGEST_TEXT], got[DIGEST_TEXT];
    cleanup_close int whole_fd = open(whole, O_RDONLY | O_CLOEXEC);
    cleanup_close int fd = -1;
    assert_int_equal(bundle_delta_apply(changes, NULL, root, &fd, &err), 0);
    assert_int_equal(digest_file_text(whole_fd, expected, &err), 0);
    assert_int_equal(digest_file_text(fd, got, &err), 0);
    assert_string_equal(got, expected);
}

static void repeats_are_copied_from_the_base(void **state)
{
    (void)state;
    assert_in_range(write_repeats(BUNDLE_COPIES_MAX - 1), 1, BASE_BYTES);
    assert_comes_back();
}

static void the_writer_keeps_to_the_limit(void **state)
{
    (void)state;
    assert_true(write_repeats(2 * BUNDLE_COPIES_MAX) > (int64_t)BUNDLE_COPIES_MAX * BASE_BYTES);
    assert_comes_back();
}

static void too_many_copies_are_refused(void **state)
{
    (void)state;
    cleanup_buf struct buf data = BUF_INIT;
    cleanup_close int fd = -1;
    write_repeats(2);
    assert_int_equal(file_read(changes, BASE_BYTES, &data, &err), 0);
    for (int i = 0; i < BUNDLE_COPIES_MAX; i++) {
        buf_putc(&data, 'B');
        buf_put_u32(&data, BASE_BYTES);
        buf_put_u64(&data, 0);
        buf_put_u32(&data, 0);
    }
    assert_int_equal(file_write_fast(changes, data.data, data.len, 0600, &err), 0);
    assert_int_equal(bundle_delta_apply(changes, NULL, root, &fd, &err), ERR_TOOBIG);
    assert_non_null(strstr(err.msg, "over 32 times"));
}

static void a_difference_that_was_cut_short_is_damaged(void **state)
{
    (void)state;
    int64_t size = write_repeats(2);
    for (int64_t cut = 1; cut < 100; cut++) {
        cleanup_close int fd = -1;
        assert_int_equal(truncate(changes, size - cut), 0);
        assert_int_equal(bundle_delta_apply(changes, NULL, root, &fd, &err), ERR_CORRUPT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(repeats_are_copied_from_the_base),
        cmocka_unit_test(the_writer_keeps_to_the_limit),
        cmocka_unit_test(too_many_copies_are_refused),
        cmocka_unit_test(a_difference_that_was_cut_short_is_damaged),
    };
    return cmocka_run_group_tests(tests, begin, end);
}
