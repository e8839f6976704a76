/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restic_cache - this node's cache directory for a backup target, DATA/restic/HASH. Blocking; any
 * thread.
 *
 * It has cache/, restic's encrypted copy of the repository's metadata, and tmp/ for packs in
 * transit. Both can be deleted while restic is not running, which a lock on the directory shows.
 * restic_parent.h keeps its files there too.
 */
#ifndef WHERRY_RUNTIME_RESTIC_RESTIC_CACHE_H
#define WHERRY_RUNTIME_RESTIC_RESTIC_CACHE_H

struct err;
struct runtime;

/* The path of @name in the directory of the target at @url. The caller frees it. */
char *restic_cache_path(const struct runtime *rt, const char *url, const char *name);

/* Create the directory, and return a descriptor that keeps its content until restic_cache_close().
 */
int restic_cache_open(const struct runtime *rt, const char *url, struct err *err);

/* Close @fd. The last user empties tmp/, and cache/ too if it has grown past its limit. */
void restic_cache_close(const struct runtime *rt, const char *url, int fd);

#endif
