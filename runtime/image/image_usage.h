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
    int64_t files; /* the number of files in the blob directory and in unpacked layers */
};

/*
 * Fill *@ret_usage with the size of all blobs and unpacked layers, each counted once. The sizes of
 * layers come from the image index; the call fails if the index cannot be read.
 */
int image_usage(struct runtime *rt, struct image_usage *ret_usage, struct err *err);

#endif
