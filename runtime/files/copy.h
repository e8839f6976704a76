/* SPDX-License-Identifier: Apache-2.0 */
/*
 * copy - files out of and into a container, running or not, as tar archives.
 *
 * Neither the container's files nor the archive are read in this process: wherry-image does it,
 * confined, on a copy of the container's mounts (runtime/image_helper/unpack/tarball.h), so volumes
 * are seen as the container sees them. Of one that does not run the root is mounted for the time; a
 * path in a volume of it leads into that volume, volumes below a folder that is copied are left
 * out.
 *
 * Whoever copies reaches what the container has mounted of its machine, and decides what runs in
 * it. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_FILES_COPY_H
#define WHERRY_RUNTIME_FILES_COPY_H

#include "runtime/image/image.h"

#include <stdbool.h>
#include <stdint.h>

struct err;
struct runtime;

/* What is at a path. */
struct container_file {
    char kind[8]; /* "file", "folder", "link", "other", "none" */
    bool parent;  /* the folder that it is in, or would be in, is there */
    int64_t mode;
    int64_t size;
    int64_t modified_s;
    char link[4096]; /* what a link says */
};

/* Look at @path of container @id. A link at its end is not followed, others are. */
int container_look(struct runtime *rt, const char *id, const char *path, struct container_file *ret,
                   struct err *err);

/* Write @path with all below it as a tar archive to @fd, at most @max_bytes. ERR_NOTFOUND. */
int container_copy_out(struct runtime *rt, const char *id, const char *path, int fd,
                       int64_t max_bytes, image_progress_cb progress, void *arg, struct err *err);

/* How an archive differs from that of container_copy_out(). */
struct copy_form {
    const char *name; /* of the path in the archive; NULL: its last name */
    bool bare;        /* without what is mounted in the container; the name is ignored */
};

/* As container_copy_out(), in @form. */
int container_copy_out_as(struct runtime *rt, const char *id, const char *path,
                          struct copy_form form, int fd, int64_t max_bytes,
                          image_progress_cb progress, void *arg, struct err *err);

/* Unpack at most @max_bytes of the tar archive at @fd into this machine's folder @path, as 0:0. */
int folder_copy_in(struct runtime *rt, const char *path, int fd, int64_t max_bytes,
                   struct err *err);

/* Unpack the tar archive (plain, gzip or zstd) at @fd into the folder @path, which must exist.
 * @owners: keep the archive's, else all belongs to 0:0. ERR_DENIED where it is read-only. A failure
 * may leave a part. */
int container_copy_in(struct runtime *rt, const char *id, const char *path, int fd, bool owners,
                      image_progress_cb progress, void *arg, struct err *err);

/* The same, but the container's user owns the files. Without a user the archive's owners do. */
int container_copy_in_for_user(struct runtime *rt, const char *id, const char *path, int fd,
                               image_progress_cb progress, void *arg, struct err *err);

/* --- for commit.c ----------------------------------------------------------------------------- */

/* Write the writable layer of @id to @fd as a layer of an image. */
int copy_layer(struct runtime *rt, const char *id, int fd, int64_t max_bytes,
               image_progress_cb progress, void *arg, struct err *err);

#endif
