/* SPDX-License-Identifier: Apache-2.0 */
/* Services, listed and inspected, and their logs. */
#include "node/frontend/docker/common/docker_filter.h"
#include "node/frontend/docker/common/routes.h"
#include "node/frontend/docker/common/swarm_id.h"
#include "node/frontend/docker/container/docker_logs.h"
#include "node/frontend/docker/swarm/docker_network.h"
#include "node/frontend/docker/swarm/swarm_spec.h"
#include "node/plan/prune.h"
#include "node/security/auth/visible_rows.h"

static json_t *endpoint_of(struct daemon *d, const struct service *s, json_t *spec)
{
    json_t *addresses = json_array();
    for (size_t i = 0; i < s->addresses_n; i++) {
        cleanup_of(network) struct network network = {0};
        if (store_get(d->store, TABLE_NETWORK, s->addresses[i].network_id, &network) == 0)
            json_array_append_new(
                addresses,
                json_pack("{ss so}", "NetworkID", swarm_id(d, TABLE_NETWORK, network.id).text,
                          "Addr", docker_address_json(s->addresses[i].address, network.prefix)));
    }
    return json_pack("{sO so so}", "Spec", docker_json_get(spec, "EndpointSpec"), "Ports",
                     swarm_ports(&s->spec, true), "VirtualIPs", addresses);
}

/* Clients stop waiting when they see a finished update, so one from before the last change is left
 * out. */
static json_t *update_of(const struct service *s)
{
    static const char *const states[][2] = {
        [ROLLOUT_UPDATING] = {"updating", "update in progress"},
        [ROLLOUT_PAUSED] = {"paused", "update paused"},
        [ROLLOUT_DONE] = {"completed", "update completed"},
        [ROLLOUT_ROLLING_BACK] = {"rollback_started", "rollback in progress"},
        [ROLLOUT_ROLLBACK_PAUSED] = {"rollback_paused", "rollback paused"},
        [ROLLOUT_ROLLED_BACK] = {"rollback_completed", "rollback completed"},
    };
    const bool over = s->rollout == ROLLOUT_DONE || s->rollout == ROLLOUT_ROLLED_BACK;
    if (s->rollout == ROLLOUT_NONE || (over && s->rollout_ms <= s->updated_ms))
        return NULL;
    return json_pack("{ss so so* so}", "State", states[s->rollout][0], "StartedAt",
                     docker_json_time(s->revision_ms), "CompletedAt",
                     over ? docker_json_time(s->rollout_ms) : NULL, "Message",
                     docker_json_text(*str_or_empty(s->rollout_message) ? s->rollout_message
                                                                        : states[s->rollout][1]));
}

/* What a rollback goes to. */
static json_t *previous_of(const struct swarm_scope *scope, const struct service *s)
{
    const struct task of = {.service_id = s->id, .revision = s->stable_revision};
    cleanup_of(spec) struct spec spec = {0};
    if (!s->stable_revision || store_task_spec(scope->daemon->store, &of, &spec) < 0)
        return NULL;
    return swarm_spec_show(scope, &spec);
}

/* Clients read the iteration once, perhaps before its run has begun: then it is the next number. */
static json_t *job_of(struct daemon *d, const struct service *s)
{
    struct job_run *runs, last = {.number = s->runs + 1};
    size_t n;
    store_list(d->store, TABLE_JOB_RUN, BY_SERVICE_ID, s->id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        if (runs[i].state != JOB_SKIPPED && runs[i].revision == s->revision)
            last = runs[i];
    record_free_list(&job_run_type, runs, n);
    return json_pack("{s{sI} so}", "JobIteration", "Index", (json_int_t)last.number,
                     "LastExecution", docker_json_time(last.started_ms));
}

/* NULL: it does not pass the filters. */
static json_t *describe(struct docker_request *q, const struct service *s)
{
    const struct swarm_scope scope = {q->daemon, s->stack, s->name, q->version, &q->caller};
    const struct swarm_id id = swarm_id(q->daemon, TABLE_SERVICE, s->id);
    cleanup_free char *name = swarm_service_name(s->stack, s->name, &s->spec);
    const json_t *f = q->filters;
    if (!docker_filter(f, "id", DOCKER_PREFIX, id.text) ||
        !docker_filter(f, "name", DOCKER_PREFIX, name) ||
        !docker_filter(f, "mode", DOCKER_EXACT, service_mode_names[s->spec.mode]) ||
        !docker_filter(f, "runtime", DOCKER_EXACT, "container"))
        return NULL;
    json_auto_t *spec = swarm_spec_show(&scope, &s->spec);
    /* 'docker stack deploy --prune' itself removes what has this label and is not in its file. */
    if (prune_spares(q->daemon->store, s))
        json_object_del(json_object_get(spec, "Labels"), SWARM_STACK_LABEL);
    if (!docker_filter_labels(f, docker_json_get(spec, "Labels")))
        return NULL;
    json_t *json = swarm_object(id.text, swarm_service_version(s), s->created_ms, s->updated_ms);
    json_object_set(json, "Spec", spec);
    swarm_json_put(json, "PreviousSpec", previous_of(&scope, s));
    swarm_json_put(json, "Endpoint", endpoint_of(q->daemon, s, spec));
    swarm_json_put(json, "UpdateStatus", update_of(s));
    if (mode_is_job(s->spec.mode))
        swarm_json_put(json, "JobStatus", job_of(q->daemon, s));
    return json;
}

static json_t *status_of(const struct service_list_reply *counts, int64_t id)
{
    for (size_t i = 0; counts && i < counts->services_n; i++) {
        const struct service_info *s = &counts->services[i];
        if (s->id == id)
            return json_pack("{sI sI sI}", "RunningTasks", (json_int_t)s->healthy, "DesiredTasks",
                             (json_int_t)s->replicas, "CompletedTasks", (json_int_t)s->complete);
    }
    return NULL;
}

/* Without counts, clients count the tasks themselves. */
static void on_counts(struct docker_request *q, const struct err *err, const void *counts,
                      void *arg)
{
    json_t *all = json_array();
    struct service *rows;
    size_t n;
    (void)err, (void)arg;
    visible_rows_list(q->daemon->store, &q->caller, TABLE_SERVICE, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        json_t *json = swarm_is_service(&rows[i]) ? describe(q, &rows[i]) : NULL;
        if (!json)
            continue;
        swarm_json_put(json, "ServiceStatus", status_of(counts, rows[i].id));
        json_array_append_new(all, json);
    }
    record_free_list(&service_type, rows, n);
    docker_request_answer(q, 200, all);
}

static void list(struct docker_request *q)
{
    if (!swarm_filters_known(
            q, "id name label runtime mode=replicated|global|replicated-job|global-job"))
        return;
    if (docker_request_flag(q, "status"))
        docker_request_call(q, "service.list", NULL, on_counts, NULL);
    else
        on_counts(q, NULL, NULL, NULL);
}

static void inspect(struct docker_request *q)
{
    cleanup_of(service) struct service row = {0};
    json_object_clear(q->filters);
    if (swarm_get(q, TABLE_SERVICE, &row))
        docker_request_answer(q, 200, describe(q, &row));
}

/* The client makes each line's prefix of these. */
static char *details_of(struct daemon *d, const struct task *t)
{
    return str_printf(
        "com.docker.swarm.node.id=%s,com.docker.swarm.service.id=%s,com.docker.swarm.task.id=%s",
        swarm_id(d, TABLE_NODE, t->node_id).text, swarm_id(d, TABLE_SERVICE, t->service_id).text,
        swarm_id(d, TABLE_TASK, t->id).text);
}

static void service_logs(struct docker_request *q)
{
    cleanup_of(service) struct service row = {0};
    if (swarm_get(q, TABLE_SERVICE, &row))
        docker_logs_of_tasks(q, row.id, 0, details_of);
}

static void task_logs(struct docker_request *q)
{
    cleanup_of(task) struct task row = {0};
    if (swarm_get(q, TABLE_TASK, &row))
        docker_logs_of_tasks(q, row.service_id, row.id, details_of);
}

const struct docker_route docker_services_routes[] = {
    {"GET", "/services/{}/logs", service_logs, "logs.read", 0},
    {"GET", "/tasks/{}/logs", task_logs, "logs.read", 0},
    {"GET", "/services", list, "service.list", 0},
    {"GET", "/services/{}", inspect, "service.inspect", 0},
    {0},
};
