/* SPDX-License-Identifier: Apache-2.0 */
/*
 * api_builtin_registry - the API methods of the cluster's own registry; part of api.h.
 *
 *     push.login      check that the caller may pull or push
 *                     push_login_request -> empty
 *     push.offer      find out which of these layers a node has, in any compression
 *                     push_offer -> push_offer
 *     push.similar    list the chunks (base/delta/chunks.h) of a stored layer that may
 *                     resemble a new layer, so that only the differences need to be uploaded
 *                     push_similar_request -> push_similar_reply
 *     push.blob       verify an upload (image.upload) and keep it for a manifest
 *                     push_blob_request -> empty
 *     push.manifest   store an image on two nodes, then add it to the registry
 *                     push_manifest_request -> push_manifest_reply
 *     push.list       list the tags
 *                     empty -> push_list_reply
 *     push.remove     remove a tag, or a manifest with its tags
 *                     name_request -> empty
 *     push.keep       between nodes: store the second copy of an image
 *                     name_request -> empty
 *     push.rename     between nodes: announce that a tag has moved to another image or is gone
 *                     name_request -> empty
 */
#ifndef WHERRY_CLUSTER_API_API_BUILTIN_REGISTRY_H
#define WHERRY_CLUSTER_API_API_BUILTIN_REGISTRY_H

#include "base/record/record.h"

enum {
    PUSH_STORE_MS = 3600 * 1000, /* the time that one node gets to fetch and unpack an image */
    PUSH_RUNS_MAX = 30000,       /* the limit of push_blob_request.runs_n */
};

struct push_login_request {
    bool writes; /* the caller wants to push, and not only to pull */
} RECORD(push_login_request);

struct push_layer {
    char *diff_id;     /* the digest of the uncompressed tar; the reply fills in the other fields */
    char *digest;      /* the digest of a stored blob that contains this tar; "": there is none */
    char *compression; /* "gzip", "zstd" or "" */
    int64_t size;
} RECORD(push_layer);

struct push_offer {
    struct push_layer *layers;
    size_t layers_n;
    char *name; /* the image's name, so that an invalid name is refused before anything is sent */
} RECORD(push_offer);

struct push_similar_request {
    char *name;   /* of the image */
    int64_t size; /* the size of the new layer */
    char *digest; /* the similar layer, as the first reply named it */
    int64_t offset;
} RECORD(push_similar_request);

struct push_similar_reply {
    char *digest;
    /* The chunks of the next part of the layer. Empty at the end, or if no layer is similar. */
    struct bytes chunks;
} RECORD(push_similar_reply);

/* A stretch of a new blob, which is copied from a similar blob or taken from the upload. */
struct push_run {
    int64_t from; /* the offset in the similar blob; -1: use the next bytes of the upload */
    int64_t size;
} RECORD(push_run);

struct push_blob_request {
    char *upload; /* identifies the data that was sent with image.upload */
    char *digest;
    char *similar;         /* the digest of the stored blob that @runs copy from */
    struct push_run *runs; /* how to assemble the blob; if empty, the upload is the whole blob */
    size_t runs_n;
} RECORD(push_blob_request);

struct push_manifest_request {
    char *name; /* "shop:2", "shop@sha256:…" */
    struct bytes manifest;
    char *host; /* the client's name for the registry; "" for `wherry image upload` */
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
