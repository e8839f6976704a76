/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traffic_log - what this machine's HAProxy has answered: the latest requests, and counters.
 *
 * Both live in its memory, are reset when it is reloaded, and cost the daemon nothing until they
 * are asked for. Blocks; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_TRAFFIC_LOG_H
#define WHERRY_NODE_NETWORK_INGRESS_TRAFFIC_LOG_H

struct buf;
struct err;
struct ingress_log_reply;
struct runtime;

/* Fill the empty @reply with the requests after the cursor @after. None when it does not run. */
int traffic_log(const struct runtime *rt, const char *after, struct ingress_log_reply *reply,
                struct err *err);

/* Append metrics in Prometheus' text format; nothing where HAProxy was never started. */
void traffic_metrics(const struct runtime *rt, struct buf *out);

#endif
