/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_log - logs each API call that changes something, once this node has answered it.
 *
 * Each call has a number. A forwarded call keeps its number, so the logs of both nodes show the
 * same number, and a retry has the number of the first try. Read-only calls and the pieces of a
 * transfer are not logged. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_CALL_AUDIT_LOG_H
#define WHERRY_NODE_CLUSTER_CALL_AUDIT_LOG_H

struct api_call;
struct call;
struct reply;

/* Assign @c its number, and record its start time. @call is the message with which @c arrived. */
void audit_log_begin(struct api_call *c, const struct call *call);

/* Log that @c was answered with @reply. */
void audit_log_end(const struct api_call *c, const struct reply *reply);

#endif
