/* SPDX-License-Identifier: Apache-2.0 */
/*
 * digest_cache - cache the digests of build contexts, so that an unchanged context is not read
 * again.
 *
 * Each context has a small file in $XDG_CACHE_HOME/wherry/contexts (~/.cache). Any failure only
 * costs time.
 *
 * Call files_scan() with names_only, and then digest_cache_get(). If that returns false, call
 * files_scan_finish() and digest_cache_put().
 */
#ifndef WHERRY_CLI_BUILDS_DIGEST_CACHE_H
#define WHERRY_CLI_BUILDS_DIGEST_CACHE_H

#include "cli/common/files_scan.h"

/* If the files of @scan have not changed since digest_cache_put() for @image, fill in scan->digest
 * and return true. @scan has only the names of its files so far. */
bool digest_cache_get(const char *image, struct files_scan *scan);

/* Cache the digest of the finished @scan for @image. */
void digest_cache_put(const char *image, const struct files_scan *scan);

#endif
