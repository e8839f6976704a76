/* SPDX-License-Identifier: Apache-2.0 */
/*
 * load - take the images out of an archive: an OCI layout or what "docker save" writes.
 */
#ifndef WHERRY_RUNTIME_IMAGE_HELPER_UNPACK_LOAD_H
#define WHERRY_RUNTIME_IMAGE_HELPER_UNPACK_LOAD_H

#include <stdint.h>

struct err;

/* Read the archive @fd, a tar that may be packed (stream.h), into the folder @ingest_fd, and report
 * the blobs and images in it: those of an OCI layout's index.json, and those that only Docker's
 * manifest.json names. */
int load_archive(int fd, int ingest_fd, int64_t max_bytes, struct err *err);

#endif
