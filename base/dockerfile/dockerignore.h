/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dockerignore - decide which files to exclude from a build context (Docker's manual, "Build
 * context").
 *
 * Patterns are relative to the context's root. One that matches a directory covers everything below
 * it. The last match wins. Pure.
 */
#ifndef WHERRY_BASE_DOCKERFILE_DOCKERIGNORE_H
#define WHERRY_BASE_DOCKERFILE_DOCKERIGNORE_H

#include "base/fs/filter_verdict.h"

#include <stdbool.h>
#include <stddef.h>

/* Zeroed, it leaves nothing out. */
struct dockerignore {
    struct ignore_rule *rules;
    size_t n;
};

/* Exclude what @pattern matches, or with @exception include it again. */
void dockerignore_add(struct dockerignore *ignore, const char *pattern, bool exception);

/* Add the lines of a .dockerignore. */
void dockerignore_parse(struct dockerignore *ignore, const char *text);

/* Classify the relative @path as FILES_TAKE, FILES_SKIP or, for a @folder, FILES_IF_NEEDED. */
enum files_choice dockerignore_choose(const struct dockerignore *ignore, const char *path,
                                      bool folder);

/* Free the rules, and zero @ignore. */
void dockerignore_release(struct dockerignore *ignore);

#endif
