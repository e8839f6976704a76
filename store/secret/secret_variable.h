/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_variable - a secret that a container gets as an environment variable.
 *
 * It is an element of spec.secrets with a variable in place of a target. The spec has only the
 * secret's name and version, so whoever can read the spec learns nothing. The value is put together
 * on the task's node. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_SECRET_SECRET_VARIABLE_H
#define WHERRY_STORE_SECRET_SECRET_VARIABLE_H

#include "store/spec/spec.h"

/* Where the secret goes in content_ref.format. An empty format is the secret alone. */
#define SECRET_PLACEHOLDER "{secret}"

/* True if @ref is a variable and not a file. */
static inline bool content_ref_is_variable(const struct content_ref *ref)
{
    return ref->variable && *ref->variable;
}

/* True if the variable @ref is "*" or "PREFIX*": its secret has a line NAME=VALUE for each of
 * several variables, whose names get that prefix. */
bool secret_variable_is_list(const struct content_ref *ref);

/* ERR_INVALID if the name or the format of the variable @ref is invalid. */
int secret_variable_check(const struct content_ref *ref, struct err *err);

/* Append "NAME=VALUE" for @ref, whose secret is the @len bytes at @secret, to the empty @out. One
 * line ending at the secret's end is left out. A list gives several, with a 0 byte between them.
 * ERR_INVALID if no variable can hold it; the message quotes nothing of the secret. */
int secret_variable_render(const struct content_ref *ref, const void *secret, size_t len,
                           struct buf *out, struct err *err);

#endif
