/* SPDX-License-Identifier: Apache-2.0 */
/*
 * manifest_summary - what a registry has to know of a manifest or an index: its type, and the blobs
 * it names. Unlike image_json.h it takes any artifact (OCI image specification 1.1). Pure; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_MANIFEST_SUMMARY_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_MANIFEST_SUMMARY_H

#include "runtime/image/format/image_json.h"

struct manifest_summary {
    const char *media_type; /* one of IMAGE_TYPE_… */
    bool is_index;
    bool is_image;                   /* its config is a container's */
    char subject[IMAGE_DIGEST_SIZE]; /* "": none */
    /* Manifests, or the config and the layers; without layers that are kept elsewhere. */
    struct image_blob *parts;
    size_t parts_n;
};

/* Read a document; the caller frees ret->parts. ERR_INVALID says what is wrong with it. */
int manifest_summary_parse(const char *data, size_t len, struct manifest_summary *ret,
                           struct err *err);

#endif
