/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_tree - make a fresh checkout ready to deploy. Nothing else may write to it meanwhile.
 */
#ifndef WHERRY_CLI_GIT_GIT_TREE_H
#define WHERRY_CLI_GIT_GIT_TREE_H

#include <stdbool.h>
#include <stdint.h>

struct err;

/* Delete git's own files below the directory @path, and give the rest to the calling user. A
 * symbolic link that leads out of it is replaced by one that can be neither followed nor sent. If
 * @is_preview, files such as .env.preview replace those that they are named after. ERR_TOOBIG means
 * more than @max_bytes. Call it once in a process. */
int git_tree_prepare(const char *path, int64_t max_bytes, bool is_preview, struct err *err);

/* Return @rv, the result of deploying that checkout. If that has failed after using such a link,
 * return ERR_CORRUPT and name the link in @err instead. */
int git_tree_explain(int rv, struct err *err);

#endif
