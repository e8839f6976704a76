/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/task_lifecycle.h"

#include "base/legacy_reason.h"
#include "base/reason.h"
#include "node/frontend/docker/container/container_internal.h"
#include "store/change.h"
#include "store/level.h"

#include <sys/param.h>

enum {
    STOP_LEVEL = 10,
    PATIENCE_MS = 120000, /* for the node's report, besides the grace period */
};

static void give_up(struct docker_request *q)
{
    docker_request_refuse(
        q, 504,
        "node %s has not reported on %s in time, so the container's state is unknown: "
        "see 'wherry ps'",
        q->container->node, q->container->name);
}

/* False: @q was answered, since no report will come. */
static bool read_task(struct docker_request *q, struct task *ret)
{
    const struct docker_container *c = q->container;
    cleanup_of(node) struct node node = {0};
    if (store_get(q->daemon->store, TABLE_TASK, c->task.id, ret) < 0 || ret->state == TASK_ENDED)
        docker_request_refuse(
            q, 409,
            "cannot stop or start container %s, because it was replaced in the meantime: "
            "see 'wherry ps'",
            c->name);
    else if (store_get(q->daemon->store, TABLE_NODE, ret->node_id, &node) < 0 ||
             node.status != NODE_UP)
        docker_request_refuse(q, 503, "node %s is down; the change will be applied when it is back",
                              c->node);
    else
        return true;
    return false;
}

/* This node's copy of the state may not have the change yet. */
static bool has_changed(const struct docker_request *q, const struct task *task)
{
    return task->modified_index > q->container->task.modified_index;
}

static void await_stop(struct docker_request *q)
{
    cleanup_of(task) struct task task = {0};
    if (!read_task(q, &task))
        return;
    if ((task.stopped && task.ready) || task_is_terminal(task.state))
        docker_request_answer(q, 204, NULL);
    else
        docker_request_after(q, TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_NODE), -1, await_stop);
}

static void await_start(struct docker_request *q)
{
    cleanup_of(task) struct task task = {0};
    if (!read_task(q, &task))
        return;
    const struct task *was = &q->container->task;
    bool ran =
        (task.run > was->run && task.state != TASK_STARTING) || (!was->ready && !task.stopped);
    bool failed = ran ? reason_is_failed_start(legacy_reason_of_task(task.reason, task.message))
                      : task.state == TASK_WAITING && !task.ready && task.attempts > 0;
    if (!has_changed(q, &task) || (!ran && !failed))
        docker_request_after(q, TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_NODE), -1, await_start);
    else if (failed)
        docker_request_refuse(q, 500, "cannot start %s: %s", q->container->name,
                              str_or_empty(task.message));
    else
        docker_request_answer(q, 204, NULL);
}

static void on_changed(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    const struct change_task_stop *change = q->state;
    (void)reply;
    (void)arg;
    if (err) {
        docker_request_fail(q, err);
        return;
    }
    docker_request_after(
        q, 0, MAX(change->grace_ms, q->container->spec.stop_grace_ms) + PATIENCE_MS, give_up);
    (change->start ? await_start : await_stop)(q);
}

static void propose(struct docker_request *q, bool start, int64_t grace_ms)
{
    struct change_task_stop *change = docker_request_state(q, sizeof(*change), NULL);
    *change = (struct change_task_stop){q->container->task.id, start, grace_ms};
    docker_request_call(q, "task.stop", change, on_changed, NULL);
}

void task_lifecycle_stop(struct docker_request *q, int64_t grace_ms)
{
    const struct docker_container *c = q->container;
    if (store_level(q->daemon->store) < STOP_LEVEL)
        docker_request_refuse(
            q, 409,
            "cannot stop %s, because its service would replace it at once: upgrade all "
            "nodes, or use 'wherry stop %s.%s'",
            c->name, c->task.stack, c->task.service);
    else
        propose(q, false, grace_ms);
}

void task_lifecycle_start(struct docker_request *q)
{
    propose(q, true, 0);
}
