/* SPDX-License-Identifier: Apache-2.0 */
/* Keys and tokens as editors and shells save them. */
#include "base/text/text_file.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <setjmp.h>
#include <stdarg.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

enum encoding {
    UTF8,
    UTF8_MARKED,
    LITTLE,
    LITTLE_MARKED,
    BIG,
    BIG_MARKED,
    ENCODINGS
};

/* Make the ASCII @text the standard input. The caller closes the result to end it. */
static int give(const char *text, enum encoding encoding)
{
    static const char *const marks[ENCODINGS] = {
        [UTF8_MARKED] = "\xef\xbb\xbf", [LITTLE_MARKED] = "\xff\xfe", [BIG_MARKED] = "\xfe\xff"};
    cleanup_buf struct buf saved = BUF_INIT;
    int fds[2];
    buf_puts(&saved, str_or_empty(marks[encoding]));
    for (; *text; text++)
        buf_append(&saved, (char[]){0, *text, 0} + (encoding < BIG), encoding < LITTLE ? 1 : 2);
    /* A read that would wait for more fails the test. */
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds), 0);
    assert_int_equal(fd_write_all(fds[1], saved.data, saved.len), 0);
    assert_int_equal(dup2(fds[0], STDIN_FILENO), STDIN_FILENO);
    close(fds[0]);
    return fds[1];
}

static void assert_line(const char *expected)
{
    cleanup_free char *line = NULL;
    struct err err;
    if (text_file_read_line("-", 8, &line, &err) < 0)
        fail_msg("%s", err.msg);
    assert_string_equal(line, expected);
}

static void a_secret_is_the_first_line_with_text(void **state)
{
    static const char *const forms[] = {"pass 123",       "pass 123\n",      "pass 123\r\n",
                                        " pass 123 \t\n", "\n \r\npass 123", "pass 123\rnote\r"};
    (void)state;
    for (enum encoding encoding = 0; encoding < ENCODINGS; encoding++)
        for (size_t i = 0; i < ARRAY_SIZE(forms); i++) {
            close(give(forms[i], encoding));
            assert_line("pass 123");
        }
}

static void each_line_is_read_without_waiting_for_the_next(void **state)
{
    (void)state;
    for (enum encoding encoding = 0; encoding < ENCODINGS; encoding++) {
        cleanup_close int writer = give("url\r\n\r\ntoken\r\n", encoding);
        assert_line("url");
        assert_line("token");
    }
}

static void a_key_has_trimmed_lines(void **state)
{
    (void)state;
    for (enum encoding encoding = 0; encoding < ENCODINGS; encoding++) {
        cleanup_free char *key = NULL;
        close(give("\r\nBEGIN KEY \r\r\n  abc\t\r\nEND KEY", encoding));
        assert_int_equal(text_file_read_trimmed("-", 100, &key, NULL), 0);
        assert_string_equal(key, "BEGIN KEY\nabc\nEND KEY\n");
    }
    cleanup_free char *joined = NULL;
    close(give("one\n\xef\xbb\xbftwo\n", UTF8_MARKED));
    assert_int_equal(text_file_read_trimmed("-", 100, &joined, NULL), 0);
    assert_string_equal(joined, "one\ntwo\n");
}

static void other_text_keeps_its_blanks(void **state)
{
    cleanup_buf struct buf text = BUF_INIT;
    (void)state;
    close(give("\r\n A=b \r\n", LITTLE_MARKED));
    assert_int_equal(text_file_read("-", 100, &text, NULL), 0);
    assert_string_equal(text.data, "\n A=b \n");
}

static void bytes_are_read_unchanged(void **state)
{
    cleanup_buf struct buf bytes = BUF_INIT;
    (void)state;
    close(give("a\r", LITTLE_MARKED));
    assert_int_equal(text_file_read_bytes("-", 6, &bytes, NULL), 0);
    assert_int_equal(bytes.len, 6);
    assert_memory_equal(bytes.data, "\xff\xfe\x61\0\r\0", 7);
}

static void what_is_no_small_text_is_refused(void **state)
{
    cleanup_buf struct buf text = BUF_INIT;
    char *line = NULL;
    (void)state;
    assert_int_equal(text_file_read("/dev/zero", 100, &text, NULL), ERR_TOOBIG);
    assert_int_equal(text_file_read_line("/dev/zero", 8, &line, NULL), ERR_TOOBIG);
    assert_int_equal(text_file_read_line("/dev/null", 8, &line, NULL), ERR_INVALID);
    assert_int_equal(text_file_read_trimmed("/proc/self/auxv", 4096, &line, NULL), ERR_INVALID);
    assert_int_equal(text_file_read_trimmed("/proc/self/none", 8, &line, NULL), ERR_NOTFOUND);
    close(give("123456789\n", UTF8));
    assert_int_equal(text_file_read_line("-", 8, &line, NULL), ERR_TOOBIG);
    assert_null(line);
    assert_int_equal(text.len, 0);
    close(give(" \n", UTF8));
    assert_line("");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_secret_is_the_first_line_with_text),
        cmocka_unit_test(each_line_is_read_without_waiting_for_the_next),
        cmocka_unit_test(a_key_has_trimmed_lines),
        cmocka_unit_test(other_text_keeps_its_blanks),
        cmocka_unit_test(bytes_are_read_unchanged),
        cmocka_unit_test(what_is_no_small_text_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
