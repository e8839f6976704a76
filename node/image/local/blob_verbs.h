/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_verbs - what members ask each other about images, and what they answer. Records on the bus.
 *
 *     blob.have    who has these blobs whole, or is getting them; the asker may claim them
 *     blob.read    a piece of one; the answer comes on the bulk connection
 *     blob.ranges  the same for many small pieces, end to end
 *     blob.chunks  the same, but the list of the piece's chunks (base/delta/chunks.h)
 *     blob.token_chunks, blob.token_ranges
 *                  the last two for the window of its tokens (base/delta/gzip.h) whose place
 * is
 *                  @offset; the chunks are fine ones, and ranges count from the window's start
 *     image.name   what a name stands for there
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_BLOB_VERBS_H
#define WHERRY_NODE_IMAGE_LOCAL_BLOB_VERBS_H

#include "base/record/record.h"

enum {
    BLOB_HAVE_MAX = 256, /* digests in one question */
    BLOB_RANGES_MAX = 1024,
};

struct blob_have_request {
    char **digests; /* "sha256:…" */
    size_t digests_n;
    bool claims; /* the asker is about to get them from the registry (blob_wants.h) */
} RECORD(blob_have_request);

struct blob_found {
    bool whole;
    int64_t size;  /* when whole */
    int64_t want;  /* enum blob_want */
    int64_t bytes; /* how far a fetch of it is */
} RECORD(blob_found);

struct blob_have_reply {
    struct blob_found *blobs; /* one for each that was asked for, in order */
    size_t blobs_n;
    int64_t activity; /* if it fetches one: changes whenever it receives bytes of any blob */
} RECORD(blob_have_reply);

struct blob_range {
    int64_t offset;
    int64_t len;
} RECORD(blob_range);

struct blob_read_request {
    char *digest;
    int64_t offset;
    int64_t len;               /* at most BLOB_PIECE_MAX; for blob.chunks CHUNKS_WINDOW */
    struct blob_range *ranges; /* for blob.ranges; @len is their sum */
    size_t ranges_n;
} RECORD(blob_read_request);

struct blob_read_reply {
    struct bytes data;    /* fewer bytes only at the blob's end */
    int64_t window_bytes; /* for blob.token_chunks */
    int64_t next_place;   /* the same */
} RECORD(blob_read_reply);

struct image_name_request {
    char *name; /* normalized */
} RECORD(image_name_request);

struct image_name_reply {
    char *digest; /* of the manifest */
    int64_t created_ms;
} RECORD(image_name_reply);

#endif
