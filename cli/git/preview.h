/* SPDX-License-Identifier: Apache-2.0 */
/*
 * preview - turn a project into a preview: a temporary stack for a git branch, which shares
 * nothing with the production stack.
 *
 * The rewrite makes ordinary Compose files work as previews, but is not a security boundary. A
 * hostile file is contained by the limited rights of the preview's API token, and by the check of
 * its volumes when the deploy is applied (store/apply/git/apply_git_deploy.c).
 */
#ifndef WHERRY_CLI_GIT_PREVIEW_H
#define WHERRY_CLI_GIT_PREVIEW_H

#include "cli/compose/compose.h"

/* The file with the variables of previews. */
#define PREVIEW_ENV ".env.preview"

struct git_settings;

/* Put the preview variables of @settings into the process environment. If @settings has none, put
 * in its production variables instead, except for any that the file PREVIEW_ENV in the working
 * directory sets. The strings are not copied, so @settings must stay valid. */
void preview_set_variables(const struct git_settings *settings);

/* Print a warning if @project, which was read after preview_set_variables(), uses variables of
 * production. For its files, see preview_secrets.h. */
void preview_warn_of_variables(const struct git_settings *settings,
                               const struct compose_project *project);

/* Rewrite @project into a preview. A site is a host name under which the ingress serves the
 * project. The site with the shortest host name moves to @host, and each other site to
 * "LABEL--@host", where LABEL is the first DNS label of its old name. Volumes, networks, configs,
 * secrets and built images get names that are unique to the preview. Published ports, fixed
 * addresses and backups are dropped. Jobs keep their schedules only if
 * @with_schedules. The preview's tasks get the lowest priority when memory or CPU time is short. */
void preview_rewrite(struct compose_project *project, const char *host, bool with_schedules);

#endif
