/* SPDX-License-Identifier: Apache-2.0 */
/*
 * holders - finds the nodes that have an image blob (its "holders"), and reads the blob from
 * any of them without keeping a copy.
 *
 * The functions block, so call them from background jobs.
 */
#ifndef WHERRY_NODE_IMAGE_REGISTRY_HOLDERS_H
#define WHERRY_NODE_IMAGE_REGISTRY_HOLDERS_H

#include "runtime/image/format/image_name.h"

#include <stddef.h>
#include <stdint.h>

struct buf;
struct daemon;
struct err;

/* The caller sets a valid digest and zeroes the rest. */
struct held_blob {
    char digest[IMAGE_DIGEST_SIZE];
    int64_t size;   /* in bytes; set once a holder is found */
    int64_t holder; /* the id of the first node that has it; 0: none */
    size_t copies;  /* how many nodes were found to have it */
};

/* Find a node that has @blob, trying the local node first, and set blob->holder and blob->size.
 * Returns 0, or ERR_NOTFOUND if no available node has it. */
int holders_find(struct daemon *d, struct held_blob *blob, struct err *err);

/* Count the copies of each of the @n @blobs, which may be at most BLOB_HAVE_MAX. Returns how many
 * nodes answered, including the local node. */
size_t holders_count(struct daemon *d, struct held_blob *blobs, size_t n);

/* Append to @out the bytes of @blob from @offset up to @end, but at most BLOB_PIECE_MAX. Call
 * holders_find() first. If the holder fails, another holder is tried. Returns 0, or ERR_UNAVAILABLE
 * if that attempt fails too. */
int holders_read(struct daemon *d, struct held_blob *blob, int64_t offset, int64_t end,
                 struct buf *out, struct err *err);

/* Read the manifest @digest into the empty @out. Fails as the functions above do, or with
 * ERR_CORRUPT if the content does not match @digest. */
int holders_document(struct daemon *d, const char *digest, struct buf *out, struct err *err);

#endif
