/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_upload - blobs that clients push, before a manifest names them.
 *
 * An upload has no state other than the file images/push/ID, so it survives a restart of the
 * daemon. An upload that is idle for IMAGE_UPLOAD_S seconds is abandoned, and a finished blob is
 * safe from pruning for the same time. Blocking; any thread.
 */
#ifndef WHERRY_RUNTIME_IMAGE_IMAGE_UPLOAD_H
#define WHERRY_RUNTIME_IMAGE_IMAGE_UPLOAD_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

enum {
    IMAGE_UPLOAD_ID = 37, /* a UUID and its terminator */
    IMAGE_UPLOAD_S = 3600,
    IMAGE_UPLOADS_MAX = 1024,
};

struct image_upload {
    char id[IMAGE_UPLOAD_ID];
    int fd; /* locked; -1: closed */
    int64_t size;
};

/* Open and lock the upload @id, or create an upload if @id is NULL. Returns ERR_NOTFOUND if the
 * upload does not exist, and ERR_BUSY if another request has it open or there are too many uploads.
 */
int image_upload_open(struct runtime *rt, const char *id, struct image_upload *ret,
                      struct err *err);

/* Close and unlock @u, so that others can open it. Does nothing if it is closed already. */
void image_upload_close(struct image_upload *u);

/* Append @data to the upload @u. On a full disk, unused images are pruned. If that does not help,
 * the upload is deleted and ERR_NOSPACE is returned. */
int image_upload_write(struct runtime *rt, struct image_upload *u, const void *data, size_t len,
                       struct err *err);

/* Durably store the upload @u as the blob @digest. Returns ERR_INVALID if the data has a different
 * digest. In both cases the upload no longer exists afterwards. */
int image_upload_finish(struct runtime *rt, const struct image_upload *u, const char *digest,
                        struct err *err);

/* Delete the upload @u. */
void image_upload_cancel(struct runtime *rt, const struct image_upload *u);

/* Store the @len bytes at @data as the blob @digest: open, write, finish and close in one call. */
int image_upload_bytes(struct runtime *rt, const void *data, size_t len, const char *digest,
                       struct err *err);

/* Delete the abandoned uploads. Returns the number of uploads that are left. */
size_t image_upload_sweep(const struct runtime *rt);

#endif
