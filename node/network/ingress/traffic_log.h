/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traffic_log - reads the latest requests and the traffic counters from this machine's HAProxy.
 *
 * Both are kept in HAProxy's memory, are reset when HAProxy is reloaded, and cost the daemon
 * nothing until they are asked for. Blocks; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_TRAFFIC_LOG_H
#define WHERRY_NODE_NETWORK_INGRESS_TRAFFIC_LOG_H

struct buf;
struct err;
struct ingress_log_reply;
struct runtime;

/* Fill the zeroed @reply, which the caller releases, with the requests that came after the cursor
 * @after. Pass "" at first, and then the last reply->cursor. reply->gap is set if some may have
 * been missed. Returns 0, also if HAProxy is not running, or a negative code if it does not
 * answer. */
int traffic_log(const struct runtime *rt, const char *after, struct ingress_log_reply *reply,
                struct err *err);

/* Append HAProxy's metrics to @out in Prometheus' text format. Appends nothing if HAProxy was never
 * started on this node. */
void traffic_metrics(const struct runtime *rt, struct buf *out);

#endif
