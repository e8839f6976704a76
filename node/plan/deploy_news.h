/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_news - decides whether a deploy from git has anything new for its stack.
 *
 * A commit to another part of the repository must not bring back a release that was rolled back,
 * and a webhook that only checks for new images must not reset a replica count that a user has
 * changed.
 */
#ifndef WHERRY_NODE_PLAN_DEPLOY_NEWS_H
#define WHERRY_NODE_PLAN_DEPLOY_NEWS_H

struct deploy_request;
struct err;
struct store;

/* Return 0 if the deploy @request is to go ahead, or ERR_EXISTS with REASON_NOTHING_NEW if it is to
 * be skipped. request->when sets the condition: DEPLOY_ALWAYS always passes, and
 * DEPLOY_IF_NEW_IMAGE needs a new image. The request's images, configs and secrets must have been
 * resolved. */
int deploy_news_check(struct store *store, const struct deploy_request *request, struct err *err);

#endif
