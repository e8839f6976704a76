/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_compat_check - detect Compose files that this release reads differently from an older
 * one, so that a redeploy does not leave data behind.
 *
 * Release 0.8.0 did not set COMPOSE_PROJECT_NAME, so it may have read other mounts from the same
 * file (compose_project.former). Release 0.9.0 passed on what follows a shell operator in a
 * command.
 */
#ifndef WHERRY_CLI_SERVICE_COMPOSE_COMPAT_CHECK_H
#define WHERRY_CLI_SERVICE_COMPOSE_COMPAT_CHECK_H

struct cli;
struct compose_project;
struct err;

/* Refuse (ERR_INVALID) to replace a deployed mount only because of that variable. Warns where it
 * changes a deployed environment, or a mount of a service that may have been removed. A service
 * that runs with its whole command keeps it in @project. */
int compose_compat_check(struct cli *cli, struct compose_project *project, struct err *err);

#endif
