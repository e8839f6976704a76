/* SPDX-License-Identifier: Apache-2.0 */
/*
 * egress_why - adds the connections that egress rules have blocked to the output of
 * `wherry why`.
 *
 * Each node keeps its own records, so the node that handles the API method service.why calls
 * egress.blocked on the other nodes. It asks only about services that an egress rule restricts.
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_SERVICE_EGRESS_WHY_H
#define WHERRY_NODE_API_SERVICE_EGRESS_WHY_H

struct api_call;
struct egress_blocked_request;
struct service;
struct store;
struct why_reply;

/* Add @service to @wanted if an egress rule restricts the service. */
void egress_why_want(struct store *store, const struct service *service,
                     struct egress_blocked_request *wanted);

/* Ask the nodes what they blocked for the services in @wanted, add their answers to @reply, and
 * answer @c with it. Takes ownership of the contents of @reply. */
void egress_why_reply(struct api_call *c, const struct egress_blocked_request *wanted,
                      struct why_reply *reply);

#endif
