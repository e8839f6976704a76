/* SPDX-License-Identifier: Apache-2.0 */
/*
 * age_key - the private age keys of the cluster, which decrypt sops files.
 *
 * Each key is stored as a secret (struct content) together with its public key (the age
 * "recipient"). So it is encrypted, re-encrypted, locked and backed up like any other secret. Its
 * name is "age:" for the cluster's key, and "age:STACK" for the key of one stack. No user can give
 * a secret such a name, and no service can use these secrets.
 *
 * Everybody who can read a git repository has its encrypted files. So a token that is restricted to
 * certain stacks may use only the keys of those stacks. Otherwise its holder could deploy the files
 * of any other stack and read them.
 */
#ifndef WHERRY_STORE_SECRET_AGE_KEY_H
#define WHERRY_STORE_SECRET_AGE_KEY_H

#include "base/mem.h"

#include <string.h>

#define AGE_KEY_PREFIX "age:"

/* Return the stack whose age key is the secret named @base (without a version). Returns "" for the
 * cluster's key, and NULL if @base is not the name of an age key. */
static inline const char *age_key_stack(const char *base)
{
    return str_starts(str_or_empty(base), AGE_KEY_PREFIX) ? base + strlen(AGE_KEY_PREFIX) : NULL;
}

#endif
