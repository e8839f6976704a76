/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_webhook - POST /hooks/git/NAME, which asks the leader to poll that source now.
 *
 * The body is only hashed for the signature as it arrives. 202 means that the request is in the
 * state, so any leader will act on it, or that the source is paused. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_GIT_WEBHOOK_H
#define WHERRY_NODE_FRONTEND_WEB_GIT_WEBHOOK_H

#include <stdbool.h>

struct daemon;
struct http_request;

/* True if @r is for a webhook. */
bool git_webhook_is_asked(const struct http_request *r);

/* Answer @r, which the server must treat as an upload, now or later. */
void git_webhook_serve(struct daemon *d, struct http_request *r);

#endif
