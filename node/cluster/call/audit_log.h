/* SPDX-License-Identifier: Apache-2.0 */
/*
 * audit_log - what somebody had this member do is in its log, once it is answered.
 *
 * Each call has a number, which goes along where the call is passed on: the log of the member that
 * did it has the same. A retry has the number of the first try. Questions, and the pieces of what
 * is copied, are not noted. Loop thread.
 */
#ifndef WHERRY_NODE_CLUSTER_CALL_AUDIT_LOG_H
#define WHERRY_NODE_CLUSTER_CALL_AUDIT_LOG_H

struct api_call;
struct call;
struct reply;

/* @c came in as @call: it has a number from now on. */
void audit_log_begin(struct api_call *c, const struct call *call);

/* @c is answered with @reply. */
void audit_log_end(const struct api_call *c, const struct reply *reply);

#endif
