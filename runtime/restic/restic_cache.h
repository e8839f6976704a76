/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_cache - this node's cache directory for a backup target, DATA/restic/HASH. Blocking; any
 * thread.
 *
 * The directory contains cache/, restic's encrypted copy of the repository's metadata, and tmp/ for
 * data that is being transferred. Both can be deleted while restic is not running. The directory is
 * locked while restic runs. restic_parent.h keeps its files there too.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_CACHE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_CACHE_H

struct err;
struct runtime;

/* Return the path of @name in the cache directory for the target at @url. The caller frees the
 * path. */
char *restic_cache_path(const struct runtime *rt, const char *url, const char *name);

/* Create and lock the cache directory for @url, and return the lock's descriptor. The directory's
 * content is not deleted before restic_cache_close(). */
int restic_cache_open(const struct runtime *rt, const char *url, struct err *err);

/* Close @fd. The last user empties tmp/, and cache/ too if it has grown past its limit. */
void restic_cache_close(const struct runtime *rt, const char *url, int fd);

#endif
