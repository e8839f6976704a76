/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_sandbox - the sandbox in which a child of the daemon runs git and then reads the checkout.
 *
 *     git_sandbox_run() ─► git_sandbox_lock() ─► git_sandbox_empty()
 *
 * git sees only the machine's programs and libraries, the repository's credentials, and the
 * directory GIT_WORK. The credentials and GIT_WORK are kept in memory. git runs in a PID namespace
 * as a user that owns nothing else. After git has exited, the calling process chroots into GIT_WORK
 * and becomes the user nobody, so that a Compose file can refer neither to the credentials nor to
 * any file of the node. Requires root and a single thread.
 */
#ifndef WHERRY_CLI_GIT_GIT_SANDBOX_H
#define WHERRY_CLI_GIT_GIT_SANDBOX_H

#include "cluster/api/git_job.h"

#include <sys/types.h>

#define GIT_WORK        "/work"
#define GIT_CHECKOUT    "/repository" /* relative to GIT_WORK */
#define GIT_GENERATED   "/generated"  /* likewise; a build does not copy what is there */
#define GIT_KNOWN_HOSTS "/home/known_hosts"

/* A callback that runs git for the request @order, and stores the result in @answer. */
typedef void (*git_stage_cb)(const struct git_order *order, struct git_answer *answer);

/* Enter the sandbox for the request @order, run the callback @stage in a child, and read its answer
 * into the zeroed *@ret. This process is still root afterwards, and nothing else runs in the
 * sandbox. */
int git_sandbox_run(const struct git_order *order, git_stage_cb stage, struct git_answer *ret,
                    struct err *err);

/* Make GIT_WORK the root directory, empty the environment, and give up root. Only the new
 * directory GIT_GENERATED is writable afterwards. */
int git_sandbox_lock(struct err *err);

/* Delete all files in GIT_WORK, which frees their memory. This does nothing unless
 * git_sandbox_lock() has been called, and nothing the second time. */
void git_sandbox_empty(void);

/* Return the user that git runs as. No account of the machine has that ID. */
uid_t git_sandbox_user(void);

/* Have the kernel kill this process when its parent dies. */
void git_sandbox_follow_parent(void);

#endif
