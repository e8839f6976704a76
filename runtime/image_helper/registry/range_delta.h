/* SPDX-License-Identifier: Apache-2.0 */
/*
 * range_delta - a layer from an older version of it, and from a registry only the ranges that
 * differ.
 *
 * A registry lists no chunks, so this needs layers with a table of contents: zstd:chunked or
 * eStargz (range_delta_toc.c). A table can be wrong, so the caller checks the digest and downloads
 * the whole layer on a mismatch. One thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_RANGE_DELTA_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_RANGE_DELTA_H

#include "base/buf.h"
#include "base/delta/chunks.h"

struct range_delta {
    struct registry *registry;
    const struct image_blob *blob;
    const struct download_target *target;
    int old_fd;
    struct ingest *ingest; /* open and empty */
    /* The rest begins zeroed. */
    int64_t old_size;
    size_t at;              /* the registry's endpoint */
    bool failed;            /* a request did: no more are made */
    struct chunk_runs plan; /* of the blob up to the tail */
    struct buf tail;        /* the blob's last bytes */
};

/* Write as much of the blob as this works for, and count it on the meter. Stops at any fault. */
void range_delta_blob(struct range_delta *r);

/* --- for the planner -------------------------------------------------------------------------- */

/* Make @out the @len bytes of the new blob from @offset on. False: they did not come. */
bool range_delta_read_new(struct range_delta *r, int64_t offset, int64_t len, struct buf *out);

/* The same of the old blob. */
bool range_delta_read_old(struct range_delta *r, int64_t offset, int64_t len, struct buf *out);

/* The blob's next @size bytes are the old one's at @from, or new if that is -1. */
void range_delta_plan(struct range_delta *r, int64_t from, int64_t size);

/* Plan by the tables of contents. Plans nothing unless both layers have one. */
void range_delta_plan_toc(struct range_delta *r);

#endif
