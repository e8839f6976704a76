/* SPDX-License-Identifier: Apache-2.0 */
/*
 * context_filter - the files of a context that a Dockerfile can see.
 *
 * The others neither travel nor cause a build. Often a project's data lies beside its Dockerfile.
 */
#ifndef WHERRY_CLI_BUILDS_CONTEXT_FILTER_H
#define WHERRY_CLI_BUILDS_CONTEXT_FILTER_H

struct dockerfile;
struct dockerignore;

/* Fill the empty @ret with rules that leave out what no needed stage of @file names in the context
 * at @folder, a path without links. It stays empty when that cannot be told. */
void context_filter(const struct dockerfile *file, const char *folder, struct dockerignore *ret);

#endif
