/* SPDX-License-Identifier: Apache-2.0 */
/* Building, copying and reading the CRI's messages. */
#include "runtime/cri/common/cri_message.h"

#include "base/base.h"

#include <setjmp.h>

#include <cmocka.h>

static void test_a_clone_outlives_its_source_and_can_grow(void **state)
{
    (void)state;
    struct arena first = {0};
    cleanup_arena struct arena second = {0};
    CRI(PodSandboxConfig) *config = CRI_NEW(&first, PodSandboxConfig);
    for (int i = 0; i < 3001; i++)
        CRI_MAP_PUT(&first, config, labels, arena_printf(&first, "key%d", i), "old");
    CRI(PodSandboxConfig) *copy = CRI_CLONE(&second, config);
    arena_release(&first);
    CRI_MAP_PUT(&second, copy, labels, "key7", "new");
    assert_int_equal(copy->n_labels, 3002);
    assert_string_equal(CRI_MAP_GET(copy, labels, "key0"), "old");
    assert_string_equal(CRI_MAP_GET(copy, labels, "key7"), "new");
    assert_null(CRI_MAP_GET(copy, labels, "key"));

    CRI(PodSandboxFilter) *filter = CRI_NEW(&second, PodSandboxFilter);
    assert_true(CRI_LABELS_MATCH(filter, copy));
    CRI_MAP_PUT(&second, filter, label_selector, "key3000", "old");
    assert_true(CRI_LABELS_MATCH(filter, copy));
    CRI_MAP_PUT(&second, filter, label_selector, "missing", "");
    assert_false(CRI_LABELS_MATCH(filter, copy));
}

static void test_invalid_text_is_replaced(void **state)
{
    (void)state;
    cleanup_arena struct arena arena = {0};
    CRI(ListImagesResponse) *list = CRI_NEW(&arena, ListImagesResponse);
    CRI(Image) *image = CRI_ADD(&arena, list, images);
    image->username = "cut \xc3";
    CRI_APPEND(&arena, image, repo_tags, "caf\xc3\xa9");
    CRI_APPEND(&arena, image, repo_tags, "\xed\xa0\x80 \xff");
    cri_message_fix_text(&arena, &list->base);
    assert_string_equal(image->username, "cut ?");
    assert_string_equal(image->repo_tags[0], "caf\xc3\xa9");
    assert_string_equal(image->repo_tags[1], "??? ?");
}

static int read_container(const char *data, size_t len)
{
    cleanup_arena struct arena arena = {0};
    struct err err = {0};
    void *message = cri_message_unpack(&arena, CRI_DESCRIPTOR(ContainerConfig), data, len, &err);
    assert_true(!message == (err.code != 0));
    return err.code;
}
#define READ_CONTAINER(literal) read_container(literal, sizeof(literal) - 1)

static void test_ambiguous_bytes_are_refused(void **state)
{
    (void)state;
    assert_int_equal(read_container(NULL, 0), 0);
    assert_int_equal(READ_CONTAINER("\x0a\x03\x0a\x01x"), 0);
    assert_int_equal(READ_CONTAINER("\x0a\x03\x0a\x01\0"), ERR_INVALID); /* a zero in a name */
    assert_int_equal(READ_CONTAINER("\x0a\x00\x0a\x00"), ERR_INVALID);   /* metadata twice */
    assert_int_equal(READ_CONTAINER("\x3a\x00\x3a\x00"), 0);             /* two mounts */
    assert_int_equal(READ_CONTAINER("\x0a\x03\x0a\x02x"), ERR_INVALID); /* longer than its parent */
    assert_int_equal(READ_CONTAINER("\x08\x01"), ERR_INVALID);          /* a number as metadata */
    assert_int_equal(READ_CONTAINER("\x80\x00\x01"), ERR_INVALID);      /* field 0 */
}

static void test_small_elements_cannot_fill_the_memory(void **state)
{
    (void)state;
    cleanup_buf struct buf mounts = BUF_INIT;
    for (int i = 0; i < 1000000; i++)
        buf_append(&mounts, "\x3a\x00", 2);
    assert_int_equal(read_container(mounts.data, mounts.len), ERR_TOOBIG);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_clone_outlives_its_source_and_can_grow),
        cmocka_unit_test(test_invalid_text_is_replaced),
        cmocka_unit_test(test_ambiguous_bytes_are_refused),
        cmocka_unit_test(test_small_elements_cannot_fill_the_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
