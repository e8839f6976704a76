/* SPDX-License-Identifier: Apache-2.0 */
/*
 * idle - whether a task that gets no more requests is also done with its work, so that it may
 * sleep.
 *
 * A client that spoke last may be waiting for a response, or may have sent a message that gets
 * none, as database drivers and HTTP/2 do. So it keeps the task awake only for OPEN_REQUEST_MS.
 * After that the task sleeps, but wakes now and then to let its timers fire.
 *
 * A server that spoke last may not be done either: it may be in a pause of a streamed response, or
 * have only acknowledged an HTTP/2 request. That looks like an idle connection of a pool, so the
 * task wakes less often for it, each time the silence has doubled. Pure.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_IDLE_H
#define WHERRY_NODE_TASK_SLEEP_IDLE_H

#include "base/record/record.h"

struct tcp_connection;
struct traffic_filter;

enum {
    IDLE_CPU_PERCENT = 5, /* of one core */
    IDLE_QUIET_MS = 200,  /* without data on any connection, so that no exchange is cut in two */
};

/* Why a task with sleep is awake. */
enum awake_cause {
    AWAKE_TRAFFIC,
    AWAKE_REQUEST,
    AWAKE_BUSY,
    AWAKE_IN_USE,
    AWAKE_NOT_WELL,
    AWAKE_NO_PORT,
    AWAKE_UNIX_SOCKET,
    AWAKE_SHARED_NETWORK,
    AWAKE_FAILED,
} WORDS(awake_cause);

struct idle_sample {
    const struct tcp_connection *connections; /* of tcp_connections_read_all() */
    size_t connections_n;
    const struct traffic_filter *filter; /* for its ignored ports */
    int64_t idle_ms;                     /* that it must have been without traffic */
    int64_t cpu_ns, window_ms;           /* CPU time that it has used in the time before now */
    bool has_work; /* it wanted a CPU or the disk at both ends of that time: it may be starved */
};

struct idle_verdict {
    bool idle;
    enum awake_cause cause; /* if it is not */
    int64_t traffic_ago_ms; /* of AWAKE_TRAFFIC */
    bool has_peers;         /* clients or servers that a stop would disconnect it from */
    bool has_unread;        /* data from a client */
    int64_t recheck_ms;     /* a client may be waiting: wake it after so long; 0: none is */
};

/* Judge a task by @sample. */
struct idle_verdict idle_judge(const struct idle_sample *sample);

/* True if @table, the text of /proc/net/unix, has a listening socket at or below the path @target.
 */
bool idle_has_socket_in(const char *table, const char *target);

#endif
