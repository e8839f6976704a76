/* SPDX-License-Identifier: Apache-2.0 */
/*
 * traffic_log - reads the latest requests and the traffic counters from this machine's HAProxy.
 *
 * Both are kept in HAProxy's memory, are reset when HAProxy is reloaded, and cost the daemon
 * nothing until they are asked for. Blocks; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_TRAFFIC_LOG_H
#define WHERRY_NODE_NETWORK_INGRESS_TRAFFIC_LOG_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

struct buf;
struct err;
struct ingress_log_reply;
struct route_spec;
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

/* The traffic of one route between two readings. */
struct traffic_site {
    char *address; /* as traffic_address() returns it; NULL for a backend without a route */
    int64_t requests, errors;
    int64_t timed, timed_ms;              /* the requests that the log still had, and their time */
    int64_t total_requests, total_errors; /* since the HAProxy process started */
};

struct traffic_counts {
    pid_t pid;
    int64_t responses;          /* of all frontends, since the process started */
    char *last_line;            /* of the log */
    struct traffic_site *sites; /* by the number of their backend */
    size_t sites_n;
};

/* Return the address by which HAProxy's backends know @route, as a new string. */
char *traffic_address(const struct route_spec *route);

/* Fill the zeroed @counts with the traffic since the reading @before. If that is NULL, only the
 * totals are set. If HAProxy does not answer, the traffic is left for the next reading. */
void traffic_counts_read(const struct runtime *rt, const struct traffic_counts *before,
                         struct traffic_counts *counts);

/* Free what @counts owns. */
void traffic_counts_release(struct traffic_counts *counts);

#endif
