/* SPDX-License-Identifier: Apache-2.0 */
/*
 * catalog_cache - shallow git clones of template catalogs, below $XDG_CACHE_HOME/wherry/catalogs.
 * Blocking.
 *
 * The user's own git does the work, with the user's credentials and proxies.
 */
#ifndef WHERRY_CLI_TEMPLATE_CATALOG_CACHE_H
#define WHERRY_CLI_TEMPLATE_CATALOG_CACHE_H

struct err;

/* Return the path of the clone of @url, which may not exist yet, or NULL if the user has no cache
 * directory. The caller frees it. */
char *catalog_cache_directory(const char *url);

/* Clone @url, or update its clone if the clone is more than an hour old. If the update fails, warn
 * and use the clone as it is. The caller frees *@ret_directory, and closes *@ret_lock (a descriptor
 * that locks the clone) when it has finished reading. */
int catalog_cache_get(const char *url, char **ret_directory, int *ret_lock, struct err *err);

#endif
