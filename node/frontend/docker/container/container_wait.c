/* SPDX-License-Identifier: Apache-2.0 */
/* POST /containers/{id}/wait. The response headers are sent at once: `docker run` starts the
 * container only then. */
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/container/container_internal.h"

enum {
    ASK_MS = 200,
    EXIT_KILLED = 137,
};

struct waiting {
    bool for_removal;
    int64_t run; /* whose end is waited for */
    int64_t code;
};

static void done(struct docker_request *q)
{
    const struct waiting *w = q->state;
    docker_request_write(q, json_pack("{sI sn}", "StatusCode", (json_int_t)w->code, "Error"));
    docker_request_end(q);
}

static bool task_runs(const struct task *t)
{
    return t->state == TASK_STARTING || t->state == TASK_RUNNING;
}

static bool is_over(struct waiting *w, int64_t run, bool runs, int64_t code)
{
    bool over = !w->for_removal && (run > w->run || (run == w->run && !runs));
    w->code = runs && !over ? EXIT_KILLED : code;
    return over;
}

/* A removed container's service goes last, and frees its volumes and networks. */
static void look(struct docker_request *q)
{
    const struct docker_container *c = q->container;
    cleanup_of(task) struct task t = {0};
    cleanup_of(service) struct service s = {0};
    bool over = store_get(q->daemon->store, TABLE_TASK, c->task.id, &t) == 0
                    ? is_over(q->state, t.run, task_runs(&t), t.exit_code)
                    : !spec_is_standalone(&c->spec) ||
                          store_get(q->daemon->store, TABLE_SERVICE, c->task.service_id, &s) < 0 ||
                          !s.removed;
    if (over)
        done(q);
    else
        docker_request_after(q, TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_SERVICE), -1, look);
}

static void ask(struct docker_request *q);

static void on_info(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_list_reply *list = reply;
    const struct container_info *info = !err && list->containers_n ? list->containers : NULL;
    (void)arg;
    if (err && err->code != ERR_NOTFOUND)
        docker_request_abort(q);
    else if (!info || is_over(q->state, info->run, info->pid != 0, info->exit_code))
        done(q);
    else
        docker_request_after(q, 0, ASK_MS, ask);
}

/* A machine's own container is not in the state. */
static void ask(struct docker_request *q)
{
    struct docker_container *c = q->container;
    docker_request_call(q, "container.list", &(struct container_request){c->node, c->local},
                        on_info, NULL);
}

static void wait_for(struct docker_request *q)
{
    const struct docker_container *c = q->container;
    const char *condition = docker_request_query(q, "condition");
    struct waiting *w = docker_request_state(q, sizeof(*w), NULL);
    bool next = str_equal(condition, "next-exit"),
         runs = c->task.id ? task_runs(&c->task) : c->info.pid != 0;
    w->for_removal = str_equal(condition, "removed");
    w->run = (c->task.id ? c->task.run : c->info.run) + (next && !runs);
    if (!runs && c->spec.solo.run > w->run)
        w->run = c->spec.solo.run;
    if (*condition && !next && !w->for_removal && !str_equal(condition, "not-running")) {
        docker_request_refuse(q, 400, "invalid condition: %s", condition);
    } else if (docker_request_watch(q, NULL)) {
        http_stream(q->http, 200, "application/json");
        (c->task.id ? look : ask)(q);
    }
}

const struct docker_route docker_container_wait_routes[] = {
    {"POST", "/containers/{}/wait", wait_for, "container.wait", DOCKER_CONTAINER},
    {0},
};
