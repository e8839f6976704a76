/* SPDX-License-Identifier: Apache-2.0 */
/*
 * partial_pull - rebuild a layer from an older version, and download only the ranges that differ.
 *
 * A registry lists no chunks, so this needs layers with a table of contents: zstd:chunked or
 * eStargz (partial_pull_plan.c). A table can be wrong, so the caller checks the digest and
 * downloads the whole layer on a mismatch. One thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_PARTIAL_PULL_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_PARTIAL_PULL_H

#include "base/buf.h"
#include "base/delta/chunks.h"

struct partial_pull {
    struct registry *registry;
    const struct image_blob *blob;
    const struct download_target *target;
    int old_fd;
    struct ingest *ingest; /* open and empty */
    /* The rest begins zeroed. */
    int64_t old_size;
    size_t at;              /* the registry's endpoint */
    bool failed;            /* a request has failed, so no more are made */
    struct chunk_runs plan; /* of the blob up to the tail */
    struct buf tail;        /* the blob's last bytes */
};

/* Write as much of the blob as possible in this way, and report the progress. Stops at the first
 * error. */
void partial_pull_blob(struct partial_pull *r);

/* --- for the planner -------------------------------------------------------------------------- */

/* Make @out the @len bytes of the new blob from @offset on. False: they did not come. */
bool partial_pull_read_new(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out);

/* The same of the old blob. */
bool partial_pull_read_old(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out);

/* The blob's next @size bytes are the old one's at @from, or new if that is -1. */
void partial_pull_plan(struct partial_pull *r, int64_t from, int64_t size);

/* Plan by the tables of contents. Plans nothing unless both layers have one. */
void partial_pull_plan_toc(struct partial_pull *r);

#endif
