/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_why - what egress rules have blocked, as items of `wherry why`.
 *
 * Each node keeps its own records, so the node that answers service.why asks the others with
 * egress.blocked. Nobody is asked about services that are under no rule. Loop thread.
 */
#ifndef WHERRY_NODE_API_SERVICE_EGRESS_WHY_H
#define WHERRY_NODE_API_SERVICE_EGRESS_WHY_H

struct api_call;
struct egress_blocked_request;
struct service;
struct store;
struct why_reply;

/* Add @service to @wanted if it is under a rule. */
void egress_why_want(struct store *store, const struct service *service,
                     struct egress_blocked_request *wanted);

/* Answer @c with @reply, whose content it takes, and with what was blocked for @wanted. */
void egress_why_reply(struct api_call *c, const struct egress_blocked_request *wanted,
                      struct why_reply *reply);

#endif
