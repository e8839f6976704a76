/* SPDX-License-Identifier: Apache-2.0 */
/*
 * variable_expansion - $(NAME) in a container's variables and arguments, with the syntax of
 * Kubernetes.
 *
 * "$$" is one "$", and a reference to an unknown name stays as it is. A name is looked up in the
 * facts, then in the variables, then in the secrets. Only variables are expanded in turn, in any
 * order, and a variable does not count while its own value is being expanded.
 *
 * Pure; any thread, but one at a time for each struct expansion.
 *
 * Facts are what a task can learn about itself, such as $(task.address).
 */
#ifndef WHERRY_BASE_CONTAINER_VARIABLE_EXPANSION_H
#define WHERRY_BASE_CONTAINER_VARIABLE_EXPANSION_H

#include "base/record/key_value_pair.h"

struct buf;
struct err;
struct expansion;

enum {
    EXPANSION_TEXT_MAX = 128 << 10, /* bytes of one result: MAX_ARG_STRLEN of Linux */
    EXPANSION_TOTAL_MAX = 2 << 20,  /* bytes of all results */
    EXPANSION_DEPTH_MAX = 32,
};

/* All of it is borrowed until expansion_free(). */
struct expansion_names {
    const struct pair *facts;
    size_t facts_n;
    char *const *variables; /* "K=V" */
    size_t variables_n;
    const struct buf *secrets; /* "K=V", each ending in 0; or NULL */
};

/* Begin to expand texts with @names. */
struct expansion *expansion_new(const struct expansion_names *names);

/* Wipe and free what it has computed. */
void expansion_free(struct expansion *x);

/* Append "K=V" of names->variables[@i], expanded, to @out. ERR_TOOBIG over one of the limits; the
 * message quotes no value. After an error @x can only be freed. */
int expansion_variable(struct expansion *x, size_t i, struct buf *out, struct err *err);

/* The same for any @text. *@ret_secret says whether a secret went into it. */
int expansion_text(struct expansion *x, const char *text, struct buf *out, bool *ret_secret,
                   struct err *err);

#endif
