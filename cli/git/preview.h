/* SPDX-License-Identifier: Apache-2.0 */
/*
 * preview - turn a project into a preview, which shares nothing with the stack it was written for.
 *
 * The rewrite only makes ordinary files work. A hostile file is contained by the preview's token,
 * and by the check of its volumes when the deploy is applied (store/apply/git/apply_git_deploy.c).
 */
#ifndef WHERRY_CLI_GIT_PREVIEW_H
#define WHERRY_CLI_GIT_PREVIEW_H

#include "cli/compose/compose.h"

/* The file with the variables of previews. Any other file with this suffix replaces the file that
 * it is named after. */
#define PREVIEW_ENV ".env.preview"

struct git_settings;

/* Put the variables that @settings has for previews into the environment, which then points into
 * @settings. If there are none, it gets the production variables that PREVIEW_ENV in the working
 * directory does not set. */
void preview_set_variables(const struct git_settings *settings);

/* Warn if @project, which was read with those, has got variables of production. */
void preview_warn_of_variables(const struct git_settings *settings,
                               const struct compose_project *project);

/* Serve the site of @project that has the shortest name at @host, and others at "LABEL--@host".
 * Give its volumes, networks, configs, secrets and built images names of its own, and drop its
 * published ports, fixed addresses and backups. Its jobs keep their schedules only if
 * @with_schedules. When memory or CPU time is short, its tasks come last. */
void preview_rewrite(struct compose_project *project, const char *host, bool with_schedules);

#endif
