/* SPDX-License-Identifier: Apache-2.0 */
/*
 * gitops - the leader polls the git sources, deploys their commits, and removes old previews.
 *
 * A git source is a repository that the cluster deploys from, and a preview is a temporary stack
 * for one of its branches.
 *
 * The loop is level-triggered: each step compares the cluster state (store/git/git_source.h) with
 * the child processes that run on this node, so a new leader simply carries on. The child processes
 * do everything that reads a repository (cli/git/poll_and_deploy_job.c). Without sources there is
 * no timer, and a poll that finds nothing new proposes nothing. Loop thread.
 */
#ifndef WHERRY_NODE_AUTOMATION_GIT_GITOPS_H
#define WHERRY_NODE_AUTOMATION_GIT_GITOPS_H

#include <stdint.h>

struct daemon;
struct gitops;

/* Create d->gitops, which from then on polls and deploys whenever this node is the leader. */
void gitops_start(struct daemon *d);

/* Have @g look for due polls and deploys soon, unless it has no stacks and no running work. */
void gitops_wake(struct gitops *g);

/* Return the end of the output of the deploy that this node is running for @stack, as a new string,
 * or NULL if there is none. */
char *gitops_output(struct gitops *g, const char *stack);

#endif
