/* SPDX-License-Identifier: Apache-2.0 */
/*
 * age_key - the private age keys of the cluster, which decrypt sops files.
 *
 * Each is a secret (struct content) with a recipient, so it is sealed, resealed, locked and backed
 * up as secrets are. Its name is "age:" for the cluster's key, and "age:STACK" for the key of one
 * stack. No user can give a secret such a name, and no service can use one.
 *
 * Everybody who can read a repository has its encrypted files. So a token that is limited to stacks
 * may use only the keys of those stacks, or it could deploy and read the files of all others.
 */
#ifndef WHERRY_STORE_SECRET_AGE_KEY_H
#define WHERRY_STORE_SECRET_AGE_KEY_H

#include "base/mem.h"

#include <string.h>

#define AGE_KEY_PREFIX "age:"

/* The stack of the key named @base, "" for the cluster's key, or NULL if @base names no key. */
static inline const char *age_key_stack(const char *base)
{
    return str_starts(str_or_empty(base), AGE_KEY_PREFIX) ? base + strlen(AGE_KEY_PREFIX) : NULL;
}

#endif
