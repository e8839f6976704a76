/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks, listed and inspected. A slot that fits on no node is shown as a pending task, with the
 * reason. */
#include "node/cluster/leader/leader.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "node/frontend/docker/swarm/swarm_spec.h"
#include "node/security/auth/visible_rows.h"
#include "scheduler/scheduler.h"
#include "store/task/task_standing.h"
#include "store/task/task_summary.h"

struct listing {
    struct docker_request *q;
    json_t *tasks;
    json_t *networks; /* by id, as far as they were needed */
    bool planned;
    struct plan plan;

    /* Of the service whose tasks are being added. */
    const struct service *service;
    const struct job_run *last_run; /* NULL: it has none */
    json_t *spec;
};

/* As in Swarm, a task counts as running only while it is healthy: proxies go by that. */
static const char *state_of(const struct task *t, bool away)
{
    static const char *const states[] = {
        [TASK_NEW] = "assigned",      [TASK_FETCHING] = "preparing", [TASK_CREATING] = "preparing",
        [TASK_WAITING] = "ready",     [TASK_STARTING] = "starting",  [TASK_RUNNING] = "starting",
        [TASK_COMPLETE] = "complete", [TASK_FAILED] = "failed",      [TASK_ENDED] = "shutdown"};
    if (!t->node_id)
        return "pending";
    if (away && !task_is_terminal(t->state))
        return "orphaned";
    return task_is_healthy(t) ? "running" : states[t->state];
}

static const char *desired_of(const struct task *t)
{
    if (t->desired == DESIRED_RUN && t->job_id)
        return "complete";
    if (t->desired == DESIRED_END || task_is_terminal(t->state))
        return "shutdown";
    return t->desired == DESIRED_READY ? "ready" : "running";
}

static json_t *status_of(struct daemon *d, const struct task *t, bool away)
{
    const char *state = state_of(t, away), *message = away ? "its node is down" : t->message;
    const bool well =
        !away && (task_is_healthy(t) || t->state == TASK_COMPLETE ||
                  (t->node_id && t->attempts == 0 && t->run == 0 && t->state != TASK_FAILED));
    char id[DOCKER_ID_TEXT];
    json_t *json = json_pack(
        "{so ss so s{}}", "Timestamp", docker_json_time(t->state_ms ? t->state_ms : t->created_ms),
        "State", state, "Message", docker_json_text(*str_or_empty(message) ? message : state),
        "PortStatus");
    cleanup_free char *summary = task_summary(t, message);
    if (!well && *summary)
        swarm_json_put(json, "Err", docker_json_text(summary));
    docker_container_id(d, "container", t->id, id);
    if (t->run > 0)
        swarm_json_put(
            json, "ContainerStatus",
            json_pack("{ss sI}", "ContainerID", id, "ExitCode", (json_int_t)t->exit_code));
    return json;
}

static json_t *network_of(struct listing *l, int64_t number)
{
    struct daemon *d = l->q->daemon;
    const struct swarm_id id = swarm_id(d, TABLE_NETWORK, number);
    cleanup_of(network) struct network row = {0};
    if (json_object_get(l->networks, id.text) ||
        store_get(d->store, TABLE_NETWORK, number, &row) < 0)
        return json_object_get(l->networks, id.text);
    json_auto_t *plain = docker_network_json(d, &row);
    json_t *json = json_pack("{ss s{ss sO ss} s{sO} s{sO}}", "ID", id.text, "Spec", "Name",
                             row.name, "Labels", docker_json_get(plain, "Labels"), "Scope", "swarm",
                             "DriverState", "Name", docker_json_get(plain, "Driver"), "IPAMOptions",
                             "Configs", docker_json_get(plain, "IPAM.Config"));
    json_object_set_new(l->networks, id.text, json);
    return json;
}

static json_t *attachments_of(struct listing *l, const struct task *t)
{
    json_t *list = json_array();
    for (size_t i = 0; i < t->addresses_n; i++) {
        json_t *network = network_of(l, t->addresses[i].network_id);
        const json_t *range = json_array_get(docker_json_get(network, "IPAMOptions.Configs"), 0);
        if (network)
            json_array_append_new(
                list, json_pack("{sO s[o]}", "Network", network, "Addresses",
                                docker_address_json(t->addresses[i].address,
                                                    docker_json_string(range, "Subnet"))));
    }
    return list;
}

static json_t *template_of(struct listing *l, const struct task *t)
{
    const struct swarm_scope scope = {l->q->daemon, t->stack, t->service, l->q->version,
                                      &l->q->caller};
    cleanup_of(spec) struct spec spec = {0};
    const bool older =
        t->revision != l->service->revision && store_task_spec(scope.daemon->store, t, &spec) == 0;
    json_auto_t *whole = older ? swarm_spec_show(&scope, &spec) : json_incref(l->spec);
    return json_incref(docker_json_get(whole, "TaskTemplate"));
}

/* The filter @key has its name, its id or the beginning of that. */
static bool is_meant(const json_t *filters, const char *key, const char *id, const char *name)
{
    const json_t *values = json_object_get(filters, key);
    for (size_t i = 0; i < json_array_size(values); i++) {
        const char *text = str_or_empty(json_string_value(json_array_get(values, i)));
        if (str_equal(text, name) || (strlen(text) >= SWARM_PREFIX_MIN && str_starts(id, text)))
            return true;
    }
    return json_array_size(values) == 0;
}

static bool is_current(const struct listing *l, const struct task *t)
{
    return task_standing(l->service, l->last_run, t) == STANDING_CURRENT;
}

static void add_task(struct listing *l, const struct task *t)
{
    struct daemon *d = l->q->daemon;
    const json_t *f = l->q->filters;
    const struct swarm_id id = swarm_id(d, TABLE_TASK, t->id),
                          node_id = swarm_id(d, TABLE_NODE, t->node_id);
    cleanup_free char *name =
        str_printf("%s.%" PRId64 ".%s", docker_json_string(l->spec, "Name"), t->slot, id.text);
    cleanup_of(node) struct node node = {0};
    cleanup_of(job_run) struct job_run run = {0};
    const bool away = t->node_id && (store_get(d->store, TABLE_NODE, t->node_id, &node) < 0 ||
                                     node.status == NODE_DOWN);
    if (!docker_filter(f, "id", DOCKER_PREFIX, id.text) ||
        !docker_filter(f, "name", DOCKER_PREFIX, name) ||
        !is_meant(f, "node", node_id.text, node.name) ||
        !docker_filter(f, "desired-state", DOCKER_EXACT, desired_of(t)) ||
        (json_object_get(f, "_up-to-date") && !is_current(l, t)))
        return;
    json_t *json = swarm_object(id.text, t->modified_index, t->created_ms, t->state_ms);
    json_object_update_new(json,
                           json_pack("{s{} so ss so ss so}", "Labels", "Spec", template_of(l, t),
                                     "ServiceID", swarm_id(d, TABLE_SERVICE, t->service_id).text,
                                     "Status", status_of(d, t, away), "DesiredState", desired_of(t),
                                     "NetworksAttachments", attachments_of(l, t)));
    if (t->node_id)
        swarm_json_put(json, "NodeID", json_string(node_id.text));
    /* Swarm counts the slots of a job from 0, and its client indexes an array with them. */
    if (!mode_is_global(l->service->spec.mode))
        swarm_json_put(json, "Slot",
                       json_integer(t->slot - (t->slot > 0 && mode_is_job(l->service->spec.mode))));
    if (t->job_id && store_get(d->store, TABLE_JOB_RUN, t->job_id, &run) == 0)
        swarm_json_put(json, "JobIteration.Index", json_integer(run.number));
    json_array_append_new(l->tasks, json);
}

static void add_pending(struct listing *l)
{
    const struct service *s = l->service;
    if (!l->planned) {
        struct view view;
        view_read(l->q->daemon->store, daemon_now_ms(l->q->daemon), &view);
        scheduler_plan(&view, &l->plan);
        view_release(&view);
        l->planned = true;
    }
    for (size_t i = 0; i < l->plan.unplaced_n; i++) {
        const struct unplaced *u = &l->plan.unplaced[i];
        cleanup_buf struct buf why = BUF_INIT;
        if (u->service_id != s->id)
            continue;
        unplaced_explain(u, &why);
        add_task(l, &(struct task){.id = -(s->id << 20 | u->slot),
                                   .service_id = s->id,
                                   .slot = u->slot,
                                   .revision = s->revision,
                                   .message = why.data,
                                   .created_ms = s->updated_ms});
    }
}

static void add_service(struct listing *l, const struct service *s)
{
    struct docker_request *q = l->q;
    cleanup_free char *name = swarm_service_name(s->stack, s->name, &s->spec);
    if (!is_meant(q->filters, "service", swarm_id(q->daemon, TABLE_SERVICE, s->id).text, name))
        return;
    json_auto_t *spec = swarm_spec_show(
        &(struct swarm_scope){q->daemon, s->stack, s->name, q->version, &q->caller}, &s->spec);
    if (!docker_filter_labels(q->filters, docker_json_get(spec, "Labels")))
        return;
    struct task *tasks;
    struct job_run *runs = NULL;
    size_t n, runs_n = 0;
    int64_t placed = 0;
    l->service = s;
    l->spec = spec;
    l->last_run = NULL;
    if (mode_is_job(s->spec.mode))
        store_list(q->daemon->store, TABLE_JOB_RUN, BY_SERVICE_ID, s->id, &runs, &runs_n);
    for (size_t i = 0; i < runs_n; i++)
        if (runs[i].state != JOB_SKIPPED)
            l->last_run = &runs[i];
    store_list(q->daemon->store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        add_task(l, &tasks[i]);
        placed += tasks[i].desired == DESIRED_RUN && is_current(l, &tasks[i]);
    }
    record_free_list(&task_type, tasks, n);
    /* Proxies ask for every service every few seconds, and a plan reads the whole state. */
    if (!s->removed && !s->stopped &&
        placed < (mode_is_global(s->spec.mode) ? 1 : s->spec.replicas))
        add_pending(l);
    record_free_list(&job_run_type, runs, runs_n);
}

static json_t *collect(struct docker_request *q)
{
    struct listing l = {.q = q, .tasks = json_array(), .networks = json_object()};
    struct service *rows;
    size_t n;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_SERVICE, &rows, &n);
    for (size_t i = 0; i < n; i++)
        if (swarm_is_service(&rows[i]))
            add_service(&l, &rows[i]);
    record_free_list(&service_type, rows, n);
    plan_release(&l.plan);
    json_decref(l.networks);
    return l.tasks;
}

static void list(struct docker_request *q)
{
    if (swarm_filters_known(q,
                            "id name service node label runtime _up-to-date "
                            "desired-state=new|pending|assigned|accepted|preparing|ready|starting|"
                            "running|complete|shutdown|failed|rejected|remove|orphaned"))
        docker_request_answer(q, 200, collect(q));
}

static void inspect(struct docker_request *q)
{
    json_object_clear(q->filters);
    json_object_set_new(q->filters, "id", json_pack("[o]", docker_json_text(q->name)));
    json_auto_t *found = strlen(q->name) >= SWARM_PREFIX_MIN ? collect(q) : NULL;
    if (json_array_size(found) == 1)
        docker_request_answer(q, 200, json_incref(json_array_get(found, 0)));
    else if (json_array_size(found) > 1)
        docker_request_refuse(q, 400, "task %s is ambiguous", q->name);
    else
        docker_request_refuse(q, 404, "task %.130s not found", q->name);
}

const struct docker_route docker_tasks_routes[] = {
    {"GET", "/tasks", list, "task.list", 0},
    {"GET", "/tasks/{}", inspect, "task.list", 0},
    {0},
};
