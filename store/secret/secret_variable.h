/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_variable - a secret that a container gets as an environment variable.
 *
 * Such a secret is an element of spec.secrets that has a variable name instead of a target path.
 * The spec has only the secret's name and version, so whoever can read the spec learns nothing. The
 * value is put together on the task's node. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SECRET_SECRET_VARIABLE_H
#define WHERRY_STORE_SECRET_SECRET_VARIABLE_H

#include "store/spec/spec.h"

/* The placeholder for the secret in content_ref.format. If the format is empty, the variable's
 * value is just the secret. */
#define SECRET_PLACEHOLDER "{secret}"

/* True if @ref is a variable and not a file. */
static inline bool content_ref_is_variable(const struct content_ref *ref)
{
    return ref->variable && *ref->variable;
}

/* Return true if @ref stands for a list of variables, because its name is "*" or "PREFIX*". The
 * secret then has one line NAME=VALUE for each variable, and PREFIX is put before each NAME. */
bool secret_variable_is_list(const struct content_ref *ref);

/* Validate the variable name and the format of @ref. Fails with ERR_INVALID. */
int secret_variable_check(const struct content_ref *ref, struct err *err);

/* Write "NAME=VALUE" for @ref to @out, which must be empty. The secret is the @len bytes at
 * @secret, and one line ending at its end is left out. A list of variables gives several entries,
 * separated by 0 bytes. Fails with ERR_INVALID if the secret is too long or is not valid text for a
 * variable. The message never quotes the secret. */
int secret_variable_render(const struct content_ref *ref, const void *secret, size_t len,
                           struct buf *out, struct err *err);

#endif
