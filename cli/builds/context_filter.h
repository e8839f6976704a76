/* SPDX-License-Identifier: Apache-2.0 */
/*
 * context_filter - limit a build context to the files that its Dockerfile uses.
 *
 * Other files are not uploaded, and changing them causes no rebuild. Often a project's data lies
 * beside its Dockerfile.
 */
#ifndef WHERRY_CLI_BUILDS_CONTEXT_FILTER_H
#define WHERRY_CLI_BUILDS_CONTEXT_FILTER_H

struct dockerfile;
struct dockerignore;

/* Fill the empty @ret with rules that exclude every file that no needed stage of @file refers to.
 * The context is at @folder, a path without symbolic links. @ret stays empty if the files cannot be
 * determined. */
void context_filter(const struct dockerfile *file, const char *folder, struct dockerignore *ret);

#endif
