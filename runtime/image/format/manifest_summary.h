/* SPDX-License-Identifier: Apache-2.0 */
/*
 * manifest_summary - what a registry has to know of a manifest or an index: its type, and the blobs
 * it names. Unlike image_json.h, this parser accepts any artifact (OCI image specification 1.1).
 * Pure; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_FORMAT_MANIFEST_SUMMARY_H
#define WHERRY_RUNTIME_IMAGE_FORMAT_MANIFEST_SUMMARY_H

#include "runtime/image/format/image_json.h"

struct manifest_summary {
    const char *media_type; /* one of IMAGE_TYPE_… */
    bool is_index;
    bool is_image;                   /* the manifest describes a container image */
    char subject[IMAGE_DIGEST_SIZE]; /* the manifest that this one refers to, or "" */
    /* The manifests of an index, or the config and layers of a manifest. Layers that are stored
     * outside the registry are left out. */
    struct image_blob *parts;
    size_t parts_n;
};

/* Parse the manifest or index in @data. The caller frees ret->parts. Returns ERR_INVALID, with the
 * reason, if the document is malformed. */
int manifest_summary_parse(const char *data, size_t len, struct manifest_summary *ret,
                           struct err *err);

#endif
