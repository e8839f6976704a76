/* SPDX-License-Identifier: Apache-2.0 */
/*
 * newer_tags - ask a registry for tags, digests and dates, to find newer images. Parameters as in
 * ask.h.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_NEWER_TAGS_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_NEWER_TAGS_H

#include <stdint.h>

struct err;
struct settings;

/*
 * Report the digest of the tag in @name, NAME:TAG[@DIGEST]. If the tag stands for an index that has
 * DIGEST in it, that one is reported. @folder_fd and @max_bytes are ignored, here and below.
 */
int newer_digest(const struct settings *settings, const char *name, int folder_fd,
                 int64_t max_bytes, struct err *err);

/* Report each tag of the repository of @name, as "tag TAG" (distribution specification, end-8). */
int newer_tags(const struct settings *settings, const char *name, int folder_fd, int64_t max_bytes,
               struct err *err);

/* Report when the image NAME@DIGEST was created, as "created TIME"; nothing if it does not say. */
int newer_created(const struct settings *settings, const char *name, int folder_fd,
                  int64_t max_bytes, struct err *err);

#endif
