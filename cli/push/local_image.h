/* SPDX-License-Identifier: Apache-2.0 */
/*
 * local_image - open the config and the layers of a local image as files.
 *
 * Docker or Podman saves it, or it is an archive already. tar unpacks that below $TMPDIR, and the
 * folder is deleted as soon as the files are open. Blocking; one thread.
 */
#ifndef WHERRY_CLI_PUSH_LOCAL_IMAGE_H
#define WHERRY_CLI_PUSH_LOCAL_IMAGE_H

#include "cluster/api/api.h"

#include <stdbool.h>

struct err;

struct local_image {
    int *fds; /* the config, then the layers */
    size_t fds_n;
    struct push_offer offer; /* with the diff_id of each layer */
};

/* Fill the zeroed @saved with the image @name of the container engine, or with the only image of
 * the @archive if that is not NULL. Release it after a failure too. */
int local_image_open(struct local_image *saved, const char *name, const char *archive,
                     struct err *err);

/* Close and free what it holds. */
void local_image_release(struct local_image *saved);

/* Create a temporary file without a name below $TMPDIR. The caller closes *@ret_fd. */
int local_image_scratch(int *ret_fd, struct err *err);

/* Replace the layer *@fd by a compressed one, unless it is compressed already. *@ret_compression is
 * "gzip" or "zstd". */
int local_image_compress(int *fd, const char **ret_compression, struct err *err);

#endif
