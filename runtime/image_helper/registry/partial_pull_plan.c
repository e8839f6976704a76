/* SPDX-License-Identifier: Apache-2.0 */
/* partial_pull_plan - compare two layers' tables of contents to find the pieces they share. */
#include "runtime/image_helper/registry/partial_pull.h"

#include "base/base.h"
#include "runtime/image/format/image_json.h"
#include "runtime/image_helper/registry/layer_toc.h"

typedef bool (*read_cb)(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out);

static bool load(struct partial_pull *r, read_cb read, int64_t size, struct layer_toc *toc,
                 struct buf *tail)
{
    return read(r, size - TOC_FOOTER, TOC_FOOTER, tail) && layer_toc_find(tail->data, size, toc) &&
           read(r, toc->offset, size - toc->offset, tail) && layer_toc_read(tail->data, toc);
}

static int compare(const void *a, const void *b)
{
    return memcmp(a, b, DIGEST_BYTES);
}

void partial_pull_plan_toc(struct partial_pull *r)
{
    cleanup_buf struct buf old_tail = BUF_INIT;
    struct layer_toc old = {0}, new = {0};
    bool good = load(r, partial_pull_read_old, r->old_size, &old, &old_tail) &&
                load(r, partial_pull_read_new, r->blob->size, &new, &r->tail);
    if (good)
        qsort(old.pieces, old.n, sizeof(*old.pieces), compare);
    for (size_t i = 0; good && i < new.n; i++) {
        const struct layer_toc_piece *same =
            bsearch(&new.pieces[i], old.pieces, old.n, sizeof(*old.pieces), compare);
        partial_pull_plan(r, same ? same->offset : -1, new.pieces[i].size);
    }
    free(old.pieces);
    free(new.pieces);
}
