/* SPDX-License-Identifier: Apache-2.0 */
/*
 * haproxy_usage - counts the requests that the running HAProxy has sent to tasks, and the
 * requests still open with tasks that get no new requests.
 *
 * "Usage" in the names below means these counts. Old HAProxy processes that remain after a reload
 * cannot be asked, so their requests are not counted. Blocks; any thread.
 */
#ifndef WHERRY_NODE_NETWORK_INGRESS_HAPROXY_USAGE_H
#define WHERRY_NODE_NETWORK_INGRESS_HAPROXY_USAGE_H

#include <stddef.h>
#include <stdint.h>

struct err;
struct runtime;

struct task_usage {
    int64_t task_id;
    int64_t requests; /* open requests, not counting websockets and server-sent events */
    /* HAProxy's source ports of the connections that carry websockets or server-sent events. */
    uint16_t *stream_ports;
    size_t stream_ports_n;
};

/* What is still open with the tasks that get no new requests. A zeroed struct is empty. */
struct haproxy_usage {
    struct task_usage *tasks;
    size_t tasks_n;
};

/* Ask HAProxy what is still open, and fill the empty @usage. The caller releases @usage, even after
 * a failure. */
int haproxy_usage_read(const struct runtime *rt, struct haproxy_usage *usage, struct err *err);

/* Call @cb for each task with the number of @requests that the HAProxy process has sent to it so
 * far, and the number that are still @open, not counting websockets and server-sent events. @cb may
 * be called several times for one task, and @open may be negative, so @cb must add up the values.
 */
int haproxy_usage_totals(const struct runtime *rt,
                         void (*cb)(void *arg, int64_t task_id, int64_t requests, int64_t open),
                         void *arg, struct err *err);

/* Return the entry of task @task_id, or NULL if the task has no open requests. Borrowed. */
struct task_usage *haproxy_usage_find(const struct haproxy_usage *usage, int64_t task_id);

/* Free what @usage owns, and zero it. */
void haproxy_usage_release(struct haproxy_usage *usage);

#endif
