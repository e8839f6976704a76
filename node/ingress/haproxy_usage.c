/* SPDX-License-Identifier: Apache-2.0 */
#include "node/ingress/haproxy_usage.h"

#include "base/base.h"
#include "node/ingress/haproxy.h"

struct task_usage *haproxy_usage_find(const struct haproxy_usage *usage, int64_t task_id)
{
    for (size_t i = 0; i < usage->tasks_n; i++)
        if (usage->tasks[i].task_id == task_id)
            return &usage->tasks[i];
    return NULL;
}

/* A line of "show stat". A task is a server in two backends for each of its routes. */
static void add_server(struct haproxy_usage *usage, char *line)
{
    enum {
        NAME = 1,
        SESSIONS = 4,
        STATUS = 17,
        COLUMNS = 19,
        NAME_TASK = 3,
    };
    char *column[COLUMNS], *name[NAME_TASK + 1];
    if (haproxy_split(line, ",", column, COLUMNS) < COLUMNS ||
        !str_starts(column[STATUS], "MAINT") ||
        haproxy_split(column[NAME], ":", name, NAME_TASK + 1) <= NAME_TASK)
        return;
    const int64_t task_id = strtoll(name[NAME_TASK], NULL, 10);
    struct task_usage *task = haproxy_usage_find(usage, task_id);
    if (!task) {
        task = &LIST_ADD(usage->tasks);
        *task = (struct task_usage){.task_id = task_id};
    }
    task->requests += strtoll(column[SESSIONS], NULL, 10);
}

/* A line of "show table": "0x55d0: key=42:51234 use=1 exp=0 conn_cur=1". */
static void add_stream(struct haproxy_usage *usage, const char *line)
{
    const char *key = strstr(line, " key="), *count = strstr(line, " conn_cur=");
    char *port;
    if (!key || !count)
        return;
    struct task_usage *task = haproxy_usage_find(usage, strtoll(key + strlen(" key="), &port, 10));
    if (!task || *port != ':')
        return;
    task->requests -= strtoll(count + strlen(" conn_cur="), NULL, 10);
    LIST_ADD(task->stream_ports) = (uint16_t)strtoul(port + 1, NULL, 10);
}

int haproxy_usage_read(const struct runtime *rt, struct haproxy_usage *usage, struct err *err)
{
    cleanup_buf struct buf servers = BUF_INIT, streams = BUF_INIT;
    /* In this order, a stream that closes in between cannot hide a request. */
    if (haproxy_ask(rt, "show stat -1 4 -1", &servers, err) < 0 ||
        haproxy_ask(rt, "show table streams data.conn_cur gt 0", &streams, err) < 0)
        return err->code;
    for (char *rest = servers.data; rest;)
        add_server(usage, strsep(&rest, "\n"));
    for (char *rest = streams.data; rest;)
        add_stream(usage, strsep(&rest, "\n"));
    return 0;
}

void haproxy_usage_release(struct haproxy_usage *usage)
{
    for (size_t i = 0; i < usage->tasks_n; i++)
        free(usage->tasks[i].stream_ports);
    free(usage->tasks);
    *usage = (struct haproxy_usage){0};
}
