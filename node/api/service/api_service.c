/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs that show services and tasks, with the reason for whatever waits. */
#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/leader/leader.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_job.h"
#include "node/monitor/status/diagnose_lost.h"
#include "node/monitor/status/diagnose_rollout.h"
#include "node/monitor/status/git_describe.h"
#include "node/monitor/status/task_condition.h"
#include "node/task/sleep/sleep_status.h"
#include "scheduler/placement/filter.h"
#include "store/storage/datasets.h"
#include "store/task/run_once.h"
#include "store/task/task_standing.h"
#include "store/task/task_summary.h"

/* The whole picture: rows, and what the scheduler says of the slots that have no task. Any member
 * can ask it: it is a pure function of the state. */
struct picture {
    const struct daemon *daemon;
    struct store *store;
    struct view view;
    struct plan plan;
};

static void picture_read(const struct api_call *c, struct picture *p)
{
    memset(p, 0, sizeof(*p));
    p->daemon = c->daemon;
    p->store = c->daemon->store;
    view_read(c->daemon->store, daemon_now_ms(c->daemon), &p->view);
    scheduler_plan(&p->view, &p->plan);
}

static void picture_release(struct picture *p)
{
    plan_release(&p->plan);
    view_release(&p->view);
}

static const struct node *node_of(const struct picture *p, int64_t id)
{
    for (size_t i = 0; i < p->view.nodes_n; i++)
        if (p->view.nodes[i].id == id)
            return &p->view.nodes[i];
    return NULL;
}

/* What a task of it last said may be old news. */
static bool is_down(const struct picture *p, int64_t node_id)
{
    const struct node *node = node_of(p, node_id);
    return !node || node->status == NODE_DOWN;
}

static const struct spec *spec_of(const struct picture *p, const struct service *s,
                                  int64_t revision)
{
    for (size_t i = 0; i < p->view.revisions_n && revision != s->revision; i++)
        if (p->view.revisions[i].service_id == s->id && p->view.revisions[i].revision == revision)
            return &p->view.revisions[i].spec;
    return &s->spec;
}

/* Parts are compared whole: app.web is not app.web2. */
static bool matches(const struct service *s, const struct object_name *name)
{
    return (!name->stack || str_equal(s->stack, name->stack)) &&
           (!name->service || str_equal(s->name, name->service));
}

/* The object in the request's filter; with "" everything. Whether it exists is checked. */
static int read_filter(const struct picture *p, const char *text, struct object_name *ret,
                       struct err *err)
{
    *ret = (struct object_name){0};
    if (!*str_or_empty(text))
        return 0;
    if (object_name_parse(text, ret, err) < 0)
        return err->code;
    for (size_t i = 0; i < p->view.services_n; i++)
        if (matches(&p->view.services[i], ret))
            return 0;
    bool service = ret->service;
    object_name_release(ret);
    return err_set_reason(
        err, ERR_NOTFOUND, service ? REASON_NO_SUCH_SERVICE : REASON_NO_SUCH_STACK, text,
        "no such %s: %s (run 'wherry ls' to list services)", service ? "service" : "stack", text);
}

/* --- services --------------------------------------------------------------------------------- */

/* True when @s has a task on @node that is to run. */
static bool has_task_on(const struct picture *p, const struct service *s, const struct node *node)
{
    for (size_t i = 0; i < p->view.tasks_n; i++)
        if (p->view.tasks[i].service_id == s->id && p->view.tasks[i].node_id == node->id &&
            p->view.tasks[i].desired == DESIRED_RUN)
            return true;
    return false;
}

/* How many tasks @s, which is global, is to have now: also those that are still to come. */
static int64_t count_nodes(const struct picture *p, const struct service *s)
{
    int64_t n = 0;
    for (size_t i = 0; i < p->view.nodes_n && !s->removed && !s->stopped; i++) {
        const struct node *node = &p->view.nodes[i];
        n += node->status == NODE_UP && filter_global(&s->spec, node) &&
             (node->availability == AVAILABLE_ACTIVE || has_task_on(p, s, node));
    }
    return n;
}

static void count_tasks(const struct picture *p, const struct service *s, struct service_info *info,
                        bool *ret_old, bool *ret_failed, char **ret_message)
{
    /* What is shown of a job is its last run. */
    const struct job_run *run =
        mode_is_job(s->spec.mode) ? diagnose_job_last_run(&p->view, s) : NULL;
    for (size_t i = 0; i < p->view.tasks_n; i++) {
        const struct task *t = &p->view.tasks[i];
        if (t->service_id != s->id || t->desired != DESIRED_RUN || (run && t->job_id != run->id))
            continue;
        bool down = is_down(p, t->node_id);
        if (down && s->spec.mode == MODE_GLOBAL)
            continue; /* none is asked for there now */
        bool current = run || !task_standing_is_outdated(s, t);
        bool healthy = !down && task_is_healthy(t);
        info->running += !down && t->state == TASK_RUNNING;
        info->healthy += healthy;
        info->sleeping += healthy && sleep_status_is_asleep(p->daemon, t);
        info->complete += t->state == TASK_COMPLETE && current;
        info->updated += current && (healthy || t->state == TASK_COMPLETE || t->stopped);
        *ret_old |= !current;
        *ret_failed |= t->state == TASK_FAILED;
        if (!*ret_message && *str_or_empty(t->message) && !task_is_healthy(t))
            *ret_message = task_summary(t, t->message);
        info->replicas += s->spec.mode == MODE_GLOBAL_JOB;
    }
}

/* Of a job with runs. */
static const char *job_state_of(const struct service *s, const struct job_run *run,
                                const struct service_info *info, bool waiting)
{
    bool scheduled = *str_or_empty(s->spec.job.schedule);
    const enum hook_turn turn = s->spec.lifecycle.hook.turn;
    const bool has_run = run && (run->revision == s->revision || run->state == JOB_RUNNING);
    if (!has_run && s->withdrawn)
        return "stopped";
    if (!has_run && turn != TURN_NONE)
        return turn == TURN_SKIPPED ? "skipped" : waiting ? "waiting" : "starting";
    if (!run || (scheduled && run->state != JOB_RUNNING))
        return scheduled ? "scheduled" : "starting";
    if (run->state == JOB_RUNNING)
        return waiting ? "waiting" : info->running > 0 ? "running" : "starting";
    if (run->revision != s->revision)
        return "starting";
    return run->state == JOB_SUCCEEDED ? "complete" : job_state_names[run->state];
}

static const char *state_of(const struct service *s, const struct service_info *info, bool old,
                            bool failed, bool waiting)
{
    if (s->removed)
        return "removing";
    if (s->stopped || (!old && info->running == 0 && s->stopped_slots_n > 0 &&
                       (int64_t)s->stopped_slots_n >= info->replicas))
        return "stopped";
    if (info->withdrawn && !failed && info->running + info->complete == 0)
        return "stopped";
    if (s->rollout == ROLLOUT_PAUSED || s->rollout == ROLLOUT_ROLLBACK_PAUSED)
        return "paused";
    if (failed)
        return "failed";
    if (s->spec.mode == MODE_REPLICATED_JOB && info->complete >= info->replicas)
        return "complete";
    if (old)
        return s->rollout == ROLLOUT_ROLLING_BACK ? "rolling back" : "updating";
    if (waiting)
        return "waiting";
    if (s->spec.mode != MODE_REPLICATED_JOB && info->updated >= info->replicas)
        return "running";
    return info->running > 0 && s->spec.mode == MODE_REPLICATED_JOB ? "running" : "starting";
}

static void describe_ports(const struct spec *spec, struct service_info *info)
{
    info->ports_n = spec->ports_n;
    info->ports = mem_alloc(spec->ports_n, sizeof(char *));
    for (size_t i = 0; i < spec->ports_n; i++) {
        const struct port_spec *port = &spec->ports[i];
        const char *ip = str_or_empty(port->host_ip), *six = strchr(ip, ':');
        info->ports[i] = str_printf("%s%s%s%s%lld->%lld/%s", six ? "[" : "", ip, six ? "]" : "",
                                    *ip ? ":" : "", (long long)port->published,
                                    (long long)port->target, protocol_names[port->protocol]);
    }
}

static void describe_condition(const struct picture *p, const struct service *s,
                               struct service_info *info)
{
    cleanup_of(health_reply) struct health_reply findings = {0};
    diagnose_service(&p->view, &p->plan, s, &findings);
    diagnose_lost(p->store, p->view.now_ms, &findings);
    const struct health_finding *f = diagnose_worst(&findings);
    const bool has_completed =
        str_equal(info->state, "running") && info->replicas > 0 && info->complete >= info->replicas;
    info->condition = str_copy(f && f->condition ? f->condition
                               : has_completed   ? "complete"
                                                 : info->state);
    if (!f)
        return;
    info->severity = str_copy(f->level);
    info->problem = str_copy(f->text);
    info->advice = str_copy(f->advice);
    info->reason = str_copy(f->reason);
    if (!*info->message) {
        free(info->message);
        info->message = str_copy(f->text);
    }
    /* "running" stays, since released clients wait for it. */
    if (str_equal(info->state, "starting") && str_equal(f->condition, "failing")) {
        free(info->state);
        info->state = str_copy("failing");
    }
}

static void describe_service(const struct picture *p, const struct service *s, bool brief,
                             struct service_info *info)
{
    bool old = false;
    bool failed = false;
    bool waiting = false;
    cleanup_free char *message = NULL;
    cleanup_buf struct buf why = BUF_INIT;
    *info = (struct service_info){
        .id = s->id,
        .name = str_printf("%s.%s", s->stack, s->name),
        .stack = str_copy(s->stack),
        .mode = str_copy(service_mode_names[s->spec.mode]),
        .image = str_copy(s->spec.image),
        .replicas = s->spec.mode == MODE_GLOBAL       ? count_nodes(p, s)
                    : s->spec.mode == MODE_GLOBAL_JOB ? 0
                                                      : s->spec.replicas,
        .revision = s->revision,
        .removed = s->removed,
        .stopped = s->stopped,
        .left_stopped = s->stopped && s->stop_cause != STOP_MANUAL,
        .cause = str_copy(s->cause),
        .rollout = str_copy(rollout_state_names[s->rollout]),
        .rollout_message = str_copy(s->rollout_message),
        .created_ms = s->created_ms,
        .updated_ms = s->updated_ms,
    };
    count_tasks(p, s, info, &old, &failed, &message);
    for (size_t i = 0; i < p->plan.unplaced_n; i++) {
        const struct unplaced *u = &p->plan.unplaced[i];
        if (u->service_id != s->id)
            continue;
        if (!waiting)
            unplaced_explain(u, &why);
        waiting = true;
    }
    info->withdrawn = service_is_withdrawn(s, p->view.services, p->view.services_n);
    const struct job_run *run = diagnose_job_last_run(&p->view, s);
    bool job = mode_is_job(s->spec.mode) && !s->removed && !s->stopped;
    info->state = str_copy(job ? job_state_of(s, run, info, waiting)
                               : state_of(s, info, old, failed, waiting));
    if (job && run && run->state != JOB_RUNNING && !message && *str_or_empty(run->message))
        message = str_copy(run->message);
    struct rollout_progress progress;
    if (!message && diagnose_rollout(&p->view, &p->plan, s, &progress))
        message = str_copy(progress.waits_for);
    bool paused = str_equal(info->state, "paused") && *str_or_empty(s->rollout_message);
    info->message = str_copy(paused    ? s->rollout_message
                             : waiting ? why.data
                                       : str_or_empty(message));
    describe_condition(p, s, info);
    describe_ports(&s->spec, info);
    info->migration = service_is_migration(s, p->view.services, p->view.services_n);
    git_describe_service(p->store, p->view.now_ms, info);
    struct spec some = {
        .job = s->spec.job,
        .lifecycle = {.patient = s->spec.lifecycle.patient, .hook = s->spec.lifecycle.hook},
        .rollout_deadline_ms = s->spec.rollout_deadline_ms,
        .health = s->spec.health,
        .autoscale = s->spec.autoscale,
        .update.failure = s->spec.update.failure,
        .sidecar = s->spec.sidecar,
        .network_of = s->spec.sidecar ? s->spec.network_of : NULL};
    record_copy(&autoscale_state_type, &s->autoscale, &info->autoscale);
    record_copy(&spec_type, brief ? &some : &s->spec, &info->spec);
    if (brief)
        return;
    cleanup_datasets struct datasets data = datasets_of(p->plan.data, s, &s->spec, 1);
    info->on_drain = str_copy(on_drain_names[data.on_drain]);
}

/* A list of everything that a client of release 0.8.0 could not take whole: its tables, and what it
 * does with a stack, need no more than the names. */
static bool is_too_long(struct api_call *c, struct service_list_reply *reply)
{
    cleanup_buf struct buf body = BUF_INIT;
    if (c->parts || !c->server)
        return false;
    api_filter(c, reply);
    record_encode(&service_list_reply_type, reply, &body);
    return body.len > WIRE_MESSAGE_MAX - 4096;
}

static void list_services(const struct picture *p, const struct object_name *filter, bool brief,
                          struct service_list_reply *ret)
{
    ret->services = mem_alloc(p->view.services_n, sizeof(*ret->services));
    for (size_t i = 0; i < p->view.services_n; i++)
        if (matches(&p->view.services[i], filter))
            describe_service(p, &p->view.services[i], brief, &ret->services[ret->services_n++]);
}

void api_service_list(struct api_call *c, const void *request)
{
    const struct filter_request *r = request;
    struct service_list_reply reply = {0};
    struct object_name filter;
    struct picture p;
    struct err err;
    picture_read(c, &p);
    if (read_filter(&p, r->name, &filter, &err) < 0) {
        api_fail(c, &err);
        picture_release(&p);
        return;
    }
    list_services(&p, &filter, c->brief, &reply);
    if (!c->brief && is_too_long(c, &reply)) {
        record_release(&service_list_reply_type, &reply);
        list_services(&p, &filter, true, &reply);
    }
    api_reply(c, &reply);
    record_release(&service_list_reply_type, &reply);
    object_name_release(&filter);
    picture_release(&p);
}

void api_service_inspect(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct object_name name = {0};
    struct picture p;
    struct err err = {0};
    picture_read(c, &p);
    int rv = read_filter(&p, r->name, &name, &err);
    if (rv == 0 && (!name.service || name.slot))
        rv = err_set(&err, ERR_INVALID, "invalid service name '%.60s': expected STACK.SERVICE",
                     str_or_empty(r->name));
    for (size_t i = 0; rv == 0 && i < p.view.services_n; i++) {
        struct service_info info;
        if (!matches(&p.view.services[i], &name))
            continue;
        describe_service(&p, &p.view.services[i], false, &info);
        api_reply(c, &info);
        record_release(&service_info_type, &info);
        break;
    }
    if (rv < 0)
        api_fail(c, &err);
    object_name_release(&name);
    picture_release(&p);
}

/* --- tasks ------------------------------------------------------------------------------------ */

static const struct service *service_of(const struct picture *p, int64_t id)
{
    for (size_t i = 0; i < p->view.services_n; i++)
        if (p->view.services[i].id == id)
            return &p->view.services[i];
    return NULL;
}

/* What a task on a lost node last said may be true no more. */
static const char *message_of(const struct task *t, const struct node *node)
{
    if (!node || node->status == NODE_UP || task_is_terminal(t->state))
        return t->message;
    return t->desired == DESIRED_END ? "its node is down; it will be stopped when the node is back"
                                     : "its node is down";
}

/* The reason that goes with message_of(). */
static int reason_of(const struct task *t, const struct node *node)
{
    if (!node || node->status == NODE_UP || task_is_terminal(t->state))
        return legacy_reason_of_task(t->reason, t->message);
    return REASON_NODE_DOWN;
}

/* Where it is to go; "": nowhere. */
static const char *target_of(const struct picture *p, const struct task *t)
{
    const struct node *to = t->move_to > 0 ? node_of(p, t->move_to) : NULL;
    if (t->move_to == 0)
        return "";
    return t->move_to < 0 ? "another node" : to ? str_or_empty(to->name) : "a removed node";
}

/* A task that keeps crashing has no message of its own while it runs. */
static void describe_failure(const struct picture *p, const struct task *t, struct task_info *info)
{
    enum task_condition condition = task_condition(&p->view, t);
    if (t->desired != DESIRED_RUN || t->stopped || condition < CONDITION_DEGRADED)
        return;
    info->failing = condition == CONDITION_FAILING;
    if (*str_or_empty(info->message) || condition == CONDITION_FAILED)
        return;
    struct buf cause = BUF_INIT;
    free(info->message);
    free(info->reason);
    info->reason = str_copy(reason_name(task_condition_cause(&p->view, t, &cause)));
    info->message = buf_take(&cause);
    free(info->summary);
    info->summary = str_copy(info->message);
}

static int64_t run_number_of(const struct picture *p, const struct task *t)
{
    for (size_t i = 0; t->job_id != 0 && i < p->view.runs_n; i++)
        if (p->view.runs[i].id == t->job_id)
            return p->view.runs[i].number;
    return 0;
}

static void describe_task(const struct picture *p, const struct task *t, const struct service *s,
                          struct task_info *info)
{
    const struct node *node = node_of(p, t->node_id);
    const struct job_run *last_run = t->job_id ? diagnose_job_last_run(&p->view, s) : NULL;
    *info = (struct task_info){
        .id = t->id,
        .name = str_printf("%s.%s.%lld", t->stack, t->service, (long long)t->slot),
        .service = str_printf("%s.%s", t->stack, t->service),
        .slot = t->slot,
        .node = str_copy(node ? node->name : ""),
        .image = str_copy(spec_of(p, s, t->revision)->image),
        .desired = str_copy(task_desired_names[t->desired]),
        .state = str_copy(task_state_names[t->state]),
        .health = str_copy(task_health_names[t->health]),
        .run = t->run,
        .restarts = t->run > 1 ? t->run - 1 : 0,
        .exit_code = t->exit_code,
        .message = str_copy(message_of(t, node)),
        .reason = str_copy(reason_name(reason_of(t, node))),
        .revision = t->revision,
        .created_ms = t->created_ms,
        .state_ms = t->state_ms,
        .moves_to = str_copy(target_of(p, t)),
        .move_reason = str_copy(str_or_empty(t->move_reason)),
        .restored_from = t->live.phase == LIVE_NONE ? t->live.other_task : 0,
        .away = is_down(p, t->node_id),
        .sleeping = sleep_status_is_asleep(p->daemon, t),
        .standing = str_copy(task_standing_names[task_standing(s, last_run, t)]),
        .job_run = run_number_of(p, t),
    };
    record_copy(&written_files_type, &t->written, &info->written);
    info->last_failure = str_copy(str_or_empty(t->last_failure));
    if (task_is_healthy(t) || t->state == TASK_COMPLETE)
        record_copy(&failed_run_type, &t->failed_run, &info->recovered_from);
    info->summary = task_summary(t, info->message);
    describe_failure(p, t, info);
    if (info->sleeping)
        info->sleeping_ms = sleep_status_find(p->daemon, t)->since_ms;
    if (t->network_task)
        info->network_of =
            str_printf("%s.%s.%lld", spec_network_stack(spec_of(p, s, t->revision), t->stack),
                       str_or_empty(spec_of(p, s, t->revision)->network_of), (long long)t->slot);
    info->addresses = mem_alloc(t->addresses_n, sizeof(char *));
    for (size_t i = 0; i < t->addresses_n; i++)
        info->addresses[info->addresses_n++] = str_copy(t->addresses[i].address);
}

static void describe_unplaced(const struct unplaced *u, const struct service *s,
                              struct task_info *info)
{
    cleanup_buf struct buf why = BUF_INIT;
    unplaced_explain(u, &why);
    *info = (struct task_info){
        .name = str_printf("%s.%s.%lld", s->stack, s->name, (long long)u->slot),
        .service = str_printf("%s.%s", s->stack, s->name),
        .slot = u->slot,
        .image = str_copy(s->spec.image),
        .desired = str_copy("run"),
        .state = str_copy("pending"),
        .health = str_copy("none"),
        .message = str_copy(why.data),
        .summary = str_copy(why.data),
        .reason = str_copy(reason_name(unplaced_reason(u))),
        .revision = s->revision,
        .standing = str_copy(task_standing_names[STANDING_CURRENT]),
    };
}

static int by_name(const void *left, const void *right)
{
    const struct task_info *a = left;
    const struct task_info *b = right;
    int rv = strcmp(a->service, b->service);
    if (rv == 0)
        rv = a->slot < b->slot ? -1 : a->slot > b->slot;
    /* The task that is to run stands before those it replaces. */
    return rv != 0 ? rv : a->id < b->id ? 1 : a->id > b->id ? -1 : 0;
}

void api_task_list(struct api_call *c, const void *request)
{
    const struct filter_request *r = request;
    struct task_list_reply reply = {0};
    struct object_name filter;
    struct picture p;
    struct err err;
    picture_read(c, &p);
    if (read_filter(&p, r->name, &filter, &err) < 0) {
        api_fail(c, &err);
        picture_release(&p);
        return;
    }
    reply.tasks = mem_alloc(p.view.tasks_n + p.plan.unplaced_n, sizeof(*reply.tasks));
    for (size_t i = 0; i < p.view.tasks_n; i++) {
        const struct task *t = &p.view.tasks[i];
        const struct service *s = service_of(&p, t->service_id);
        if (s && matches(s, &filter) && (!filter.slot || filter.slot == t->slot))
            describe_task(&p, t, s, &reply.tasks[reply.tasks_n++]);
    }
    for (size_t i = 0; i < p.plan.unplaced_n; i++) {
        const struct unplaced *u = &p.plan.unplaced[i];
        const struct service *s = service_of(&p, u->service_id);
        if (s && matches(s, &filter) && (!filter.slot || filter.slot == u->slot))
            describe_unplaced(u, s, &reply.tasks[reply.tasks_n++]);
    }
    qsort(reply.tasks, reply.tasks_n, sizeof(*reply.tasks), by_name);
    api_reply(c, &reply);
    record_release(&task_list_reply_type, &reply);
    object_name_release(&filter);
    picture_release(&p);
}
