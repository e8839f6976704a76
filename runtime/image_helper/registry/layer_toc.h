/* SPDX-License-Identifier: Apache-2.0 */
/*
 * layer_toc - the table of contents at the end of a layer whose files are compressed one by one:
 * zstd:chunked (containers/storage) and eStargz (containerd/stargz-snapshotter). All input may be
 * hostile. Any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_LAYER_TOC_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_LAYER_TOC_H

#include "base/digest.h"

#include <stdint.h>

enum {
    TOC_FOOTER = 64,    /* a layer's last bytes, which say where the table is */
    TOC_MAX = 32 << 20, /* bytes of a table, packed or not: some 90,000 files */
};

/* A stretch of a layer. Two with the same key very probably have the same bytes. */
struct layer_toc_piece {
    unsigned char key[DIGEST_BYTES];
    int64_t offset, size;
};

/* Begin with a zeroed one; free() @pieces. */
struct layer_toc {
    int64_t offset;                 /* of the table */
    int64_t packed_bytes;           /* the compressed size of the table */
    bool in_tar;                    /* the table is an entry of a tar archive, as in eStargz */
    struct layer_toc_piece *pieces; /* end to end, from 0 to @offset */
    size_t n;
};

/* Read the @footer of a layer of @size bytes. False: it has no table in its last TOC_MAX bytes. */
bool layer_toc_find(const void *footer, int64_t size, struct layer_toc *toc);

/* Cut the layer into pieces by @table, its bytes from toc->offset on. False: it is malformed. */
bool layer_toc_read(const void *table, struct layer_toc *toc);

#endif
