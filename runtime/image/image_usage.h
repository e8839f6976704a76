/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_usage - the disk space that all images take together.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_USAGE_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_USAGE_H

#include <stdint.h>

struct err;
struct runtime;

struct image_usage {
    int64_t bytes;
    int64_t files;
};

/* Count blobs and unpacked layers, each once. Layers are not walked: the index has their sizes. */
int image_usage(struct runtime *rt, struct image_usage *ret_usage, struct err *err);

#endif
