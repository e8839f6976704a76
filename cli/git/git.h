/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git - declarations shared by the `wherry git` commands.
 */
#ifndef WHERRY_CLI_GIT_GIT_H
#define WHERRY_CLI_GIT_GIT_H

#include "cli/common/cli.h"

extern const struct command git_add, git_set, git_webhook;
extern const struct command git_ls, git_inspect, git_log;

/* Fetch the settings and state of the git source (a repository that the cluster deploys) called
 * @name into @ret, which the caller releases. */
int git_get(struct cli *cli, const char *name, struct git_source_info *ret, struct err *err);

/* Wait until the cluster has polled the git source @name and deployed its commit, and print the
 * outcome. */
int git_follow(struct cli *cli, const char *name, struct err *err);

#endif
