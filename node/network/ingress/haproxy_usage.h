/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_usage - counts the requests that the running HAProxy has sent to tasks, and those still
 * open with tasks that get no new requests.
 *
 * Processes from before a reload cannot be asked. Blocks; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_USAGE_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_USAGE_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

struct task_usage {
    int64_t task_id;
    int64_t requests;       /* under way, without websockets and server-sent events */
    uint16_t *stream_ports; /* HAProxy's ports of the connections that carry those */
    size_t stream_ports_n;
};

/* Zeroed at first. */
struct haproxy_usage {
    struct task_usage *tasks;
    size_t tasks_n;
};

/* Fill the empty @usage. Release it after a failure too. */
int haproxy_usage_read(const struct runtime *rt, struct haproxy_usage *usage, struct err *err);

/* Call @cb with how many requests this process has sent to a task so far, and how many of them are
 * open, without websockets and server-sent events. It may be called several times for one task,
 * also with a negative @open: add them up. */
int haproxy_usage_totals(const struct runtime *rt,
                         void (*cb)(void *arg, int64_t task_id, int64_t requests, int64_t open),
                         void *arg, struct err *err);

/* The entry of a task, or NULL if nothing is open with it. Borrowed. */
struct task_usage *haproxy_usage_find(const struct haproxy_usage *usage, int64_t task_id);

/* Free what @usage owns, and zero it. */
void haproxy_usage_release(struct haproxy_usage *usage);

#endif
