/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/standalone/standalone.h"

#include "base/base.h"
#include "base/log.h"
#include "node/cluster/call/call.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/docker_socket.h"
#include "node/task/standalone/standalone_item.h"

bool standalone_is_id(const char *id)
{
    return str_starts(id, "c-") && id[2];
}

bool standalone_is_creating(const struct standalone *all)
{
    for (const struct standalone_item *it = all->items; it; it = it->next)
        if (!it->agent)
            return true;
    return false;
}

struct standalone_item *standalone_find(const struct standalone *all, const char *id)
{
    for (struct standalone_item *it = all->items; it; it = it->next)
        if (strcmp(it->record.id, id) == 0)
            return it;
    return NULL;
}

void standalone_drop(struct standalone_item *it)
{
    struct standalone_item **link = &it->all->items;
    check(!it->waiting);
    while (*link != it)
        link = &(*link)->next;
    *link = it->next;
    record_release(&standalone_record_type, &it->record);
    if (it->agent)
        agent_free(it->agent);
    free(it);
}

struct standalone_item *standalone_add(struct standalone *all, struct standalone_record record)
{
    struct standalone_item *it = mem_alloc(1, sizeof(*it));
    it->all = all;
    it->record = record;
    it->next = all->items;
    all->items = it;
    return it;
}

struct standalone_crash_loop *standalone_crash_loops(struct standalone *all, size_t *ret_n)
{
    struct standalone_crash_loop *loops = NULL;
    size_t n = 0;
    for (struct standalone_item *it = all ? all->items : NULL; it; it = it->next) {
        const struct task_problem *problem = it->agent ? &it->view->problem->reported : NULL;
        if (problem && problem->crashes > 0 && !problem->partial && standalone_is_wanted(it))
            ARRAY_ADD(loops, n) =
                (struct standalone_crash_loop){.name = it->record.id + strlen("c-"),
                                               .message = problem->message,
                                               .crashes = problem->crashes};
    }
    *ret_n = n;
    return loops;
}

/* --- who waits -------------------------------------------------------------------------------- */

/* Answer those who wait for @kind; @err NULL: well. */
void standalone_answer(struct standalone_item *it, int kind, const struct err *err)
{
    for (struct waiting **link = &it->waiting; *link;) {
        struct waiting *w = *link;
        if ((int)w->kind != kind) {
            link = &w->next;
            continue;
        }
        *link = w->next;
        if (err)
            api_fail(w->call, err);
        else
            api_reply(w->call, &(struct empty){0});
        free(w);
    }
}

void standalone_fail(struct standalone_item *it, int kind, int code, const char *text)
{
    struct err err;
    err_set(&err, code, "container %s %s", it->record.id, text);
    standalone_answer(it, kind, &err);
}

void standalone_wait(struct standalone_item *it, struct api_call *c, int kind)
{
    struct waiting *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->kind = kind;
    w->next = it->waiting;
    it->waiting = w;
}

/* --- the loop --------------------------------------------------------------------------------- */

struct standalone_job *standalone_new_job(const struct standalone_item *it)
{
    struct daemon *d = it->all->daemon;
    struct standalone_job *job = mem_alloc(1, sizeof(*job));
    job->runtime = d->runtime;
    job->data_dir = str_copy(d->data_dir);
    job->run_dir = str_copy(d->run_dir);
    record_copy(&standalone_record_type, &it->record, &job->record);
    return job;
}

static void step(void *self)
{
    struct standalone *all = self;
    for (struct standalone_item *it = all->items, *next; it; it = next) {
        next = it->next;
        if (it->agent)
            agent_step(it->agent);
        if (it->agent && it->view->phase == AGENT_GONE && !all->daemon->stopping) {
            standalone_answer(it, WAITS_REMOVE, NULL);
            standalone_drop(it);
        }
    }
}

static void on_exit_seen(uv_fs_event_t *event, const char *filename, int events, int status)
{
    struct standalone *all = event->data;
    (void)events;
    struct standalone_item *it = status < 0 || !filename || controller_is_stopped(all->controller)
                                     ? NULL
                                     : standalone_find(all, filename);
    if (it && it->agent)
        agent_look(it->agent);
}

/* --- what is here at the start ---------------------------------------------------------------- */

struct load_job {
    struct standalone *all;
    struct runtime *runtime;
    const char *data_dir, *run_dir;
    struct standalone_found *found;
    size_t n;
    struct err err;
};

static void work_load(void *arg)
{
    struct load_job *job = arg;
    standalone_load(job->runtime, job->data_dir, job->run_dir, &job->found, &job->n, &job->err);
}

static void work_remount(void *arg)
{
    struct standalone_job *job = arg;
    if (docker_socket_remount_standalone(job->runtime, job->run_dir, job->record.id, &job->err) < 0)
        log_warn("node", "%s must be restarted to reach the Docker API: %s", job->record.id,
                 job->err.msg);
}

static void done_remount(void *arg)
{
    standalone_job_free(arg);
}

static void done_load(void *arg)
{
    struct load_job *job = arg;
    struct standalone *all = job->all;
    if (job->err.code != 0)
        log_warn("node", "list standalone containers: %s", job->err.msg);
    for (size_t i = 0; i < job->n; i++) {
        struct standalone_item *it = standalone_add(all, job->found[i].record);
        standalone_adopt(it, &job->found[i].state);
        /* Not part of the load, which may run before this daemon has created its sockets. */
        if (job->found[i].state.status == CONTAINER_RUNNING &&
            !controller_is_stopped(all->controller))
            controller_job(all->controller, POOL_GENERAL, work_remount, done_remount,
                           standalone_new_job(it));
    }
    all->loaded = job->err.code == 0;
    free(job->found);
    free(job);
}

static void stop(void *self)
{
    struct standalone *all = self;
    uv_close((uv_handle_t *)&all->exits, NULL);
    for (struct standalone_item *it = all->items; it; it = it->next)
        for (int kind = WAITS_START; kind <= WAITS_REMOVE; kind++)
            standalone_fail(it, kind, ERR_UNAVAILABLE,
                            "was left unchanged: this node is shutting down");
}

static void release(void *self)
{
    struct standalone *all = self;
    while (all->items)
        standalone_drop(all->items);
    free(all);
}

static const struct controller_ops ops = {
    .step = step,
    .stop = stop,
    .release = release,
};

void standalone_start(struct daemon *d)
{
    struct standalone *all = d->task->standalone = mem_alloc(1, sizeof(*all));
    struct load_job *job = mem_alloc(1, sizeof(*job));
    all->daemon = d;
    all->controller = controller_new(d, &ops, all);
    uv_fs_event_init(&d->loop, &all->exits);
    all->exits.data = all;
    int rv = uv_fs_event_start(&all->exits, on_exit_seen, container_exits_dir(d->runtime), 0);
    if (rv < 0)
        log_warn("node", "watch %s: %s; container exits will take a few seconds to detect",
                 container_exits_dir(d->runtime), uv_strerror(rv));
    *job = (struct load_job){
        .all = all, .runtime = d->runtime, .data_dir = d->data_dir, .run_dir = d->run_dir};
    controller_job(all->controller, POOL_GENERAL, work_load, done_load, job);
}
