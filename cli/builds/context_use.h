/* SPDX-License-Identifier: Apache-2.0 */
/*
 * context_use - the files of a context that a Dockerfile can see.
 *
 * The others neither travel nor cause a build. Often a project's data lies beside its Dockerfile.
 */
#ifndef WHERRY_CLI_BUILDS_CONTEXT_USE_H
#define WHERRY_CLI_BUILDS_CONTEXT_USE_H

struct dockerfile;
struct dockerignore;

/* Fill the empty @ret with rules that leave out what no needed stage of @file names in the context
 * at @folder, a path without links. It stays empty when that cannot be told. */
void context_use(const struct dockerfile *file, const char *folder, struct dockerignore *ret);

#endif
