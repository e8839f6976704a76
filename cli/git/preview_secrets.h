/* SPDX-License-Identifier: Apache-2.0 */
/*
 * preview_secrets - warns of each file of variables or secrets that a preview still shares with
 * production.
 *
 *     options.on_secret_file = preview_secrets_note;   options.secret_file_data = &secrets;
 *     project_load(cli, &options, name, &project, err);
 *     preview_secrets_warn(&secrets, &project);
 *
 * The working directory must be that of the source, in a checkout that git_tree_prepare() has
 * prepared.
 */
#ifndef WHERRY_CLI_GIT_PREVIEW_SECRETS_H
#define WHERRY_CLI_GIT_PREVIEW_SECRETS_H

#include "cli/compose/compose.h"

/* A file NAME.preview replaces NAME in a preview. */
#define PREVIEW_SUFFIX ".preview"

struct preview_secrets {
    char **names; /* of production's files, as messages call them */
    size_t names_n;
};

/* A compose_secret_file_cb for a struct preview_secrets, which starts zeroed. */
void preview_secrets_note(void *secrets, const char *path, bool is_certain);

/* Print the warnings. They include files that @project mounts or has at the top of a build context,
 * if their names suggest secrets. */
void preview_secrets_warn(struct preview_secrets *secrets, const struct compose_project *project);

/* Free what @secrets holds, but not @secrets itself. */
void preview_secrets_release(struct preview_secrets *secrets);
#define cleanup_preview_secrets __attribute__((cleanup(preview_secrets_release)))

#endif
