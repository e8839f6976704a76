/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_fileset - file sets (base/fs/fileset.h) in the image store.
 *
 * A set is listed as the image FILESET_NAME@DIGEST, with blobs but no unpacked layers. It is given
 * to other machines, kept, checked and pruned like any image. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_FILESET_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_FILESET_H

#include "base/fs/fileset.h"
#include "runtime/image/image_store.h"

/* A set that is open for reading. */
struct image_files {
    struct runtime *rt;
    struct image_manifest manifest;
    struct fileset set;
};

/* True when @manifest describes a file set. */
bool image_is_files(const struct image_manifest *manifest);

/* True when the set @digest is listed here and none of its blobs is missing. */
bool image_fileset_have(struct runtime *rt, const char *digest);

/* Get the set @digest from other machines, unless it is here. No registry is asked. */
int image_fileset_fetch(struct runtime *rt, const char *digest, image_progress_cb progress,
                        void *arg, struct err *err);

/* Verify and store the @n @blobs that lie end to end in the file @fd, then list the set @digest,
 * durably. Its other blobs must be here already. */
int image_fileset_put(struct runtime *rt, const char *digest, int fd,
                      const struct image_blob *blobs, size_t n, struct err *err);

/* Read the list of the set @digest, which is here. The caller releases ret->set. */
int image_fileset_open(struct runtime *rt, const char *digest, struct image_files *ret,
                       struct err *err);

/* Append the content of @entry to @fd, or only verify it if @fd is -1. A damaged pack is deleted,
 * so that the next fetch replaces it. */
int image_fileset_read(const struct image_files *files, const struct fileset_entry *entry, int fd,
                       struct err *err);

#endif
