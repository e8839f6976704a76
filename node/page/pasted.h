/* SPDX-License-Identifier: Apache-2.0 */
/*
 * pasted - plans and deploys of Compose files that callers send as text.
 *
 * The daemon does not read them. It starts its own program as `wherry pasted`, which locks itself
 * in with the caller's files (cli/service/pasted.c) and then calls this member like any remote
 * command line, with the caller's token. So messages and rights are those of `wherry deploy`.
 * Loop thread.
 */
#ifndef WHERRY_NODE_PAGE_PASTED_H
#define WHERRY_NODE_PAGE_PASTED_H

#include "node/call/call.h"

/* Answer compose.start. */
void pasted_start(struct api_call *c, const struct pasted_request *request);

/* Answer compose.progress. */
void pasted_report(struct api_call *c, const struct pasted_progress_request *request);

/* Kill and free all of them, after the daemon's jobs have ended. */
void pasted_stop(struct daemon *d);

#endif
