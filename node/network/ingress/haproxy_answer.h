/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_answer - sends a 502 response for failures that HAProxy would leave unanswered.
 *
 * Most such failures are handled by the "relay", a second frontend through which requests reach a
 * task on a new connection (haproxy_relay.h). This file covers the rest.
 *
 * HAProxy 2.6 drops a request without a response if the server closes while the body is being sent
 * (http_request_forward_body in http_ana.c). Every version does the same for a gRPC call, which
 * cannot go through the relay. The client then sees REFUSED_STREAM, and sends the request again.
 *
 * No HAProxy rule runs in those cases, but a filter's end_analyze callback does, before the
 * client's side is shut. So a Lua filter sends the response from that callback. It adds a quarter
 * to the CPU time of a relayed request, and HAProxy cannot attach a filter by condition. So only
 * these backends have the filter, where N is the number of a route's backends:
 *
 *     rN       if the route's tasks may speak HTTP/2, as gRPC needs
 *     uN       otherwise: rN's rules and the relay, for requests whose body has not fully arrived
 *     next-*   which lead from a reloaded process to the new one
 *
 * The functions haproxy_answer_put_*() append the configuration for this filter to @out. A HAProxy
 * without Lua works without the filter. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_ANSWER_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_ANSWER_H

#include "base/buf.h"

/* The body of every 502, without its newline. */
#define HAPROXY_BAD_GATEWAY                                                                        \
    "The site sent no valid response. It may have processed the request all the same."

/* The value of HAProxy's variable txn.task (the task that got the request) that marks a line of the
 * access log as a duplicate, because the script has logged the request already. */
#define HAPROXY_LOGGED "logged"

/* The text of the script "answer.lua", which implements the filter. */
extern const char haproxy_answer_script[];

/* Append the lines of the global section that load the script. */
void haproxy_answer_put_global(struct buf *out);

/* Append the lines that attach the filter to a backend. */
void haproxy_answer_put_filter(struct buf *out);

/* Append the lines that send uploads to the backends uN. They must come before the frontend's other
 * use_backend lines. */
void haproxy_answer_put_uploads(struct buf *out);

/* Append the line of relay.map that says that the backend u@number exists. */
void haproxy_answer_put_address(size_t number, struct buf *out);

#endif
