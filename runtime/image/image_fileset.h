/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_fileset - file sets (base/fs/fileset.h) in the image store.
 *
 * A file set is a tree of uploaded files, named by one digest. Its blobs are a list of the files,
 * and "packs" that hold their contents. A set appears in the node's image list as
 * FILESET_NAME@DIGEST, without unpacked layers. It is sent to other nodes, kept, checked and pruned
 * like any image. Blocking; any thread.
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

/* Verify and store the @n @blobs that are concatenated in the file @fd, and then durably add the
 * set @digest to the image list. The set's other blobs must already be on this node. */
int image_fileset_put(struct runtime *rt, const char *digest, int fd,
                      const struct image_blob *blobs, size_t n, struct err *err);

/* Read the file list of the set @digest, which must be on this node. The caller releases ret->set.
 */
int image_fileset_open(struct runtime *rt, const char *digest, struct image_files *ret,
                       struct err *err);

/* Append the content of @entry to @fd, or only verify it if @fd is -1. A damaged pack is deleted,
 * so that the next fetch replaces it. */
int image_fileset_read(const struct image_files *files, const struct fileset_entry *entry, int fd,
                       struct err *err);

#endif
