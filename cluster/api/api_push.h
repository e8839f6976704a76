/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_push - the API methods of the cluster's own registry; part of api.h.
 *
 *     push.login      may the caller pull, or push?
 *                     push_login_request -> empty
 *     push.offer      which of these layers does a node have, however it is compressed?
 *                     push_offer -> push_offer
 *     push.similar    the chunks (base/delta/chunks.h) of a layer here that a new one may resemble
 *                     push_similar_request -> push_similar_reply
 *     push.blob       verify an upload (image.upload) and keep it for a manifest
 *                     push_blob_request -> empty
 *     push.manifest   store an image on two nodes, then list it
 *                     push_manifest_request -> push_manifest_reply
 *     push.list       the tags
 *                     empty -> push_list_reply
 *     push.remove     a tag, or a manifest with its tags
 *                     name_request -> empty
 *     push.keep       between nodes: store the second copy of an image
 *                     name_request -> empty
 *     push.rename     between nodes: a name has moved or is gone
 *                     name_request -> empty
 */
#ifndef WHERRY_CLUSTER_API_API_PUSH_H
#define WHERRY_CLUSTER_API_API_PUSH_H

#include "base/record/record.h"

enum {
    PUSH_STORE_MS = 3600 * 1000, /* for one node to fetch and unpack an image */
    PUSH_RUNS_MAX = 30000,
};

struct push_login_request {
    bool writes;
} RECORD(push_login_request);

struct push_layer {
    char *diff_id;     /* the digest of its tar; the rest is the answer */
    char *digest;      /* of a blob with that tar in it; "": there is none */
    char *compression; /* "gzip", "zstd" or "" */
    int64_t size;
} RECORD(push_layer);

struct push_offer {
    struct push_layer *layers;
    size_t layers_n;
    char *name; /* of the image: a bad one is refused before anything is sent */
} RECORD(push_offer);

struct push_similar_request {
    char *name;   /* of the image */
    int64_t size; /* of its new layer */
    char *digest; /* from the first reply */
    int64_t offset;
} RECORD(push_similar_request);

struct push_similar_reply {
    char *digest;
    struct bytes chunks; /* of one window; empty at the end, and when there is no such layer */
} RECORD(push_similar_reply);

/* A stretch of a new blob, which is copied from a similar blob or taken from the upload. */
struct push_run {
    int64_t from; /* in the similar blob; -1: the next bytes of the upload */
    int64_t size;
} RECORD(push_run);

struct push_blob_request {
    char *upload;
    char *digest;
    char *similar;         /* a digest */
    struct push_run *runs; /* that make the blob; none: the upload is all of it */
    size_t runs_n;
} RECORD(push_blob_request);

struct push_manifest_request {
    char *name; /* "shop:2", "shop@sha256:…" */
    struct bytes manifest;
    char *host; /* the client's name for the registry; "": `wherry image upload` */
} RECORD(push_manifest_request);

struct push_manifest_reply {
    char *digest;
    char *subject;  /* the manifest that this one refers to */
    char **members; /* the nodes that have the image */
    size_t members_n;
    char *warning;
} RECORD(push_manifest_reply);

/* What `wherry image upload --json` prints. */
struct push_result {
    char *name;
    char *digest;
    char **members;
    size_t members_n;
    int64_t layers;
    int64_t sent_layers;
    int64_t sent_bytes;
} RECORD(push_result);

struct pushed_image {
    char *name;
    char *digest;
    char *architectures;
    int64_t size_bytes;
    int64_t pushed_ms;
} RECORD(pushed_image);

struct push_list_reply {
    struct pushed_image *images;
    size_t images_n;
} RECORD(push_list_reply);

#endif
