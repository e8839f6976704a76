/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/peer_tasks.h"

#include "base/base.h"
#include "cluster/bus/bus.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/sleep/sleep.h"

#include <utlist.h>

enum {
    PEER_TASKS_LEVEL = 12,
};

struct running_task {
    int64_t id;
    bool is_healthy;
};
static const struct field running_task_fields[] = {
    FIELD_INT(struct running_task, id),
    FIELD_BOOL(struct running_task, is_healthy),
};
static const struct record_type running_task_type =
    RECORD_TYPE("running_task", struct running_task, running_task_fields);

struct tasks_message {
    bool is_answer;
    struct running_task *tasks;
    size_t tasks_n;
};
static const struct field tasks_message_fields[] = {
    FIELD_BOOL(struct tasks_message, is_answer),
    FIELD_LIST(struct tasks_message, tasks, running_task_type),
};
static const struct record_type tasks_message_type =
    RECORD_TYPE("tasks_message", struct tasks_message, tasks_message_fields);

struct peer_tasks {
    int64_t node_id;
    struct tasks_message answer;
    struct peer_tasks *next;
};

static struct peer_tasks *find_peer(const struct daemon *d, int64_t node_id)
{
    struct peer_tasks *peer;
    LL_SEARCH_SCALAR(d->task->peer_tasks, peer, node_id, node_id);
    return peer;
}

/* A question that is lost, or whose answer is, comes again with the next check. */
static void send_tasks_message(struct daemon *d, int64_t to, const struct tasks_message *message)
{
    cleanup_buf struct buf data = BUF_INIT;
    record_encode(&tasks_message_type, message, &data);
    bus_send(d->bus, to, BUS_TASKS, false, data.data, data.len);
}

bool peer_tasks_confirm(struct daemon *d, const struct node *node, const struct task *task,
                        bool healthy)
{
    const struct peer_tasks *peer = find_peer(d, node->id);
    if (node->level < PEER_TASKS_LEVEL)
        return true;
    for (size_t i = 0; peer && i < peer->answer.tasks_n; i++)
        if (peer->answer.tasks[i].id == task->id && (!healthy || peer->answer.tasks[i].is_healthy))
            return true;
    send_tasks_message(d, node->id, &(struct tasks_message){0});
    return false;
}

/* An agent begins with the state of its row, but has a network only if its container has lasted. */
static void answer_with_tasks(struct daemon *d, int64_t to)
{
    struct tasks_message answer = {.is_answer = true};
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next) {
        const struct task seen = {.state = a->state, .health = a->health->status};
        if (sleep_is_hidden(a) || (a->state == TASK_RUNNING && a->has_netns))
            LIST_ADD(answer.tasks) =
                (struct running_task){a->task_id, sleep_is_hidden(a) || task_is_healthy(&seen)};
    }
    send_tasks_message(d, to, &answer);
    record_release(&tasks_message_type, &answer);
}

static void keep_answer(struct daemon *d, int64_t from, const struct tasks_message *answer)
{
    struct peer_tasks *peer = find_peer(d, from);
    if (!peer) {
        peer = mem_alloc(1, sizeof(*peer));
        peer->node_id = from;
        LL_PREPEND(d->task->peer_tasks, peer);
    }
    if (record_equal(&tasks_message_type, &peer->answer, answer))
        return; /* or the agents would ask again at once */
    record_release(&tasks_message_type, &peer->answer);
    record_copy(&tasks_message_type, answer, &peer->answer);
    reconcile_wake(d->task->reconcile);
}

void peer_tasks_on_message(struct daemon *d, int64_t from, const void *data, size_t len)
{
    struct tasks_message message;
    struct err ignored;
    if (d->stopping || !d->task->reconcile ||
        record_decode(&tasks_message_type, data, len, false, &message, &ignored) < 0)
        return;
    if (message.is_answer)
        keep_answer(d, from, &message);
    else
        answer_with_tasks(d, from);
    record_release(&tasks_message_type, &message);
}

void peer_tasks_on_peer(struct daemon *d, int64_t id)
{
    struct peer_tasks *peer = find_peer(d, id);
    if (!peer)
        return;
    LL_DELETE(d->task->peer_tasks, peer);
    record_release(&tasks_message_type, &peer->answer);
    free(peer);
}

void peer_tasks_release(struct daemon *d)
{
    while (d->task->peer_tasks)
        peer_tasks_on_peer(d, d->task->peer_tasks->node_id);
}
