/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_patch_internal - helpers for the two methods of blob_patch(), which compare either the
 * blob's bytes (blob_patch.c) or the tokens of a gzip layer (blob_patch_gzip.c). The functions run
 * on the thread of a pull, and return false on any error.
 *
 * blob_patch() rebuilds a blob from an older local blob, and downloads only the differences from
 * the "holder", a node that has it. It works on one "window" at a time, which is a stretch of the
 * blob that fits into a buffer. "Tokens" are a decoded form of gzip data, in which a small change
 * stays small (base/delta/gzip.h).
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_BLOB_PATCH_INTERNAL_H
#define WHERRY_NODE_IMAGE_LOCAL_BLOB_PATCH_INTERNAL_H

#include "node/image/local/blob_verbs.h"

struct chunk_runs;
struct runtime;

/* The rebuilding of one blob. */
struct patch {
    const struct peers_patch *job; /* the blob's digest and size, and the old and new file */
    const struct blob_holder *holder;
    struct blob_traffic *traffic; /* this node's count of downloaded bytes */
    struct exchange *exchange;    /* makes the calls to the holder */
    unsigned char *window;        /* a buffer of CHUNKS_WINDOW bytes */
    int64_t done;                 /* bytes of the blob that are written */
    int64_t received;             /* bytes that were downloaded from the holder */
    int ask_ms;                   /* the timeout of a request to the holder */
};

/* Where the bytes of a window come from. */
struct patch_source {
    int old_fd;       /* the old data, from which matching ranges are read */
    const char *verb; /* the holder's method that returns the other ranges */
    int64_t place;    /* the offset field of the requests to that method */
    int64_t start;    /* the offset at which the window starts, in the requested ranges */
};

/* Call the pull's progress callback. Returns false if the pull was canceled. */
bool patch_goes_on(const struct patch *p);

/* Call the method @verb on the holder with @request for this blob, and wait for the reply. The
 * caller releases @ret. */
bool patch_ask(struct patch *p, const char *verb, struct blob_read_request request,
               struct blob_read_reply *ret);

/* Fill the window with the byte ranges @runs, which must fit into it. Each range is read from the
 * old blob if it was found there, and is otherwise downloaded from the holder. */
bool patch_fill(struct patch *p, const struct patch_source *source, const struct chunk_runs *runs);

/* Write the blob's next @len bytes. */
bool patch_write(struct patch *p, const void *data, int64_t len);

/* Rebuild the blob from its start by comparing tokens, for as long as this reduces the download.
 * Does nothing unless the old blob is gzip. */
void patch_gzip(struct patch *p, const struct runtime *rt);

#endif
