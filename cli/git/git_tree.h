/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_tree - make a fresh checkout ready to deploy. Nothing else may write to the
 * checkout while these functions run.
 */
#ifndef WHERRY_CLI_GIT_GIT_TREE_H
#define WHERRY_CLI_GIT_GIT_TREE_H

#include <stdint.h>

struct err;

/* Delete every .git below the directory @path, and make the calling user the owner of all other
 * files. A symbolic link that leads out of @path is replaced by a broken link that can be neither
 * followed nor uploaded. If @is_preview (the checkout is for a branch's temporary stack), each file
 * NAME.preview replaces NAME. Returns ERR_TOOBIG if the files total more than @max_bytes.
 * Call this only once in a process. */
int git_tree_prepare(const char *path, int64_t max_bytes, bool is_preview, struct err *err);

/* Improve the error of a deploy of the checkout, whose result is @rv. If the deploy failed after
 * using a link that git_tree_prepare() replaced, return ERR_CORRUPT and name the link in @err.
 * Otherwise return @rv. */
int git_tree_explain(int rv, struct err *err);

#endif
