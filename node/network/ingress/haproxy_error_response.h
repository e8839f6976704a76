/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_error_response - sends a 502 for failures that HAProxy would leave unanswered and that
 * the relay cannot hide.
 *
 * HAProxy 2.6 drops a request without a response if the server closes while the body is being sent
 * (http_request_forward_body in http_ana.c). So does every version for a gRPC call, which cannot
 * take the relay (haproxy_retry_relay.h). The client then sees REFUSED_STREAM, and sends it again.
 *
 * No rule runs on those paths, but a filter's end_analyze does, before the client's side is shut.
 * This Lua filter responds there. It adds a quarter to the CPU time of a relayed request, and
 * HAProxy cannot attach a filter by condition. So only these backends have it:
 *
 *     rN       if the route's tasks may speak HTTP/2, as gRPC needs
 *     uN       otherwise: rN's rules and the relay, for requests whose body has not fully arrived
 *     next-*   which lead from a reloaded process to the new one
 *
 * A HAProxy without Lua works without the filter. Pure.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_ERROR_RESPONSE_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_ERROR_RESPONSE_H

#include "base/buf.h"

/* The body of every 502, without its newline. */
#define HAPROXY_BAD_GATEWAY                                                                        \
    "The site sent no valid response. It may have processed the request all the same."

/* The value of txn.task in a line of the access log that the script has written already. */
#define HAPROXY_LOGGED "logged"

/* The script "answer.lua". */
extern const char haproxy_answer_script[];

/* Append the lines of the global section that load it. */
void haproxy_answer_put_global(struct buf *out);

/* Append the lines that attach the filter to a backend. */
void haproxy_answer_put_filter(struct buf *out);

/* Append the lines that send uploads to uN. They go before a frontend's other use_backend. */
void haproxy_answer_put_uploads(struct buf *out);

/* Append the line of relay.map that says that the backend u@number exists. */
void haproxy_answer_put_address(size_t number, struct buf *out);

#endif
