/* SPDX-License-Identifier: Apache-2.0 */
/*
 * newer_tags - ask a registry for tags, digests and dates, to find newer images.
 *
 * These functions report to the daemon by printing lines on standard output. They take the same
 * parameters as the functions in ask.h, but ignore @folder_fd and @max_bytes.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_NEWER_TAGS_H
#define WHERRY_RUNTIME_IMAGE_HELPER_REGISTRY_NEWER_TAGS_H

#include <stdint.h>

struct err;
struct settings;

/* Report the digest that the tag in @name (NAME:TAG[@DIGEST]) points to. If the tag points to an
 * index that contains DIGEST, report DIGEST instead. */
int newer_digest(const struct settings *settings, const char *name, int folder_fd,
                 int64_t max_bytes, struct err *err);

/* Report each tag of the repository of @name, as "tag TAG" (endpoint end-8 of the OCI distribution
 * specification). */
int newer_tags(const struct settings *settings, const char *name, int folder_fd, int64_t max_bytes,
               struct err *err);

/* Report when the image NAME@DIGEST was created, as "created TIME". Reports nothing if the image
 * has no creation time. */
int newer_created(const struct settings *settings, const char *name, int folder_fd,
                  int64_t max_bytes, struct err *err);

/* Report each VOLUME of the image NAME@DIGEST, as "volume PATH". */
int newer_volumes(const struct settings *settings, const char *name, int folder_fd,
                  int64_t max_bytes, struct err *err);

#endif
