/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dockerfile_project - the Compose project of a repository that has only a Dockerfile: one service,
 * which is built from it. Blocking. The working directory must be the one with the Dockerfile.
 */
#ifndef WHERRY_CLI_GIT_DOCKERFILE_PROJECT_H
#define WHERRY_CLI_GIT_DOCKERFILE_PROJECT_H

struct cli;
struct err;
struct git_settings;

/* Return true if the working directory has a Dockerfile and no Compose file. */
bool dockerfile_project_applies(void);

/* Write the project's Compose file to @path, for the stack @stack. It takes the values of the
 * variables in @settings from the environment. Fails with ERR_INVALID if the site's port is not
 * known, or if the stack has services of a real Compose file, which a commit may have deleted by
 * mistake. */
int dockerfile_project_write(struct cli *cli, char *stack, const struct git_settings *settings,
                             const char *path, struct err *err);

#endif
