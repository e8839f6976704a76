/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pushed_image - the manifests and tags in the cluster's built-in image registry.
 *
 * The state has only their names. The content is in the nodes' image stores, and a row is written
 * after two of them have it (node/image/registry/commit_manifest.c).
 */
#ifndef WHERRY_STORE_PUSHED_IMAGE_H
#define WHERRY_STORE_PUSHED_IMAGE_H

#include "base/record/record.h"

struct store;

enum {
    PUSHED_LEVEL = 9,
    PUSHED_MAX = 10000,    /* rows */
    PUSHED_BLOB_BYTES = 8, /* of each digest in pushed.blobs */
};

/* A manifest of a repository, or a tag. */
struct pushed {
    int64_t id;
    char *name; /* normalized: "REPOSITORY@DIGEST" or "REPOSITORY:TAG" */
    char *digest;
    char *media_type;
    int64_t size_bytes;  /* with everything it names */
    char *architectures; /* "amd64,arm64"; "": it does not say */
    char *host;          /* the client's name for the registry; "": `wherry image upload` */
    char *subject;       /* the manifest that it refers to; not in tags */
    struct bytes blobs;  /* the first bytes of each digest it names; not in tags */
    int64_t pushed_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(pushed);

struct change_pushed_add {
    struct pushed manifest;
    char *tag; /* "REPOSITORY:TAG", which moves to it; "": none */
} RECORD(change_pushed_add);

/* Removing a manifest also removes its tags. Unknown names are ignored. */
struct change_pushed_remove {
    char **names;
    size_t names_n;
    int64_t seen_index; /* a row that was written after this stays */
} RECORD(change_pushed_remove);

/* The rows whose names begin with @prefix, by name. Free them with record_free_list(). */
void store_pushed(struct store *store, const char *prefix, struct pushed **ret_rows, size_t *ret_n);

#endif
