/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stored_update - apply an edit from the web UI to a project that the command line deployed.
 *
 * This code runs in `wherry pasted` (cli/web_ui_deploy.c), a child process of the daemon that is
 * confined to an empty root directory. A struct stored_update is one such edit in progress, and the
 * "order" is the daemon's request to the child (cluster/api/api_ui.h). The steps are:
 *
 *     stored_update_new()    put the stored files (stored_project.h) at their old paths
 *     stored_update_load()   check that the stored files still produce the deployed project,
 *                            apply the edit, and read the files again (call it only once)
 *     stored_update_amend()  adjust the request before `wherry plan` or `wherry deploy` sends it
 *
 * An edit is refused if some part of the project cannot be kept as the command line deployed it.
 * The error says what to do instead.
 */
#ifndef WHERRY_CLI_SERVICE_STORED_UPDATE_H
#define WHERRY_CLI_SERVICE_STORED_UPDATE_H

#include "cli/compose/compose.h"
#include "cluster/api/api.h"

struct cli;
struct stored_update;

/* Write the stored files of @order to their absolute paths, and change into the directory of the
 * main Compose file. *@ret borrows @order, and the caller frees it with stored_update_free(). */
int stored_update_new(const struct pasted_order *order, struct stored_update **ret,
                      struct err *err);

/* Free @update, which may be NULL. */
void stored_update_free(struct stored_update *update);

/* Read the edited project into @ret, with nothing left to build or upload. Appends the new encoded
 * struct stored_project, which the deploy saves with the stack, to @ret_stored. */
int stored_update_load(struct stored_update *update, struct cli *cli, struct compose_project *ret,
                       struct buf *ret_stored, struct err *err);

/* Change @request so that the stack still belongs to the project that deployed it, and so that the
 * request fails if the stack has been deployed again since the edit began. */
void stored_update_amend(const struct stored_update *update, struct deploy_request *request);

/* Return the name and services of the loaded project as JSON, or "" if it has not been loaded. */
const char *stored_update_json(const struct stored_update *update);

#endif
