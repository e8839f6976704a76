/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/standalone/standalone.h"

#include "base/list.h"
#include "base/mem.h"
#include "node/cluster/call/call.h"
#include "node/common/daemon.h"
#include "node/task/standalone/standalone_item.h"

#include <string.h>

/* The one of that id; NULL: @c was answered. */
static struct standalone_item *find_for(struct standalone *all, struct api_call *c, const char *id)
{
    struct standalone_item *it = standalone_find(all, id);
    if (!standalone_is_id(id))
        api_fail_with(c, ERR_INVALID,
                      "container %s belongs to a task: use 'wherry scale' or 'wherry rm' to stop "
                      "tasks, or 'wherry container kill' to send a signal",
                      id);
    else if (!all->loaded)
        api_fail_with(c, ERR_BUSY, "this node is still loading its containers: try again");
    else if (!it)
        api_fail_with(c, ERR_NOTFOUND, "container %s is corrupt: see this node's log", id);
    else if (!it->agent)
        api_fail_with(c, ERR_BUSY, "container %s is being created: try again", id);
    else
        return it;
    return NULL;
}

static void fail_busy(struct api_call *c, const struct standalone_item *it)
{
    api_fail_with(c, ERR_BUSY, "container %s is being %s: try again", it->record.id,
                  agent_view_should_end(it->view) ? "removed" : "stopped");
}

static bool is_idle(const struct standalone_item *it)
{
    return !standalone_is_wanted(it) && it->view->ready;
}

/* Ask for run @run, or with 0 for none, and answer @c when the container has come to @kind. */
static void ask_for_run(struct standalone_item *it, int64_t run, int64_t grace_ms,
                        struct api_call *c, int kind)
{
    standalone_request(it, run, grace_ms);
    standalone_wait(it, c, kind);
    agent_step(it->agent);
}

void standalone_begin(struct standalone *all, struct api_call *c, const char *id)
{
    struct standalone_item *it = find_for(all, c, id);
    if (!it)
        return;
    const struct agent_view *a = it->view;
    const bool is_started = standalone_is_wanted(it) && a->run >= a->spec.solo.run;
    if (agent_view_should_end(a) || (agent_view_is_running(a) && !is_started))
        fail_busy(c, it);
    else if (agent_view_is_running(a))
        api_reply(c, &(struct empty){0});
    else if (is_started && a->phase == AGENT_START && !a->ready)
        standalone_wait(it, c, WAITS_START);
    else
        ask_for_run(it, a->run + 1, a->spec.solo.grace_ms, c, WAITS_START);
}

void standalone_end(struct standalone *all, struct api_call *c, const char *id,
                    const struct container_stop_request *r)
{
    struct standalone_item *it = find_for(all, c, id);
    if (!it)
        return;
    if (r->has_grace && (r->grace_ms < 0 || r->grace_ms > STANDALONE_GRACE_MAX_MS)) {
        api_fail_with(c, ERR_INVALID, "the stop timeout must be between 0 and 24h");
        return;
    }
    if (agent_view_should_end(it->view)) {
        fail_busy(c, it);
        return;
    }
    const int64_t grace_ms = r->has_grace ? r->grace_ms ?: -1 : 0;
    ask_for_run(it, r->restart ? it->view->run + 1 : 0, grace_ms, c,
                r->restart ? WAITS_START : WAITS_STOP);
}

void standalone_remove(struct standalone *all, struct api_call *c, const char *id, bool force)
{
    struct standalone_item *it = find_for(all, c, id);
    if (!it)
        return;
    if (!force && !is_idle(it) && !agent_view_should_end(it->view)) {
        api_fail_with(
            c, ERR_CONFLICT,
            "container %s is running: run 'wherry container stop %s' first, or use rm --force", id,
            id + strlen("c-"));
        return;
    }
    standalone_fail(it, WAITS_START, ERR_NOTFOUND, "is being removed");
    agent_set_task(it->agent, NULL);
    ask_for_run(it, 0, -1, c, WAITS_REMOVE);
}

bool standalone_task_rests(const struct task *task)
{
    return task->ready && task->desired == DESIRED_RUN && str_equal(task->stack, SOLO_STACK);
}

static void add_resting(struct daemon *d, bool anywhere, struct container_idle_reply *reply)
{
    struct task *tasks;
    size_t n;
    store_list(d->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        if (!standalone_task_rests(&tasks[i]) || (!anywhere && tasks[i].node_id != d->id))
            continue;
        LIST_ADD(reply->ids) = str_printf("t%lld", (long long)tasks[i].id);
    }
    record_free_list(&task_type, tasks, n);
}

void standalone_idle(struct standalone *all, struct api_call *c, bool anywhere)
{
    struct container_idle_reply reply = {0};
    if (!all->loaded) {
        api_fail_with(c, ERR_BUSY, "this node is still loading its containers: try again");
        return;
    }
    for (const struct standalone_item *it = all->items; it; it = it->next) {
        if (!it->agent || !is_idle(it) || agent_view_should_end(it->view))
            continue;
        LIST_ADD(reply.ids) = str_copy(it->record.id);
    }
    if (c->daemon->waiters)
        add_resting(c->daemon, anywhere, &reply);
    api_reply(c, &reply);
    record_release(&container_idle_reply_type, &reply);
}
