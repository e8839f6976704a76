/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/sleep/sleep_status.h"

#include "base/base.h"
#include "cluster/bus/bus.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"

#include <utlist.h>

struct heard_sleep {
    int64_t node_id;
    struct sleep_status status;
    struct heard_sleep *next;
};

static struct heard_sleep *find(const struct daemon *d, int64_t node_id)
{
    struct heard_sleep *heard;
    LL_SEARCH_SCALAR(d->task->heard_sleep, heard, node_id, node_id);
    return heard;
}

static void forget(struct daemon *d, struct heard_sleep *heard)
{
    if (!heard)
        return;
    LL_DELETE(d->task->heard_sleep, heard);
    record_release(&sleep_status_type, &heard->status);
    free(heard);
}

static void keep(struct daemon *d, int64_t node_id, struct sleep_status *status)
{
    forget(d, find(d, node_id));
    struct heard_sleep *heard = mem_alloc(1, sizeof(*heard));
    *heard = (struct heard_sleep){.node_id = node_id, .status = *status};
    *status = (struct sleep_status){0};
    LL_PREPEND(d->task->heard_sleep, heard);
}

static int send_own(struct daemon *d, int64_t to)
{
    const struct heard_sleep *own = find(d, d->id);
    cleanup_buf struct buf data = BUF_INIT;
    if (!own)
        return 0;
    record_encode(&sleep_status_type, &own->status, &data);
    return bus_send(d->bus, to, BUS_SLEEP, false, data.data, data.len);
}

bool sleep_status_publish(struct daemon *d, struct sleep_status *status)
{
    struct node *nodes;
    size_t n;
    bool sent = true;
    keep(d, d->id, status);
    store_list(d->store, TABLE_NODE, BY_NONE, 0, &nodes, &n);
    for (size_t i = 0; i < n; i++)
        if (nodes[i].id != d->id && send_own(d, nodes[i].id) == ERR_BUSY)
            sent = false;
    record_free_list(&node_type, nodes, n);
    return sent;
}

static struct sleeper *local_sleeper(const struct daemon *d, int64_t task_id)
{
    const struct agent_view *a =
        d->task->sleepers && !d->stopping ? reconcile_find(d->task->reconcile, task_id) : NULL;
    return a ? sleeper_find(a) : NULL;
}

static void wake_local(struct daemon *d, int64_t task_id)
{
    struct sleeper *s = local_sleeper(d, task_id);
    if (s)
        sleeper_on_needed(s);
}

void sleep_status_wake(struct daemon *d, const struct task *task)
{
    cleanup_of(node) struct node node = {0};
    cleanup_buf struct buf data = BUF_INIT;
    if (task->node_id == d->id) {
        wake_local(d, task->id);
    } else if (store_get(d->store, TABLE_NODE, task->node_id, &node) == 0 &&
               node.level >= SLEEP_WAKE_LEVEL) {
        record_encode(&sleep_status_type, &(struct sleep_status){.wake_task = task->id}, &data);
        bus_send(d->bus, node.id, BUS_SLEEP, false, data.data, data.len);
    }
}

enum sleep_shown sleep_status_of(const struct daemon *d, const struct task *task)
{
    if (task->node_id == d->id) {
        const struct sleeper *s = local_sleeper(d, task->id);
        return s ? sleeper_shown(s) : SHOWN_AWAKE;
    }
    const struct sleep_entry *entry = sleep_status_find(d, task);
    return entry ? entry->state : SHOWN_AWAKE;
}

void sleep_status_on_message(struct daemon *d, int64_t from, const void *data, size_t len)
{
    cleanup_of(sleep_status) struct sleep_status status = {0};
    struct err err;
    if (record_decode(&sleep_status_type, data, len, false, &status, &err) < 0)
        return;
    if (status.wake_task)
        wake_local(d, status.wake_task);
    else
        keep(d, from, &status);
}

void sleep_status_on_peer(struct daemon *d, int64_t id, bool up)
{
    if (up)
        send_own(d, id);
    else
        forget(d, find(d, id));
}

const struct sleep_entry *sleep_status_find(const struct daemon *d, const struct task *task)
{
    const struct heard_sleep *heard = find(d, task->node_id);
    if (!heard || task->state != TASK_RUNNING || task->desired != DESIRED_RUN)
        return NULL;
    for (size_t i = 0; i < heard->status.tasks_n; i++)
        if (heard->status.tasks[i].task_id == task->id)
            return &heard->status.tasks[i];
    return NULL;
}

bool sleep_status_is_asleep(const struct daemon *d, const struct task *task)
{
    const struct sleep_entry *entry = sleep_status_find(d, task);
    return entry && entry->state != SHOWN_AWAKE && entry->state != SHOWN_STARTING;
}

void sleep_status_release(struct daemon *d)
{
    while (d->task->heard_sleep)
        forget(d, d->task->heard_sleep);
}
