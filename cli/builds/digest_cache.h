/* SPDX-License-Identifier: Apache-2.0 */
/*
 * digest_cache - cache the digests of build contexts, so that an unchanged context is not read
 * again.
 *
 * Each context has a small file in $XDG_CACHE_HOME/wherry/contexts (~/.cache). Any failure only
 * costs time.
 */
#ifndef WHERRY_CLI_BUILDS_DIGEST_CACHE_H
#define WHERRY_CLI_BUILDS_DIGEST_CACHE_H

#include "cli/common/files_scan.h"

/* Fill in the digest of @scan, which has names only, if the files are as they were when it was
 * noted for @image. */
bool digest_cache_get(const char *image, struct files_scan *scan);

/* Note the digest of the finished @scan for @image. */
void digest_cache_put(const char *image, const struct files_scan *scan);

#endif
