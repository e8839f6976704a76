/* SPDX-License-Identifier: Apache-2.0 */
/* Files as tokens, and back. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/delta/chunks.h"
#include "base/delta/gzip.h"

#define NUMBERS "seq 1 7 9000000"

/* "abcabcabc\xff" */
static const char tiny[] = "\x1f\x8b\x08\0\0\0\0\0\0\x03\x4b\x4c\x4a\x4e\x04\xa3\xff\x00TRAILER.";

static void run(const char *command, struct buf *out)
{
    FILE *pipe = popen(command, "r");
    assert_non_null(pipe);
    for (size_t n; (n = fread(buf_reserve(out, 1 << 16), 1, 1 << 16, pipe)) > 0;)
        out->len += n;
    assert_int_equal(pclose(pipe), 0);
}

/* Checks the way back. Returns the bytes of tokens that @old lacks, and adds them to it. */
static int64_t round_trip(const struct buf *file, struct chunk_index *old)
{
    cleanup_buf struct buf window = BUF_INIT;
    cleanup_buf struct buf bytes = BUF_INIT;
    int64_t place = 0, lacking = 0;
    for (size_t at = 0; at < file->len; at += bytes.len) {
        cleanup_buf struct buf list = BUF_INIT;
        struct chunk_runs runs = {0};
        size_t left = file->len - at;
        gzip_unfold(file->data + at, left < GZIP_TOKENS_INPUT ? left : GZIP_TOKENS_INPUT, place,
                    &window);
        assert_true(gzip_fold(window.data, window.len, &bytes) && bytes.len > 0);
        assert_memory_equal(bytes.data, file->data + at, bytes.len);
        place = gzip_next_place(window.data, window.len);
        assert_int_equal(gzip_place_offset(place), at + bytes.len);
        if (!old)
            continue;
        chunks_list_fine(window.data, window.len, &list);
        assert_true(chunk_index_match(old, list.data, list.len, (int64_t)window.len, &runs));
        assert_true(chunk_index_add(old, list.data, list.len));
        lacking += (int64_t)window.len - runs.found;
        free(runs.runs);
    }
    return lacking;
}

static void an_insertion_stays_small(void **state)
{
    cleanup_buf struct buf before = BUF_INIT;
    cleanup_buf struct buf after = BUF_INIT;
    struct chunk_index old = {0};
    (void)state;
    run(NUMBERS " | gzip -4", &before);
    run("{ seq 1000; " NUMBERS "; } | gzip -4", &after);
    assert_true(before.len > GZIP_TOKENS_INPUT);
    assert_true(round_trip(&before, &old) > (int64_t)before.len / 2);
    assert_in_range(round_trip(&after, &old), 1, after.len / 20);
    free(old.chunks);
}

static void any_file_comes_back(void **state)
{
    cleanup_buf struct buf file = BUF_INIT;
    (void)state;
    run("seq 50000 | gzip; echo between; seq 50000 | gzip | gzip; seq 30000; echo short | gzip;"
        "head -c 9000000 /dev/zero | gzip -1; seq 50000 | gzip | head -c 50000",
        &file);
    round_trip(&file, NULL);
    for (size_t at = 11; at < file.len; at += file.len / 20) {
        file.data[at] ^= 0x55;
        round_trip(&file, NULL);
    }
}

/* Bundles that are out there depend on it. */
static void the_form_stays(void **state)
{
    static const char expected[] = "\x1f\x8b\x08\0\0\0\0\0\0\x03"
                                   "abca\xff\0\x02\x02\xff\x80TRAILER."
                                   "\0\0\0\0\0\0\0"
                                   "\0\0\0\x0a\0\0\0"
                                   "\x02\x03\0\x0a\0\0\0\x03"
                                   "\0\x01\0\x08\0\0\0\0"
                                   "\x1c\0\0\0\xa0\x01\0\0\0\0\0\0";
    cleanup_buf struct buf window = BUF_INIT;
    (void)state;
    gzip_unfold(tiny, sizeof(tiny) - 1, 0, &window);
    assert_int_equal(window.len, sizeof(expected) - 1);
    assert_memory_equal(window.data, expected, window.len);
}

static void a_malformed_window_is_refused(void **state)
{
    cleanup_buf struct buf window = BUF_INIT;
    cleanup_buf struct buf bytes = BUF_INIT;
    (void)state;
    gzip_unfold(tiny, sizeof(tiny) - 1, 0, &window);
    for (size_t len = 0; len < window.len; len++)
        assert_false(gzip_fold(window.data, len, &bytes) && bytes.len > 0);
    *(char *)memmem(window.data, window.len, "\x80TRAILER", 8) = 0; /* half a match */
    assert_false(gzip_fold(window.data, window.len, &bytes));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_insertion_stays_small),
        cmocka_unit_test(any_file_comes_back),
        cmocka_unit_test(the_form_stays),
        cmocka_unit_test(a_malformed_window_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
