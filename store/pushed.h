/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pushed - the manifests and tags in the cluster's built-in image registry.
 *
 * The cluster state has only their names. The content is in the nodes' image stores, and a row is
 * written after two nodes have the content (node/image/registry/store_pushed_manifest.c).
 */
#ifndef WHERRY_STORE_PUSHED_H
#define WHERRY_STORE_PUSHED_H

#include "base/record/record.h"

struct store;

enum {
    PUSHED_LEVEL = 9,      /* the cluster feature level that the registry requires */
    PUSHED_MAX = 10000,    /* rows */
    PUSHED_BLOB_BYTES = 8, /* how many bytes of each digest pushed.blobs keeps */
};

/* A manifest of a repository, or a tag. */
struct pushed {
    int64_t id;
    char *name; /* normalized: "REPOSITORY@DIGEST" or "REPOSITORY:TAG" */
    char *digest;
    char *media_type;
    int64_t size_bytes;  /* including everything that the manifest refers to */
    char *architectures; /* "amd64,arm64"; "": not known */
    /* The registry host name that the client pushed to. It is "" if the image came from `wherry
     * image upload`. */
    char *host;
    char *subject;      /* the manifest that this one is attached to; empty for a tag */
    struct bytes blobs; /* the first bytes of each digest in the manifest; empty for a tag */
    int64_t pushed_ms;
    int64_t created_index;
    int64_t modified_index;
} RECORD(pushed);

struct change_pushed_add {
    struct pushed manifest;
    char *tag; /* "REPOSITORY:TAG" to point at the manifest; "": none */
} RECORD(change_pushed_add);

/* Removing a manifest also removes its tags. Unknown names are ignored. */
struct change_pushed_remove {
    char **names;
    size_t names_n;
    int64_t seen_index; /* rows that were written after this Raft index are not removed */
} RECORD(change_pushed_remove);

/* List the rows whose names begin with @prefix, sorted by name. Free them with record_free_list().
 */
void pushed_list(struct store *store, const char *prefix, struct pushed **ret_rows, size_t *ret_n);

#endif
