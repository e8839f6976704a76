/* SPDX-License-Identifier: Apache-2.0 */
/*
 * user_cache - locate the CLI's cache directory: $XDG_CACHE_HOME/wherry, or ~/.cache/wherry.
 */
#ifndef WHERRY_CLI_COMMON_USER_CACHE_H
#define WHERRY_CLI_COMMON_USER_CACHE_H

/* Return the path of the cache's subdirectory @name, which may not exist yet. The caller frees it.
 * Return NULL if the user has no home directory of their own, for example when sudo has kept
 * another user's $HOME. */
char *user_cache_directory(const char *name);

#endif
