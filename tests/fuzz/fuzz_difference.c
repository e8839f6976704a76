/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes unfold and fold to themselves; they are also taken as a window, and as a layer with a
 * table of contents. */
#include "base/base.h"
#include "base/delta/gzip.h"
#include "runtime/image_helper/registry/layer_toc.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void as_layer(const uint8_t *data, size_t size)
{
    struct layer_toc toc = {0};
    int64_t at = 0;
    if (size >= TOC_FOOTER && layer_toc_find(data + size - TOC_FOOTER, (int64_t)size, &toc) &&
        layer_toc_read(data + toc.offset, &toc)) {
        for (size_t i = 0; i < toc.n; at += toc.pieces[i++].size)
            check(toc.pieces[i].offset == at && toc.pieces[i].size > 0);
        check(at == toc.offset);
    }
    free(toc.pieces);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct buf window, bytes; /* they are large */
    if (size > GZIP_TOKENS_INPUT)
        return 0;
    for (int64_t place = 0, at = 0; at < (int64_t)size; at += (int64_t)bytes.len) {
        gzip_unfold(data + at, size - (size_t)at, place, &window);
        place = gzip_next_place(window.data, window.len);
        check(gzip_fold(window.data, window.len, &bytes));
        check(bytes.len > 0 && gzip_place_offset(place) == at + (int64_t)bytes.len);
        check(memcmp(bytes.data, data + at, bytes.len) == 0);
    }
    if (size >= 3) { /* few inputs are nearly a window by themselves */
        window.data[window.len - 1 - (size_t)(data[0] << 8 | data[1]) % window.len] = (char)data[2];
        gzip_fold(window.data, window.len, &bytes);
    }
    gzip_fold(data, size, &bytes);
    as_layer(data, size);
    return 0;
}
