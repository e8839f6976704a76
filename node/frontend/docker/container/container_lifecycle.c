/* SPDX-License-Identifier: Apache-2.0 */
/* Start, stop, restart, kill, pause, remove and prune. */
#include "base/container/container_signal.h"
#include "base/reason.h"
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/compose_client.h"
#include "node/frontend/docker/container/container_internal.h"
#include "node/frontend/docker/container/task_lifecycle.h"
#include "store/level.h"

#include <signal.h>

enum {
    STOP_MAX_S = 23 * 3600,
    GRACE_MS = 10000,
    STOP_SIGNAL_LEVEL = 10, /* from which all nodes know container_signal_request.for_stop */
    PATIENCE_MS = 120000,   /* for the report of an end, besides the time to stop in */
};

static bool is_task(const struct docker_container *c)
{
    return c->task.id != 0 && !spec_is_standalone(&c->spec);
}

static void refuse_task(struct docker_request *q, const char *command)
{
    const struct docker_container *c = q->container;
    docker_request_refuse(
        q, 409,
        "this operation is not possible on %s, which is a task of a service: use 'wherry %s %s.%s'",
        c->name, command, c->task.stack, c->task.service);
}

static bool rests(struct docker_request *q)
{
    const struct docker_container *c = q->container;
    const char *status = docker_container_status(q->daemon, c);
    return c->spec.solo.run == 0 && (str_equal(status, "created") || str_equal(status, "exited"));
}

/* The client picks its exit status, 127 or 126, by these words. */
static void on_started(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    if (err && err->code == ERR_FAILED && err->reason == REASON_COMMAND_NOT_FOUND)
        docker_request_refuse(q, 400, "%s (executable file not found)", err->msg);
    else if (err && err->code == ERR_FAILED && err->reason == REASON_COMMAND_NOT_EXECUTABLE)
        docker_request_refuse(q, 400, "%s (permission denied)", err->msg);
    else if (err && err->reason == REASON_PORT_IN_USE) /* tools then try another one */
        docker_request_refuse(q, http_status_of(err->code), "%s (port is already allocated)",
                              err->msg);
    else
        docker_request_on_done(q, err, reply, arg);
}

/* `docker run --rm` waits for the removal, even when the start fails. */
static void on_first_start(struct docker_request *q, const struct err *err, const void *reply,
                           void *arg)
{
    struct docker_container *c = q->container;
    if (err && c->spec.solo.remove_ms > 0)
        docker_request_call(q, "container.remove",
                            &(struct container_remove_request){c->node, c->local, true}, NULL,
                            NULL);
    on_started(q, err, reply, arg);
}

static bool says_paused(const struct err *err, const struct container_list_reply *list)
{
    return !err && list->containers_n == 1 && str_equal(list->containers[0].state, "paused");
}

/* Only its node knows whether a container is paused. */
static void ask_state(struct docker_request *q, docker_reply_cb cb)
{
    struct docker_container *c = q->container;
    docker_request_call(q, "container.list", &(struct container_request){c->node, c->local}, cb,
                        NULL);
}

static void on_started_before(struct docker_request *q, const struct err *err, const void *reply,
                              void *arg)
{
    (void)arg;
    if (says_paused(err, reply))
        docker_request_refuse(q, 409, "cannot start a paused container, try unpause instead");
    else
        docker_request_answer(q, 304, NULL);
}

static void start(struct docker_request *q)
{
    struct docker_container *c = q->container;
    if (!*c->node)
        docker_request_refuse(q, 409,
                              "cannot start %s: it is waiting for a node; see 'wherry ps %s'",
                              c->name, SOLO_STACK);
    else if (str_equal(docker_container_status(q->daemon, c), "dead"))
        docker_request_refuse(q, 409, "cannot start %s: its node %s is down", c->name, c->node);
    else if (c->task.stopped)
        task_lifecycle_start(q);
    else if (spec_is_standalone(&c->spec) ? c->spec.solo.run > 0 : !rests(q))
        ask_state(q, on_started_before);
    else if (is_task(c))
        refuse_task(q, "restart");
    else
        docker_request_call(q, "container.start", &(struct container_request){c->node, c->local},
                            on_first_start, NULL);
}

static void send_signal(struct docker_request *q, docker_reply_cb cb)
{
    struct docker_container *c = q->container;
    cleanup_free char *name = str_copy(docker_request_query(q, "signal"));
    docker_request_call(q, "container.signal",
                        &(struct container_signal_request){c->node, c->local, name, false}, cb,
                        NULL);
}

/* The parameter t; -1: it is not given. False: @q was refused. */
static bool read_grace(struct docker_request *q, int64_t *ret_ms)
{
    const char *text = docker_request_query(q, "t");
    char *end;
    int64_t seconds = strtol(text, &end, 10);
    if (*end) {
        docker_request_refuse(q, 400, "invalid stop timeout t=%s: expected a number of seconds",
                              text);
        return false;
    }
    *ret_ms = !*text ? -1 : (seconds < 0 || seconds > STOP_MAX_S ? STOP_MAX_S : seconds) * 1000;
    return true;
}

static void end_run(struct docker_request *q, bool again)
{
    struct docker_container *c = q->container;
    int64_t grace_ms;
    if (!read_grace(q, &grace_ms))
        return;
    docker_request_call(q, "container.stop",
                        &(struct container_stop_request){.node = c->node,
                                                         .container = c->local,
                                                         .has_grace = grace_ms >= 0,
                                                         .grace_ms = grace_ms > 0 ? grace_ms : 0,
                                                         .restart = again},
                        on_started, NULL);
}

/* It may have ended just now, so the outcome does not matter. */
static void kill_task(struct docker_request *q)
{
    struct docker_container *c = q->container;
    docker_request_call(q, "container.signal",
                        &(struct container_signal_request){c->node, c->local, NULL, false}, NULL,
                        NULL);
}

static void give_up(struct docker_request *q)
{
    docker_request_refuse(
        q, 504, "timed out: node %s has not reported that container %s stopped: see 'wherry ps'",
        q->container->node, q->container->name);
}

static bool is_removal(const struct docker_request *q)
{
    return str_equal(q->route->method, "DELETE");
}

/* A restart keeps the container, and so its id, if the restart policy is sure to bring it back. */
static bool keeps_container(const struct docker_request *q)
{
    const struct docker_container *c = q->container;
    return !is_removal(q) && c->task.state == TASK_RUNNING &&
           c->spec.restart.condition == RESTART_ANY && c->spec.restart.max_attempts == 0;
}

static void await_end(struct docker_request *q)
{
    const struct task *was = &q->container->task;
    cleanup_of(task) struct task now = {0};
    if (store_get(q->daemon->store, TABLE_TASK, was->id, &now) < 0 || now.state == TASK_ENDED ||
        (keeps_container(q) && (now.run > was->run || now.state != TASK_RUNNING)))
        docker_request_answer(q, 204, NULL);
    else
        docker_request_after(q, TABLE_BIT(TABLE_TASK), -1, await_end);
}

static void on_ending(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const char *text = is_removal(q) ? "0" : docker_request_query(q, "t");
    int64_t given_s = strtol(text, NULL, 10), own_ms = q->container->spec.stop_grace_ms;
    bool given = *text && given_s >= 0 && given_s < STOP_MAX_S;
    int64_t grace_ms = given ? given_s * 1000 : own_ms ? own_ms : GRACE_MS;
    if (err) {
        docker_request_on_done(q, err, reply, arg);
        return;
    }
    if (given || keeps_container(q))
        docker_request_after(q, 0, grace_ms, kill_task);
    docker_request_after(q, 0, grace_ms + PATIENCE_MS, give_up);
    await_end(q);
}

/* For restart and rm -f. As in Swarm, the service replaces a task that is removed. */
static void end_task(struct docker_request *q)
{
    struct docker_container *c = q->container;
    const char *given = docker_request_query(q, "signal"), *own = str_or_empty(c->spec.stop_signal);
    cleanup_free char *name = str_copy(*given ? given : *own ? own : "TERM");
    if (mode_is_job(c->spec.mode) || task_is_terminal(c->task.state))
        refuse_task(q, is_removal(q) ? "rm" : "restart");
    else if (c->task.stopped && !is_removal(q))
        task_lifecycle_start(q);
    else if (keeps_container(q))
        docker_request_call(q, "container.signal",
                            &(struct container_signal_request){c->node, c->local, name, false},
                            on_ending, NULL);
    else
        docker_request_call(q, "container.stop",
                            &(struct container_stop_request){
                                .node = c->node, .container = c->local, .restart = true},
                            on_ending, NULL);
}

static void stop_task(struct docker_request *q)
{
    int64_t grace_ms;
    if (mode_is_job(q->container->spec.mode))
        refuse_task(q, "stop");
    else if (read_grace(q, &grace_ms))
        task_lifecycle_stop(q, grace_ms < 0 ? 0 : grace_ms == 0 ? -1 : grace_ms);
}

static void note_kill(struct docker_request *q, const char *signal)
{
    const struct docker_container *c = q->container;
    if (c->task.id ? c->task.state == TASK_RUNNING : c->info.pid != 0)
        docker_event_kill(q, signal);
}

static void stop_or_restart(struct docker_request *q)
{
    const char *signal = docker_request_query(q, "signal");
    bool again = str_ends(q->route->path, "/restart");
    note_kill(q, *signal ? signal : NULL);
    if (!is_task(q->container))
        end_run(q, again);
    else if (again)
        end_task(q);
    else
        stop_task(q);
}

/* The run may have ended, and the stop reports a node that is down. */
static void on_signal_chosen(struct docker_request *q, const struct err *err, const void *reply,
                             void *arg)
{
    (void)reply;
    (void)arg;
    if (err && err->code == ERR_DENIED)
        docker_request_fail(q, err);
    else
        stop_or_restart(q);
}

/* The parameter signal replaces the stop signal. An older node sends both. */
static void choose_signal(struct docker_request *q)
{
    struct docker_container *c = q->container;
    cleanup_free char *name = str_copy(docker_request_query(q, "signal"));
    bool for_stop = store_level(q->daemon->store) >= STOP_SIGNAL_LEVEL;
    int64_t grace_ms;
    if (!read_grace(q, &grace_ms))
        return;
    if (!*name || (is_task(c) && mode_is_job(c->spec.mode)))
        stop_or_restart(q);
    else if (container_signal_number(name) == 0)
        docker_request_refuse(q, 400, "invalid signal: %.40s", name);
    else
        docker_request_call(q, "container.signal",
                            &(struct container_signal_request){c->node, c->local, name, for_stop},
                            on_signal_chosen, NULL);
}

/* A task that has not begun yet is about to. */
static void stop(struct docker_request *q)
{
    const struct task *task = &q->container->task;
    bool waits =
        is_task(q->container) && !task_is_terminal(task->state) && !(task->stopped && task->ready);
    if (compose_client_refuse(q))
        return;
    if (rests(q) && !waits)
        docker_request_answer(q, 304, NULL);
    else
        choose_signal(q);
}

static void on_needs_run(struct docker_request *q, const struct err *err, const void *reply,
                         void *arg)
{
    if (err && err->code == ERR_NOTFOUND)
        docker_request_refuse(q, 409, "container %s is not running", q->container->id);
    else
        docker_request_on_done(q, err, reply, arg);
}

static void on_signaled(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const char *name = docker_request_query(q, "signal");
    if (!err)
        docker_event_kill(q, *name ? name : "KILL");
    on_needs_run(q, err, reply, arg);
}

/* After SIGKILL the restart policy does not bring a container back. */
static void kill_it(struct docker_request *q)
{
    struct docker_container *c = q->container;
    const char *name = docker_request_query(q, "signal");
    if (mode_is_job(c->spec.mode) || rests(q) ||
        (*name && container_signal_number(name) != SIGKILL))
        return send_signal(q, on_signaled);
    if (compose_client_refuse(q))
        return;
    note_kill(q, "KILL");
    if (is_task(c))
        task_lifecycle_stop(q, -1);
    else
        docker_request_call(q, "container.stop",
                            &(struct container_stop_request){
                                .node = c->node, .container = c->local, .has_grace = true},
                            docker_request_on_done, NULL);
}

static void on_pause_state(struct docker_request *q, const struct err *err, const void *reply,
                           void *arg)
{
    struct docker_container *c = q->container;
    bool pause = str_ends(q->route->path, "/pause");
    (void)arg;
    if (!err && says_paused(err, reply) == pause)
        docker_request_refuse(q, 409, "container %s is %s paused", c->id,
                              pause ? "already" : "not");
    else
        docker_request_call(q, q->route->verb, &(struct container_request){c->node, c->local},
                            on_needs_run, NULL);
}

static void pause_or_resume(struct docker_request *q)
{
    ask_state(q, on_pause_state);
}

/* A volume that another container uses is refused, and stays. */
static void remove_volumes(struct docker_request *q, const struct err *err, const void *reply,
                           void *arg)
{
    struct docker_container *c = q->container;
    size_t *next = q->state;
    if (err && *next == 0) {
        docker_request_fail(q, err);
        return;
    }
    while (docker_request_flag(q, "v") && *next < c->spec.mounts_n) {
        char *name = c->spec.mounts[(*next)++].source;
        if (docker_run_volume_is_anonymous(name)) {
            docker_request_call(q, "volume.remove",
                                &(struct volume_remove_request){.node = c->node, .volume = name},
                                remove_volumes, NULL);
            return;
        }
    }
    docker_request_on_done(q, NULL, reply, arg);
}

static void remove_it(struct docker_request *q)
{
    struct docker_container *c = q->container;
    if (compose_client_refuse(q))
        return;
    docker_request_state(q, sizeof(size_t), NULL);
    if (docker_request_flag(q, "force") && !docker_request_flag(q, "link") &&
        !mode_is_job(c->spec.mode))
        note_kill(q, "KILL");
    if (docker_request_flag(q, "link"))
        docker_request_refuse(
            q, 501, "removing a link is not supported: recreate the container without the link");
    else if (is_task(c) && docker_request_flag(q, "force"))
        end_task(q);
    else if (is_task(c))
        docker_request_refuse(
            q, 409,
            "cannot remove %s, because it is a task of a service: use 'docker stop', "
            "'wherry restart %s.%s' or "
            "'wherry rm %s.%s'",
            c->name, c->task.stack, c->task.service, c->task.stack, c->task.service);
    else
        docker_request_call(
            q, "container.remove",
            &(struct container_remove_request){c->node, c->local, docker_request_flag(q, "force")},
            remove_volumes, NULL);
}

struct pruning {
    const struct docker_container *all;
    size_t n, next;
    int64_t until_ms;
    json_t *deleted;
    int64_t bytes, current_bytes;
};

static void release_pruning(struct docker_request *q)
{
    json_decref(((struct pruning *)q->state)->deleted);
}

static void prune_next(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg);

static void on_measured(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct container_diff_reply *diff = reply;
    struct pruning *p = q->state;
    struct docker_container c = p->all[p->next - 1]; /* shallow */
    (void)arg;
    p->current_bytes = !err && diff ? diff->size_bytes : 0;
    docker_request_call(q, "container.remove",
                        &(struct container_remove_request){c.node, c.local, false}, prune_next,
                        NULL);
}

/* One that was started meanwhile is refused, and stays. */
static void prune_next(struct docker_request *q, const struct err *err, const void *reply,
                       void *arg)
{
    struct pruning *p = q->state;
    (void)err;
    (void)arg;
    if (reply) {
        json_array_append_new(p->deleted, json_string(p->all[p->next - 1].id));
        p->bytes += p->current_bytes;
    }
    while (p->next < p->n) {
        struct docker_container c = p->all[p->next++]; /* shallow */
        json_auto_t *labels = docker_container_labels(q->daemon, &c);
        /* The labels and age of a machine's own container are not known here. */
        bool chosen = c.task.id ? !is_task(&c) && c.task.ready && c.task.created_ms < p->until_ms &&
                                      docker_filter_labels(q->filters, labels)
                                : json_object_size(q->filters) == 0 && c.info.id && c.info.pid == 0;
        if (chosen && c.info.id)
            return docker_request_call(q, "container.diff",
                                       &(struct container_request){c.node, c.local}, on_measured,
                                       NULL);
        if (chosen)
            return on_measured(q, NULL, NULL, NULL);
    }
    docker_request_answer(q, 200,
                          json_pack("{sO sI}", "ContainersDeleted", p->deleted, "SpaceReclaimed",
                                    (json_int_t)p->bytes));
}

static void on_listed(struct docker_request *q, const struct docker_container *all, size_t n)
{
    struct pruning *p = q->state;
    p->all = all;
    p->n = n;
    prune_next(q, NULL, NULL, NULL);
}

static void prune(struct docker_request *q)
{
    struct pruning *p = docker_request_state(q, sizeof(*p), release_pruning);
    struct err err;
    p->deleted = json_array();
    if (docker_filter_check(q->filters, "label label! until=ONE", &err) < 0 ||
        docker_filter_until(q->filters, daemon_now_ms(q->daemon), &p->until_ms, &err) < 0)
        docker_request_fail(q, &err);
    else
        docker_container_list_all(q, on_listed);
}

const struct docker_route docker_container_life_routes[] = {
    {"POST", "/containers/{}/start", start, "container.start", DOCKER_CONTAINER},
    {"POST", "/containers/{}/stop", stop, "container.stop", DOCKER_CONTAINER},
    {"POST", "/containers/{}/restart", choose_signal, "container.signal", DOCKER_CONTAINER},
    {"POST", "/containers/{}/kill", kill_it, "container.signal", DOCKER_CONTAINER},
    {"POST", "/containers/{}/pause", pause_or_resume, "container.pause", DOCKER_CONTAINER},
    {"POST", "/containers/{}/unpause", pause_or_resume, "container.resume", DOCKER_CONTAINER},
    {"DELETE", "/containers/{}", remove_it, "container.remove", DOCKER_CONTAINER},
    {"POST", "/containers/prune", prune, "container.remove", 0},
    {0},
};
