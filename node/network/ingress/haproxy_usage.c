/* SPDX-License-Identifier: Apache-2.0 */
#include "node/network/ingress/haproxy_usage.h"

#include "base/base.h"
#include "node/network/ingress/haproxy.h"

struct task_usage *haproxy_usage_find(const struct haproxy_usage *usage, int64_t task_id)
{
    for (size_t i = 0; i < usage->tasks_n; i++)
        if (usage->tasks[i].task_id == task_id)
            return &usage->tasks[i];
    return NULL;
}

/* Of "show stat". */
enum {
    PROXY_NAME = 1,
    SESSIONS = 4,
    TOTAL = 7,
    STATUS = 17,
    COLUMNS = 19,
};

/* Split a line of "show stat", and return the id of the server's task, or 0. A task is a server in
 * two backends for each of its routes. */
static int64_t split_server(char *line, char *column[COLUMNS])
{
    enum {
        NAME_TASK = 3
    };
    char *name[NAME_TASK + 1];
    if (haproxy_split(line, ",", column, COLUMNS) < COLUMNS ||
        haproxy_split(column[PROXY_NAME], ":", name, NAME_TASK + 1) <= NAME_TASK)
        return 0;
    return strtoll(name[NAME_TASK], NULL, 10);
}

static void add_server(struct haproxy_usage *usage, char *line)
{
    char *column[COLUMNS];
    const int64_t task_id = split_server(line, column);
    if (task_id == 0 || !str_starts(column[STATUS], "MAINT"))
        return;
    struct task_usage *task = haproxy_usage_find(usage, task_id);
    if (!task) {
        task = &LIST_ADD(usage->tasks);
        *task = (struct task_usage){.task_id = task_id};
    }
    task->requests += strtoll(column[SESSIONS], NULL, 10);
}

/* A line of "show table": "0x55d0: key=42:51234 use=1 exp=0 conn_cur=1". Returns the id of its
 * task, or 0. */
static int64_t split_stream(const char *line, uint16_t *ret_port, int64_t *ret_count)
{
    const char *key = strstr(line, " key="), *count = strstr(line, " conn_cur=");
    char *port;
    if (!key || !count)
        return 0;
    const int64_t task_id = strtoll(key + strlen(" key="), &port, 10);
    if (*port != ':')
        return 0;
    *ret_count = strtoll(count + strlen(" conn_cur="), NULL, 10);
    *ret_port = (uint16_t)strtoul(port + 1, NULL, 10);
    return task_id;
}

static void add_stream(struct haproxy_usage *usage, const char *line)
{
    uint16_t port = 0;
    int64_t count = 0;
    struct task_usage *task = haproxy_usage_find(usage, split_stream(line, &port, &count));
    if (!task)
        return;
    task->requests -= count;
    LIST_ADD(task->stream_ports) = port;
}

/* In this order, a stream that closes in between cannot hide a request. */
static int ask_usage(const struct runtime *rt, struct buf *servers, struct buf *streams,
                     struct err *err)
{
    if (haproxy_ask(rt, "show stat -1 4 -1", servers, err) < 0)
        return err->code;
    return haproxy_ask(rt, "show table streams data.conn_cur gt 0", streams, err);
}

int haproxy_usage_read(const struct runtime *rt, struct haproxy_usage *usage, struct err *err)
{
    cleanup_buf struct buf servers = BUF_INIT, streams = BUF_INIT;
    if (ask_usage(rt, &servers, &streams, err) < 0)
        return err->code;
    for (char *rest = servers.data; rest;)
        add_server(usage, strsep(&rest, "\n"));
    for (char *rest = streams.data; rest;)
        add_stream(usage, strsep(&rest, "\n"));
    return 0;
}

int haproxy_usage_totals(const struct runtime *rt,
                         void (*cb)(void *arg, int64_t task_id, int64_t requests, int64_t open),
                         void *arg, struct err *err)
{
    cleanup_buf struct buf servers = BUF_INIT, streams = BUF_INIT;
    if (ask_usage(rt, &servers, &streams, err) < 0)
        return err->code;
    /* All zeros would be taken for a reload, and the next answer for a burst of requests. */
    if (!str_starts(str_or_empty(servers.data), "# pxname,") || !str_ends(servers.data, "\n\n"))
        return err_set(err, ERR_IO,
                       "HAProxy's statistics are incomplete, so requests cannot be counted");
    for (char *rest = servers.data; rest;) {
        char *column[COLUMNS];
        const int64_t task_id = split_server(strsep(&rest, "\n"), column);
        if (task_id != 0)
            cb(arg, task_id, strtoll(column[TOTAL], NULL, 10), strtoll(column[SESSIONS], NULL, 10));
    }
    for (char *rest = streams.data; rest;) {
        uint16_t port;
        int64_t count = 0;
        const int64_t task_id = split_stream(strsep(&rest, "\n"), &port, &count);
        if (task_id != 0)
            cb(arg, task_id, 0, -count);
    }
    return 0;
}

void haproxy_usage_release(struct haproxy_usage *usage)
{
    for (size_t i = 0; i < usage->tasks_n; i++)
        free(usage->tasks[i].stream_ports);
    free(usage->tasks);
    *usage = (struct haproxy_usage){0};
}
