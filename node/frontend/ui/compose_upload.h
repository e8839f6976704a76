/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_upload - plans and deploys of Compose files that callers send as text.
 *
 * The daemon does not read them. It starts its own binary as `wherry pasted`, which enters a
 * sandbox with the caller's files (cli/compose_upload.c) and then calls this node like any remote
 * command line, with the caller's token. So messages and rights are those of `wherry deploy`. Loop
 * thread.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_COMPOSE_UPLOAD_H
#define WHERRY_NODE_FRONTEND_UI_COMPOSE_UPLOAD_H

#include "node/cluster/call/call.h"

/* Answer compose.start. The host and the token of @order are filled in here. */
void compose_upload_start(struct api_call *c, const struct pasted_order *order);

/* Answer compose.progress. */
void compose_upload_report(struct api_call *c, const struct pasted_progress_request *request);

#endif
