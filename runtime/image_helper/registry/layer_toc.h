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
    TOC_MAX = 32 << 20, /* largest table in bytes, compressed or not: some 90,000 files */
};

/* A byte range of a layer. Two pieces with the same key very probably have the same bytes. */
struct layer_toc_piece {
    unsigned char key[DIGEST_BYTES];
    int64_t offset, size;
};

/* A layer's table of contents. Initialize it with zeros, and free() @pieces when done. */
struct layer_toc {
    int64_t offset;                 /* where the table starts in the layer */
    int64_t packed_bytes;           /* the compressed size of the table */
    bool in_tar;                    /* the table is an entry of a tar archive, as in eStargz */
    struct layer_toc_piece *pieces; /* they cover the layer from 0 to @offset, without gaps */
    size_t n;
};

/* Parse the @footer of a layer of @size bytes, and store the table's position in @toc. Returns
 * false if the layer has no table in its last TOC_MAX bytes. */
bool layer_toc_find(const void *footer, int64_t size, struct layer_toc *toc);

/* Parse @table, the layer's bytes from toc->offset on, and fill in toc->pieces. Returns false if
 * the table is malformed. */
bool layer_toc_read(const void *table, struct layer_toc *toc);

#endif
