/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gitops - the leader polls the git sources, deploys their commits, and removes old previews.
 *
 * It is level-triggered: each step compares the rows (store/git_source.h) with the children that
 * run here, so a new leader simply carries on. The children do everything that reads a repository
 * (cli/git/git_job.c). Without sources there is no timer, and a poll that finds nothing new
 * proposes nothing. Loop thread.
 */
#ifndef WHERRY_NODE_GIT_GITOPS_H
#define WHERRY_NODE_GIT_GITOPS_H

#include <stdint.h>

struct daemon;
struct gitops;

/* Begin. */
struct gitops *gitops_new(struct daemon *d);

/* @tables (a set of TABLE_BIT()) of the state have changed, or the leader has. NULL is fine. */
void gitops_on_change(struct gitops *g, uint64_t tables);

/* Kill the children, and start nothing more. NULL is fine. */
void gitops_stop(struct gitops *g);

/* Free it, after the daemon's jobs and proposals have ended. NULL is fine. */
void gitops_free(struct gitops *g);

#endif
