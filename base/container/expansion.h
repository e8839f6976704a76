/* SPDX-License-Identifier: Apache-2.0 */
/*
 * expansion - expand $(NAME) in a container's variables and arguments, with the syntax of
 * Kubernetes.
 *
 * "$$" is one "$", and a reference to an unknown name stays as it is. A name is looked up first in
 * the facts (what a task can learn about itself, such as $(task.address)), then in the variables,
 * then in the secrets. Only the values of variables are expanded recursively, and they may be
 * defined in any order. While a variable's own value is being expanded, lookups skip that variable.
 *
 * Pure functions. Any thread may use a struct expansion, but only one thread at a time.
 */
#ifndef WHERRY_BASE_CONTAINER_EXPANSION_H
#define WHERRY_BASE_CONTAINER_EXPANSION_H

#include "base/record/pair.h"

struct buf;
struct err;
struct expansion;

enum {
    EXPANSION_TEXT_MAX = 128 << 10, /* bytes of one result: MAX_ARG_STRLEN of Linux */
    EXPANSION_TOTAL_MAX = 2 << 20,  /* bytes of all results */
    EXPANSION_DEPTH_MAX = 32,
};

/* The names that references can use. All fields are borrowed until expansion_free(). */
struct expansion_names {
    const struct pair *facts;
    size_t facts_n;
    char *const *variables; /* "K=V" */
    size_t variables_n;
    const struct buf *secrets; /* "K=V", each ending in 0; or NULL */
};

/* Create the state for expanding texts with @names. */
struct expansion *expansion_new(const struct expansion_names *names);

/* Wipe the expanded values and free @x. */
void expansion_free(struct expansion *x);

/* Expand names->variables[@i] and append it to @out as "K=V". Fails with ERR_TOOBIG if a limit is
 * exceeded; the message never quotes a value. After an error @x can only be freed. */
int expansion_variable(struct expansion *x, size_t i, struct buf *out, struct err *err);

/* Expand @text and append the result to @out. *@ret_secret says whether the result contains a
 * secret. Fails like expansion_variable(). */
int expansion_text(struct expansion *x, const char *text, struct buf *out, bool *ret_secret,
                   struct err *err);

#endif
