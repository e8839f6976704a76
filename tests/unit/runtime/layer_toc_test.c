/* SPDX-License-Identifier: Apache-2.0 */
/* Tables of contents, in layers that skopeo 1.9 and ctr-remote 0.12 wrote. Of their four files one
 * is longer in the second version. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/image_helper/registry/layer_toc.h"

static bool find(const struct buf *layer, struct layer_toc *toc)
{
    return layer_toc_find(layer->data + layer->len - TOC_FOOTER, (int64_t)layer->len, toc);
}

static void load(const char *kind, int version, struct buf *layer, struct layer_toc *toc)
{
    cleanup_free char *path = str_printf("tests/fuzz/corpus/difference/%s-%d", kind, version);
    assert_int_equal(file_read(path, 1 << 20, layer, NULL), 0);
    assert_true(find(layer, toc) && layer_toc_read(layer->data + toc->offset, toc));
}

/* Checks that pieces with one key have the same bytes. */
static int64_t shared_percent(const char *kind)
{
    cleanup_buf struct buf before = BUF_INIT;
    cleanup_buf struct buf after = BUF_INIT;
    struct layer_toc old = {0}, new = {0};
    int64_t shared = 0;
    load(kind, 1, &before, &old);
    load(kind, 2, &after, &new);
    for (const struct layer_toc_piece *n = new.pieces; n < new.pieces + new.n; n++)
        for (const struct layer_toc_piece *o = old.pieces; o < old.pieces + old.n; o++)
            if (memcmp(o->key, n->key, sizeof(n->key)) == 0) {
                assert_memory_equal(before.data + o->offset, after.data + n->offset,
                                    (size_t)n->size);
                shared += n->size;
                break;
            }
    free(old.pieces);
    free(new.pieces);
    return shared * 100 / new.offset;
}

static void unchanged_files_are_found(void **state)
{
    (void)state;
    assert_in_range(shared_percent("chunked"), 50, 80);
    assert_in_range(shared_percent("estargz"), 15, 80);
}

static void a_damaged_table_is_refused(void **state)
{
    cleanup_buf struct buf layer = BUF_INIT;
    struct layer_toc good = {0}, toc = {0};
    (void)state;
    load("chunked", 1, &layer, &good);
    layer.data[good.offset] ^= 1;
    assert_true(find(&layer, &toc));
    assert_false(layer_toc_read(layer.data + toc.offset, &toc));
    layer.data[layer.len - 26] = 1; /* its length is now beyond the layer's end */
    assert_false(find(&layer, &toc));
    free(good.pieces);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(unchanged_files_are_found),
        cmocka_unit_test(a_damaged_table_is_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
