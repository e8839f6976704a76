/* SPDX-License-Identifier: Apache-2.0 */
/*
 * user_cache - where the command line keeps what it can do without: ~/.cache/wherry.
 */
#ifndef WHERRY_CLI_COMMON_USER_CACHE_H
#define WHERRY_CLI_COMMON_USER_CACHE_H

/* Return the path of its subdirectory @name, which may not exist yet. The caller frees it. Return
 * NULL if the user has no home directory of their own, as when sudo has kept another user's. */
char *user_cache_directory(const char *name);

#endif
