/* SPDX-License-Identifier: Apache-2.0 */
/* What the allocator does with large blocks: for a small daemon, and while transfers go on. */
#include "base/err.h"
#include "base/mem.h"
#include "base/text/str_shorten.h"

#include <malloc.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

enum {
    PIECE = 256 << 10,
    HUGE_BYTES = 8 << 20,
};

/* True when a block of @size bytes is one that the kernel maps for it alone. */
static bool is_mapped(size_t size)
{
    size_t before = mallinfo2().hblks;
    void *p = mem_resize(NULL, size, 1);
    bool mapped = mallinfo2().hblks > before;
    free(p);
    return mapped;
}

static void test_reuse_until_trim(void **state)
{
    (void)state;
    mem_reuse(); /* not tuned: the allocator of a short program is left alone */
    assert_true(mem_was_reused());
    assert_false(mem_was_reused());
    mem_tune();
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip(); /* their allocator is another one */
#endif
    assert_true(is_mapped(PIECE));
    mem_reuse();
    assert_true(mem_was_reused());
    assert_false(is_mapped(PIECE));
    assert_true(is_mapped(HUGE_BYTES));
    mem_trim();
    assert_false(mem_was_reused());
    assert_true(is_mapped(PIECE));
    mem_reuse();
    assert_false(is_mapped(PIECE));
    mem_trim();
}

/* What was kept goes back with the trim: the end of the heap is small again. */
static void test_trim_gives_back(void **state)
{
    (void)state;
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip();
#endif
    void *pieces[16];
    mem_tune();
    mem_reuse();
    for (size_t i = 0; i < 16; i++)
        pieces[i] = mem_resize(NULL, PIECE, 1);
    for (size_t i = 0; i < 16; i++)
        free(pieces[i]);
    assert_true(mallinfo2().keepcost >= (size_t)16 * PIECE);
    mem_trim();
    assert_true(mallinfo2().keepcost < PIECE);
}

static void *work_and_end(void *ret_kept)
{
    void *pieces[16];
    mem_reuse();
    for (size_t i = 0; i < 16; i++)
        pieces[i] = mem_resize(NULL, PIECE, 1);
    for (size_t i = 0; i < 16; i++)
        free(pieces[i]);
    *(size_t *)ret_kept = mallinfo2().arena;
    mem_thread_end();
    return NULL;
}

/* The trim does not reach the end of another thread's arena. */
static void test_a_thread_gives_back_as_it_ends(void **state)
{
    (void)state;
#if defined(__SANITIZE_ADDRESS__) || defined(__SANITIZE_THREAD__)
    skip();
#endif
    pthread_t thread;
    size_t kept;
    mem_tune();
    assert_int_equal(pthread_create(&thread, NULL, work_and_end, &kept), 0);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_true(mallinfo2().arena + (size_t)15 * PIECE <= kept);
}

/* What was to be done and the cause stay. */
static void test_long_messages_lose_their_middle(void **state)
{
    char text[20];
    struct err err;
    (void)state;
    str_shorten(text, sizeof(text), "as long as it may b");
    assert_string_equal(text, "as long as it may b");
    str_shorten(text, sizeof(text), "pull the image: there is no room");
    assert_string_equal(text, "pull ... is no room");
    /* No half words. */
    str_shorten(text, sizeof(text), "an image is missing entirely");
    assert_string_equal(text, "an ... entirely");
    /* No half characters. */
    str_shorten(text, sizeof(text), "aaa\u00fcbbbbbbbbbbbbbbbb\u00fcccccccccc");
    assert_string_equal(text, "aaa ... ccccccccc");
    err_set(&err, ERR_NOSPACE, "there is no room for images left at %0150d", 7);
    err_wrap(&err, "registry example.com");
    assert_int_equal(err_wrap(&err, "pull %0100d", 7), ERR_NOSPACE);
    assert_in_range(strlen(err.msg), sizeof(err.msg) - 8, sizeof(err.msg) - 1);
    assert_true(str_starts(err.msg, "pull 000"));
    assert_non_null(strstr(err.msg, " ... "));
    assert_true(str_ends(err.msg, "0007"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_reuse_until_trim),
        cmocka_unit_test(test_trim_gives_back),
        cmocka_unit_test(test_a_thread_gives_back_as_it_ends),
        cmocka_unit_test(test_long_messages_lose_their_middle),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
