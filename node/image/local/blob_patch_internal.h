/* SPDX-License-Identifier: Apache-2.0 */
/*
 * blob_patch_internal - what the two ways of blob_patch() share: by the blob's bytes
 * (blob_patch.c), and by the tokens of a gzip layer (blob_patch_gzip.c). On the thread of a pull.
 * Functions return false at any fault.
 *
 * blob_patch() rebuilds a blob from an older local one, and downloads only the differences from the
 * "holder", a node that has it. It works on one "window" of the blob at a time. "Tokens" are a
 * decoded form of gzip data, in which a small change stays small (base/delta/gzip_tokens.h).
 */
#ifndef WHERRY_NODE_IMAGE_LOCAL_BLOB_PATCH_INTERNAL_H
#define WHERRY_NODE_IMAGE_LOCAL_BLOB_PATCH_INTERNAL_H

#include "node/image/local/blob_verbs.h"

struct chunk_runs;
struct runtime;

struct patch {
    const struct peers_patch *job;
    const struct blob_holder *holder;
    struct blob_traffic *traffic;
    struct exchange *exchange;
    unsigned char *window; /* of CHUNKS_WINDOW bytes */
    int64_t done;          /* bytes of the blob that are written */
    int64_t received;
    int ask_ms;
};

/* Where the bytes of a window come from. */
struct patch_source {
    int old_fd;       /* what was found */
    const char *verb; /* gives the rest */
    int64_t place;    /* the requests' offset */
    int64_t start;    /* of the window, as ranges count */
};

/* Report progress. Returns false if the pull was canceled. */
bool patch_goes_on(const struct patch *p);

/* Ask the holder about the blob, and wait. The caller releases @ret. */
bool patch_ask(struct patch *p, const char *verb, struct blob_read_request request,
               struct blob_read_reply *ret);

/* Fill the window with @runs, which must fit into it. Each run is read from the old blob, or else
 * downloaded from the holder. */
bool patch_fill(struct patch *p, const struct patch_source *source, const struct chunk_runs *runs);

/* Write the blob's next @len bytes. */
bool patch_write(struct patch *p, const void *data, int64_t len);

/* Write the blob from its start by tokens, for as long as that saves bytes. Does nothing unless the
 * old blob is gzip. */
void patch_gzip(struct patch *p, const struct runtime *rt);

#endif
