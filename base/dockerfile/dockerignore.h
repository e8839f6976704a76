/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dockerignore - which files of a context are left out (Docker's manual, "Build context").
 *
 * A pattern counts from the context's top, and covers all below a folder that it matches. The last
 * one that matches decides. Pure.
 */
#ifndef WHERRY_BASE_DOCKERFILE_DOCKERIGNORE_H
#define WHERRY_BASE_DOCKERFILE_DOCKERIGNORE_H

#include "base/fs/files_choice.h"

#include <stdbool.h>
#include <stddef.h>

/* Zeroed, it leaves nothing out. */
struct dockerignore {
    struct ignore_rule *rules;
    size_t n;
};

/* Leave out what @pattern matches, or with @exception take it after all. */
void dockerignore_add(struct dockerignore *ignore, const char *pattern, bool exception);

/* Add the lines of a .dockerignore. */
void dockerignore_parse(struct dockerignore *ignore, const char *text);

/* What becomes of the relative @path: FILES_TAKE, FILES_SKIP or, of a @folder, FILES_IF_NEEDED. */
enum files_choice dockerignore_choose(const struct dockerignore *ignore, const char *path,
                                      bool folder);

/* Free the rules, and zero @ignore. */
void dockerignore_release(struct dockerignore *ignore);

#endif
