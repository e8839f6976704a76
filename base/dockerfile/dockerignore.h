/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dockerignore - decide which files to exclude from a build context (Docker's manual, "Build
 * context").
 *
 * Patterns are relative to the context's root. A pattern that matches a directory covers everything
 * below it. The last match wins. Pure.
 */
#ifndef WHERRY_BASE_DOCKERFILE_DOCKERIGNORE_H
#define WHERRY_BASE_DOCKERFILE_DOCKERIGNORE_H

#include "base/fs/filter_verdict.h"

#include <stddef.h>

/* A list of patterns. A zeroed struct excludes nothing. */
struct dockerignore {
    struct ignore_rule *rules;
    size_t n;
};

/* Add a rule that excludes the files that match @pattern. If @exception is set, the rule includes
 * them again. */
void dockerignore_add(struct dockerignore *ignore, const char *pattern, bool exception);

/* Add the rules in @text, the content of a .dockerignore file. */
void dockerignore_parse(struct dockerignore *ignore, const char *text);

/* Decide whether the relative @path belongs in the context. Returns FILES_TAKE, FILES_SKIP or, only
 * if @folder is set, FILES_IF_NEEDED (base/fs/filter_verdict.h). */
enum files_choice dockerignore_choose(const struct dockerignore *ignore, const char *path,
                                      bool folder);

/* Free the rules, and zero @ignore. */
void dockerignore_release(struct dockerignore *ignore);

#endif
