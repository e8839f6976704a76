/* SPDX-License-Identifier: Apache-2.0 */
/*
 * git_webhook - handles POST /hooks/git/NAME, which asks the cluster's leader to poll the git
 * source NAME (a repository that a stack is deployed from) now.
 *
 * The body is not stored: it is only hashed as it arrives, to check the signature. Status 202 means
 * either that the request is recorded in the cluster's state, so that any leader will act on it, or
 * that the source is paused. Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_GIT_WEBHOOK_H
#define WHERRY_NODE_FRONTEND_WEB_GIT_WEBHOOK_H

struct daemon;
struct http_request;

/* True if @r is for a webhook. */
bool git_webhook_is_asked(const struct http_request *r);

/* Handle the webhook request @r, and answer it now or later. The HTTP server must treat @r as an
 * upload, so that its body is streamed. */
void git_webhook_serve(struct daemon *d, struct http_request *r);

#endif
