/* SPDX-License-Identifier: Apache-2.0 */
/*
 * partial_pull - rebuild a layer from an older version, and download only the ranges that differ.
 *
 * A registry cannot tell which parts of a layer have changed, so this needs layers with a table of
 * contents: zstd:chunked or eStargz (partial_pull_plan.c). A table can be wrong, so the caller
 * checks the digest and downloads the whole layer on a mismatch. One thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_PARTIAL_PULL_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_PARTIAL_PULL_H

#include "base/buf.h"
#include "base/delta/chunks.h"

struct partial_pull {
    struct registry *registry;
    const struct image_blob *blob;
    const struct download_target *target;
    int old_fd;            /* the older version of the layer */
    struct ingest *ingest; /* receives the new blob; must be open and empty */
    /* The caller initializes the remaining fields with zeros. */
    int64_t old_size;
    size_t at;              /* the index of the registry endpoint or mirror in use */
    bool failed;            /* a request has failed, so no more are made */
    struct chunk_runs plan; /* which ranges before @tail to copy, and which to download */
    struct buf tail;        /* the new blob's last bytes, already downloaded */
};

/* Write as much of the new blob to r->ingest as possible, by copying unchanged ranges from the old
 * layer and downloading the others. Progress goes to the meter of r->target. Stops at the first
 * error. */
void partial_pull_blob(struct partial_pull *r);

/* --- for the planner -------------------------------------------------------------------------- */

/* Download @len bytes of the new blob at @offset, replacing the content of @out. Returns false on
 * failure. */
bool partial_pull_read_new(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out);

/* Read @len bytes of the old blob at @offset, replacing the content of @out. Returns false on
 * failure. */
bool partial_pull_read_old(struct partial_pull *r, int64_t offset, int64_t len, struct buf *out);

/* Append a range to r->plan: the next @size bytes of the new blob are copied from offset @from of
 * the old blob, or downloaded if @from is -1. */
void partial_pull_plan(struct partial_pull *r, int64_t from, int64_t size);

/* Build r->plan by comparing the tables of contents of the two layers. The plan stays empty unless
 * both layers have a table. */
void partial_pull_plan_toc(struct partial_pull *r);

#endif
