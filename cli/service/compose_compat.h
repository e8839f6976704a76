/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_compat - detect Compose files that this release reads differently from an older
 * release, so that a redeploy does not leave data behind.
 *
 * Release 0.8.0 did not set COMPOSE_PROJECT_NAME, so the same file may have resulted in different
 * mounts (compose_project.former). Release 0.9.0 passed the words after a shell operator in a
 * command to the container, whereas this release drops them.
 */
#ifndef WHERRY_CLI_SERVICE_COMPOSE_COMPAT_H
#define WHERRY_CLI_SERVICE_COMPOSE_COMPAT_H

struct cli;
struct compose_project;
struct err;

/* Compare @project with the deployed services. Returns ERR_INVALID if a deployed mount would be
 * replaced only because COMPOSE_PROJECT_NAME is now set. Prints a warning if that variable changes
 * the environment of a deployed service, or a mount of a service that is not deployed but may have
 * been earlier. If a service already runs with the words after a shell operator, they are added
 * back to its command in @project. */
int compose_compat_check(struct cli *cli, struct compose_project *project, struct err *err);

#endif
