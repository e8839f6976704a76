/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_image - open the config and the layers of a local image as files.
 *
 * The image comes from 'docker save', 'podman save' or an existing archive. tar unpacks the archive
 * into a directory below $TMPDIR, which is deleted as soon as the files are open. Blocking; one
 * thread.
 */
#ifndef WHERRY_CLI_PUSH_LOCAL_IMAGE_H
#define WHERRY_CLI_PUSH_LOCAL_IMAGE_H

#include "cluster/api/api.h"

struct err;

struct local_image {
    int *fds; /* the config, then the layers */
    size_t fds_n;
    struct push_offer offer; /* describes the image to a node; has the diff_id of each layer */
};

/* Open the image @name of Docker or Podman, and fill the zeroed @saved. If @archive is not NULL,
 * open the only image in that archive instead. The caller releases @saved, even after a failure. */
int local_image_open(struct local_image *saved, const char *name, const char *archive,
                     struct err *err);

/* Close the files of @saved, and free its contents. */
void local_image_release(struct local_image *saved);

/* Create a temporary file without a name below $TMPDIR. The caller closes *@ret_fd. */
int local_image_scratch(int *ret_fd, struct err *err);

/* Compress the layer *@fd, and replace *@fd by the compressed file, unless the layer is compressed
 * already. Sets *@ret_compression to "gzip" or "zstd". */
int local_image_compress(int *fd, const char **ret_compression, struct err *err);

#endif
