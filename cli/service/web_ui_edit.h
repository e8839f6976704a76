/* SPDX-License-Identifier: Apache-2.0 */
/*
 * web_ui_edit - apply an edit from the web UI to a project that the command line deployed.
 *
 * It runs in the empty root directory of `wherry pasted` (cli/compose_upload.c):
 *
 *     stored_update_new()    put the stored files (stored_project.h) at their old paths
 *     stored_update_load()   once, for `wherry plan` or `wherry deploy`: check that they still give
 *                            the project that was deployed, apply the edit, and read them again
 *     stored_update_amend()  … and before they send the request
 *
 * What cannot be kept as the command line deployed it is refused, with advice on what to do
 * instead.
 */
#ifndef WHERRY_CLI_SERVICE_WEB_UI_EDIT_H
#define WHERRY_CLI_SERVICE_WEB_UI_EDIT_H

#include "cli/compose/compose.h"
#include "cluster/api/api.h"

struct cli;
struct stored_update;

/* Write the stored files of @order to their absolute paths, and change the working directory. *@ret
 * borrows @order, and the caller frees it with stored_update_free(). */
int stored_update_new(const struct pasted_order *order, struct stored_update **ret,
                      struct err *err);

/* Free @update, which may be NULL. */
void stored_update_free(struct stored_update *update);

/* Read the edited project into @ret, with nothing left to build or upload. Appends what the stack
 * is to store next to @ret_stored. */
int stored_update_load(struct stored_update *update, struct cli *cli, struct compose_project *ret,
                       struct buf *ret_stored, struct err *err);

/* Have @request leave the stack with its owner, and fail if it was deployed in the meantime. */
void stored_update_amend(const struct stored_update *update, struct deploy_request *request);

/* The name and services of the project that was loaded, as JSON; "" before that. */
const char *stored_update_json(const struct stored_update *update);

#endif
