/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/image/image_usage.h"

#include "base/base.h"
#include "runtime/common/internal.h"
#include "runtime/common/tree_size.h"
#include "runtime/image/index/index.h"

int image_usage(struct runtime *rt, struct image_usage *ret_usage, struct err *err)
{
    cleanup_free struct index_layer *layers = NULL;
    cleanup_free char *blobs = str_printf("%s/images/blobs", rt->data_dir);
    struct tree_size size = {0};
    size_t n;
    int rv = index_layers(rt->index, &layers, &n, err);
    if (rv < 0)
        return rv;
    tree_size_add(blobs, NULL, &size);
    for (size_t i = 0; i < n; i++) {
        size.bytes += layers[i].bytes;
        size.files += layers[i].entries;
    }
    *ret_usage = (struct image_usage){.bytes = size.bytes, .files = size.files};
    return 0;
}
