/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_holders - which nodes have a blob, and reading it from any of them without keeping a copy.
 *
 * Blocking: for jobs, unless a function says otherwise.
 */
#ifndef WHERRY_NODE_IMAGE_REGISTRY_BLOB_HOLDERS_H
#define WHERRY_NODE_IMAGE_REGISTRY_BLOB_HOLDERS_H

#include "runtime/image/format/image_name.h"

#include <stddef.h>
#include <stdint.h>

struct buf;
struct daemon;
struct err;

/* The caller sets a valid digest and zeroes the rest. */
struct held_blob {
    char digest[IMAGE_DIGEST_SIZE];
    int64_t size;
    int64_t holder; /* the first node that has it; 0: none */
    size_t copies;
};

/* Find a node that has @blob, this one first. ERR_NOTFOUND. */
int holders_find(struct daemon *d, struct held_blob *blob, struct err *err);

/* Count the copies of at most BLOB_HAVE_MAX blobs. Returns how many nodes answered, including this
 * one. */
size_t holders_count(struct daemon *d, struct held_blob *blobs, size_t n);

/* Append the next piece of a blob that was found, from @offset and not beyond @end. If its holder
 * fails, another takes over. */
int holders_read(struct daemon *d, struct held_blob *blob, int64_t offset, int64_t end,
                 struct buf *out, struct err *err);

/* Read the manifest @digest into the empty @out, and verify it. */
int holders_document(struct daemon *d, const char *digest, struct buf *out, struct err *err);

#endif
