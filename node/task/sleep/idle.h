/* SPDX-License-Identifier: Apache-2.0 */
/*
 * idle - decides whether a task that gets no more requests has also finished its work, so that it
 * may sleep (be frozen or stopped until the next request).
 *
 * A client that sent the last data on a connection may be waiting for a response, or may have sent
 * a message that gets none, as database drivers and HTTP/2 do. So such a client keeps the task
 * awake only for OPEN_REQUEST_MS. After that the task sleeps, but wakes now and then to let its
 * timers fire.
 *
 * If the server sent the last data, it may still be working: it may be in a pause of a streamed
 * response, or have only acknowledged an HTTP/2 request. That looks the same as an idle connection
 * in a connection pool, so the task wakes less often in this case: each time the silence has
 * doubled in length. Pure.
 */
#ifndef WHERRY_NODE_TASK_SLEEP_IDLE_H
#define WHERRY_NODE_TASK_SLEEP_IDLE_H

#include "base/record/record.h"

struct tcp_connection;
struct traffic_filter;

enum {
    IDLE_CPU_PERCENT = 5, /* a task that uses more of one core than this is busy */
    /* How long all connections must be silent, so that no exchange is cut in two. */
    IDLE_QUIET_MS = 200,
};

/* Why a task that is allowed to sleep is awake. */
enum awake_cause {
    AWAKE_TRAFFIC,        /* it had traffic recently */
    AWAKE_REQUEST,        /* a client is waiting for a response */
    AWAKE_BUSY,           /* it uses the CPU, or talks to other services */
    AWAKE_IN_USE,         /* it is paused, or a command runs in it or has just run */
    AWAKE_NOT_WELL,       /* it is not healthy, or does not listen on all its ports */
    AWAKE_NO_PORT,        /* it listens on no port, so no request could wake it */
    AWAKE_UNIX_SOCKET,    /* it listens on a Unix socket in a shared mount */
    AWAKE_SHARED_NETWORK, /* another task shares its network, PID or IPC namespace */
    AWAKE_FAILED,         /* its node failed to put it to sleep */
} WORDS(awake_cause);

struct idle_sample {
    const struct tcp_connection *connections; /* from tcp_connections_read_all() */
    size_t connections_n;
    const struct traffic_filter *filter; /* says on which ports traffic is ignored */
    int64_t idle_ms;                     /* how long the task must have had no traffic */
    int64_t cpu_ns, window_ms; /* the task has used @cpu_ns of CPU time in the last @window_ms */
    /* The task wanted a CPU or the disk at both ends of that window, so it may be starved and not
     * idle. */
    bool has_work;
};

struct idle_verdict {
    bool idle;
    enum awake_cause cause; /* why the task is not idle */
    int64_t traffic_ago_ms; /* for AWAKE_TRAFFIC: the time since the last traffic */
    bool has_peers;         /* stopping the task would disconnect it from clients or servers */
    bool has_unread;        /* the task has not read some data from a client */
    int64_t recheck_ms;     /* if a client may be waiting, wake the task after this time; else 0 */
};

/* Decide from @sample whether the task is idle. */
struct idle_verdict idle_judge(const struct idle_sample *sample);

/* True if @table, the text of /proc/net/unix, has a listening socket at or below the path @target.
 */
bool idle_has_socket_in(const char *table, const char *target);

#endif
