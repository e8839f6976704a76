/* SPDX-License-Identifier: Apache-2.0 */
/* What two files share. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/delta/chunks.h"

enum {
    SIZE = 1 << 20,
    FILE_BYTES = 4096, /* in a tar, with its header */
};

static unsigned char before[SIZE], after[SIZE];

static void fill(unsigned char *data, uint64_t seed)
{
    for (size_t i = 0; i < SIZE; i++) {
        seed = seed * 6364136223846793005 + 1;
        data[i] = (unsigned char)(seed >> 56);
    }
}

/* Checks that the runs make the new file. */
static int64_t new_bytes(void)
{
    cleanup_buf struct buf list = BUF_INIT;
    struct chunk_index index = {0};
    struct chunk_runs runs = {0};
    int64_t at = 0;
    for (size_t half = 0; half < SIZE; half += SIZE / 2) {
        chunks_list(before + half, SIZE / 2, &list);
        assert_true(chunk_index_add(&index, list.data, list.len));
        buf_reset(&list);
    }
    chunks_list(after, SIZE, &list);
    assert_true(chunk_index_match(&index, list.data, list.len, SIZE, &runs));
    for (size_t i = 0; i < runs.n; at += runs.runs[i++].size)
        if (runs.runs[i].from >= 0)
            assert_memory_equal(after + at, before + runs.runs[i].from, (size_t)runs.runs[i].size);
    assert_int_equal(at, SIZE);
    free(runs.runs);
    free(index.chunks);
    return SIZE - runs.found;
}

static void an_insertion_costs_only_the_chunks_around_it(void **state)
{
    (void)state;
    fill(before, 1);
    fill(after, 2);
    assert_int_equal(new_bytes(), SIZE);
    memcpy(after + 77, before, SIZE - 77);
    assert_in_range(new_bytes(), 77, SIZE / 16);
}

static void new_time_stamps_cost_only_the_headers(void **state)
{
    (void)state;
    fill(before, 1);
    for (size_t at = 0; at < SIZE; at += FILE_BYTES)
        memcpy(before + at + 257, "ustar", sizeof("ustar"));
    memcpy(after, before, SIZE);
    for (size_t at = 0; at < SIZE; at += FILE_BYTES)
        after[at + 140]++;
    assert_int_equal(new_bytes(), SIZE / FILE_BYTES * 512);
}

static void a_list_that_does_not_fit_is_refused(void **state)
{
    unsigned char list[40] = {9};
    struct chunk_index index = {0};
    struct chunk_runs runs = {0};
    (void)state;
    assert_false(chunk_index_match(&index, list, 19, 9, &runs));
    assert_false(chunk_index_match(&index, list, 20, 8, &runs));
    assert_false(chunk_index_match(&index, list, 40, 9, &runs));
    assert_true(chunk_index_match(&index, list, 20, 9, &runs));
    list[3] = 0xff;
    assert_false(chunk_index_add(&index, list, 20));
    free(runs.runs);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_insertion_costs_only_the_chunks_around_it),
        cmocka_unit_test(new_time_stamps_cost_only_the_headers),
        cmocka_unit_test(a_list_that_does_not_fit_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
