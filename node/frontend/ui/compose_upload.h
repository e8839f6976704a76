/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_upload - plans or deploys Compose files that callers send as text.
 *
 * The daemon does not parse them itself. It starts its own binary as `wherry pasted`, which enters
 * a sandbox with the caller's files (cli/web_ui_deploy.c) and then calls this node like any remote
 * command line, with the caller's token. So the messages and permission checks are the same as for
 * `wherry deploy`. The request structs call such files "pasted".
 *
 * Template catalogs are read in the same way, by `wherry template-job`
 * (cli/template/catalog_job.c), which gets no token. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_COMPOSE_UPLOAD_H
#define WHERRY_NODE_FRONTEND_UI_COMPOSE_UPLOAD_H

#include "node/cluster/call/call.h"

/* Handle the call @c of the API method compose.start or template.start: begin a background job for
 * the files in
 * @order, whose host and token are filled in here. The call fails with ERR_INVALID if the caller
 * has no token, or ERR_BUSY if too many jobs are running. */
void compose_upload_start(struct api_call *c, const struct pasted_order *order);

/* Handle the call @c of compose.progress: answer with the progress of request->job, after waiting
 * up to request->wait_ms for it. */
void compose_upload_report(struct api_call *c, const struct pasted_progress_request *request);

#endif
