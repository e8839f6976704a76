/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service.why: whatever of services is not as it should be, each with its cause in a line.
 *
 * It looks at the state and asks the scheduler, as the leader does; nothing is kept for it.
 */
#include "base/base.h"
#include "base/legacy_reason.h"
#include "base/reason.h"
#include "base/text/plural.h"
#include "node/api/api.h"
#include "node/api/service/api_autoscale.h"
#include "node/api/service/egress_why.h"
#include "node/cluster/leader/leader.h"
#include "node/common/daemon.h"
#include "node/monitor/status/diagnose.h"
#include "node/monitor/status/diagnose_copies.h"
#include "node/monitor/status/diagnose_disk_quotas.h"
#include "node/monitor/status/diagnose_job.h"
#include "node/monitor/status/diagnose_lost.h"
#include "node/monitor/status/diagnose_quotas.h"
#include "node/monitor/status/diagnose_rollout.h"
#include "node/monitor/status/task_condition.h"
#include "node/network/ingress/route_report.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netpath.h"
#include "node/task/network/netsync.h"
#include "node/task/sleep/sleep_status.h"
#include "node/task/sleep/sleep_text.h"
#include "scheduler/explain/why.h"
#include "store/task/task_standing.h"
#include "store/task/task_summary.h"

enum {
    ITEMS_MAX = 1000, /* more are cut: one asks for less then */
    NODES_MAX = 20,   /* said of a slot */
};

struct asking {
    const struct daemon *daemon;
    struct store *store;
    const struct netsync *network; /* NULL on a witness */
    struct view view;
    struct plan plan;
    const struct caller *caller;
    struct object_name name;
    struct health_reply sites; /* findings about routes */
    struct why_reply reply;
};

static void add(struct asking *a, char *object, const char *node, const char *state, int reason,
                char *cause, const char *advice)
{
    if (a->reply.items_n == ITEMS_MAX) {
        a->reply.cut = true;
        free(object);
        free(cause);
        return;
    }
    LIST_ADD(a->reply.items) = (struct why_item){.object = object,
                                                 .node = str_copy(node),
                                                 .state = str_copy(state),
                                                 .cause = cause,
                                                 .reason = str_copy(reason_name(reason)),
                                                 .advice = str_copy(advice)};
}

static void add_finding(struct asking *a, char *object, const char *state,
                        const struct health_finding *f)
{
    const size_t at = a->reply.items_n;
    add(a, object, "", state, reason_parse(f->reason), str_copy(f->text), f->advice);
    for (size_t i = 0; i < f->actions_n && at < a->reply.items_n; i++)
        record_copy(&finding_action_type, &f->actions[i], &LIST_ADD(a->reply.items[at].actions));
}

static const struct node *node_of(const struct asking *a, int64_t id)
{
    for (size_t i = 0; i < a->view.nodes_n; i++)
        if (a->view.nodes[i].id == id)
            return &a->view.nodes[i];
    return NULL;
}

static char *title_of(const struct service *s, int64_t slot)
{
    return slot ? str_printf("%s.%s.%" PRId64, s->stack, s->name, slot)
                : str_printf("%s.%s", s->stack, s->name);
}

/* --- services and slots ----------------------------------------------------------------------- */

/* What `wherry status` reports about @s, word for word. */
static void add_findings(struct asking *a, const struct service *s,
                         const struct health_reply *findings)
{
    cleanup_free char *title = title_of(s, 0);
    for (size_t i = 0; i < findings->findings_n; i++) {
        const struct health_finding *f = &findings->findings[i];
        int reason = reason_parse(f->reason);
        bool tasks_stopped = reason == REASON_STOPPED && !s->stopped;
        if (str_equal(f->kind, "service") && str_equal(f->about, title) &&
            (f->condition || tasks_stopped || !str_equal(f->level, FINDING_NOTE)))
            add_finding(a, str_copy(title), f->condition ? f->condition : f->level, f);
    }
}

/* Without a schedule, nothing starts the job again, and deploys fail until somebody does. */
static void look_at_canceled_run(struct asking *a, const struct service *s)
{
    const struct job_run *run = diagnose_job_last_run(&a->view, s);
    if (!run || run->state != JOB_CANCELED || *str_or_empty(s->spec.job.schedule))
        return;
    cleanup_free char *advice = str_printf("run 'wherry job run %s.%s'", s->stack, s->name);
    add(a, title_of(s, 0), "", "canceled", REASON_CANCELED, str_copy("its last run was canceled"),
        advice);
}

static void look_at_service(struct asking *a, const struct service *s)
{
    cleanup_free char *start = str_printf("run 'wherry start %s.%s'", s->stack, s->name);
    cleanup_of(health_reply) struct health_reply findings = {0};
    if (s->removed)
        add(a, title_of(s, 0), "", "removing", REASON_REMOVING,
            str_copy("its tasks are being stopped"), "");
    else if (s->stopped && s->stop_cause == STOP_MANUAL)
        add(a, title_of(s, 0), "", "stopped", REASON_STOPPED, str_copy("by hand"), start);
    else if (!s->stopped)
        look_at_canceled_run(a, s);
    diagnose_service(&a->view, &a->plan, s, &findings);
    /* The advice for that is to run `wherry why`. */
    for (size_t i = 0; i < findings.findings_n; i++)
        if (reason_parse(findings.findings[i].reason) == REASON_UNSCHEDULABLE)
            findings.findings[i].advice[0] = '\0';
    diagnose_lost(a->store, a->view.now_ms, &findings);
    add_findings(a, s, &findings);
    add_findings(a, s, &a->sites);
    if (s->spec.autoscale.max > 0 && !s->removed && !s->stopped &&
        (a->name.stack || s->autoscale.scaled_ms > 0))
        add(a, title_of(s, 0), "", "autoscaled", REASON_AUTOSCALED,
            api_autoscale_last_decision(s, a->view.now_ms), "");
}

/* 'wherry deploy' finds this item by its state, and shows it when it fails or times out. */
static void look_at_rollout(struct asking *a, const struct service *s)
{
    struct rollout_progress progress;
    if (a->name.slot || !diagnose_rollout(&a->view, &a->plan, s, &progress))
        return;
    const bool is_update = s->rollout == ROLLOUT_UPDATING || s->rollout == ROLLOUT_PAUSED;
    const bool is_paused = s->rollout == ROLLOUT_PAUSED || s->rollout == ROLLOUT_ROLLBACK_PAUSED;
    cleanup_free char *undo = diagnose_rollout_undo(&a->view, s);
    cleanup_free char *advice =
        str_printf("run 'wherry rollback %s' to return to the previous revision", undo);
    add(a, title_of(s, 0), "", "rollout", is_paused ? REASON_ROLLOUT_PAUSED : REASON_STARTING,
        str_printf("%" PRId64 " of %" PRId64 " task%s %s; %s", progress.updated, progress.wanted,
                   plural(progress.wanted), is_update ? "updated" : "rolled back",
                   progress.waits_for),
        is_update ? advice : "");
}

/* Node by node. */
static void look_at_nodes(struct asking *a, const struct service *s, int64_t slot)
{
    for (size_t i = 0; i < a->view.nodes_n && i < NODES_MAX; i++) {
        struct buf text = BUF_INIT;
        const struct node *node = &a->view.nodes[i];
        scheduler_why(&a->view, s, node, &text);
        add(a, title_of(s, slot), node->name, "no", REASON_NODE_UNSUITABLE, buf_take(&text), "");
    }
}

static void look_at_unplaced(struct asking *a, const struct service *s)
{
    bool told = false; /* all slots of a service are refused alike */
    for (size_t i = 0; i < a->plan.unplaced_n; i++) {
        const struct unplaced *u = &a->plan.unplaced[i];
        if (u->service_id != s->id || (a->name.slot && u->slot && u->slot != a->name.slot))
            continue;
        struct buf text = BUF_INIT;
        unplaced_explain(u, &text);
        add(a, title_of(s, u->slot), "", "waits", unplaced_reason(u), buf_take(&text), "");
        if (!u->waits_for[0] && !told)
            look_at_nodes(a, s, u->slot);
        told |= !u->waits_for[0];
    }
}

/* --- tasks ------------------------------------------------------------------------------------ */

/* The result of a task that has completed or failed stands, whatever its node does. */
static bool needs_lost_node(const struct task *t, const struct node *node)
{
    const bool is_final = task_is_terminal(t->state) && t->desired == DESIRED_RUN;
    return !is_final && (!node || node->status == NODE_DOWN);
}

static char *cause_of(const struct task *t, const struct node *node)
{
    const char *message = str_or_empty(t->message);
    if (needs_lost_node(t, node))
        return str_copy("its node is down");
    if (t->desired == DESIRED_END)
        return str_printf("it is being stopped%s%s", *message ? ": " : "", message);
    if (!*message && t->run <= 1)
        message = t->state == TASK_FETCHING ? "pulling its image" : task_state_names[t->state];
    cleanup_free char *summary = task_summary(t, message);
    if (t->run <= 1)
        return steal(&summary);
    /* Below feature level 11 a task has no last failure. */
    if (!*summary && t->exit_code != 0)
        return str_printf("its last run exited with code %" PRId64 "; restarted %" PRId64 " time%s",
                          t->exit_code, t->run - 1, plural(t->run - 1));
    return str_printf("%s%srestarted %" PRId64 " time%s", summary, *summary ? "; " : "", t->run - 1,
                      plural(t->run - 1));
}

/* The reason that goes with cause_of(). */
static int reason_of(const struct task *t, const struct node *node)
{
    if (needs_lost_node(t, node))
        return REASON_NODE_DOWN;
    if (t->desired == DESIRED_END)
        return REASON_STOPPING;
    int reason = legacy_reason_of_task(t->reason, t->message);
    if (reason != REASON_NONE)
        return reason;
    if (t->health == HEALTH_UNHEALTHY)
        return REASON_UNHEALTHY;
    return t->state == TASK_FAILED || t->attempts > 0 ? REASON_FAILED : REASON_STARTING;
}

static void add_failing_task(struct asking *a, const struct service *s, const struct task *t,
                             const struct node *node, enum task_condition condition)
{
    struct buf cause = BUF_INIT;
    int reason = task_condition_cause(&a->view, t, &cause);
    cleanup_free char *advice = task_condition_advice(&a->view, t, reason);
    add(a, title_of(s, t->slot), node->name, task_condition_word(condition), reason,
        buf_take(&cause), advice);
}

/* A healthy task is of no use to clients that this node cannot connect to it. */
static void look_at_path(struct asking *a, const struct service *s, const struct task *t,
                         const struct node *node)
{
    const struct netpath *path = a->network ? netsync_path(a->network, node->id) : NULL;
    if (t->state == TASK_RUNNING && path && path->silent)
        add(a, title_of(s, t->slot), node->name, "unreachable", REASON_CONTAINERS_UNREACHABLE,
            str_copy("it is running, but container traffic does not reach its node"),
            "run 'wherry status' to see which port to open");
}

/* Sleep is no problem, so it is only explained to those who ask for the stack. */
static void look_at_sleep(struct asking *a, const struct service *s, const struct task *t,
                          const struct node *node)
{
    if (!s->spec.sleep.after_ms || !a->name.stack || t->state != TASK_RUNNING)
        return;
    /* To its node, the frozen processes of a paused task can look as if they wait for the disk. */
    static const struct sleep_entry paused = {.state = SHOWN_AWAKE, .cause = AWAKE_IN_USE};
    const bool is_paused = reason_parse(t->reason) == REASON_STOPPED;
    const struct sleep_text text =
        sleep_text_of(&s->spec.sleep, is_paused ? &paused : sleep_status_find(a->daemon, t));
    add(a, title_of(s, t->slot), node->name, text.state, text.reason, text.cause, text.advice);
}

static void look_at_tasks(struct asking *a, const struct service *s)
{
    const struct job_run *last_run = diagnose_job_last_run(&a->view, s);
    for (size_t i = 0; i < a->view.tasks_n; i++) {
        const struct task *t = &a->view.tasks[i];
        const struct node *node = node_of(a, t->node_id);
        bool down = needs_lost_node(t, node);
        bool well = task_is_healthy(t) || t->state == TASK_COMPLETE || t->state == TASK_ENDED;
        if (t->service_id != s->id || (a->name.slot && t->slot != a->name.slot) ||
            t->state == TASK_ENDED || task_standing(s, last_run, t) == STANDING_HISTORY)
            continue;
        enum task_condition condition = task_condition(&a->view, t);
        /* Between two runs, and when it is unhealthy, its state says that it is not well. */
        bool hidden = t->state != TASK_WAITING && t->health != HEALTH_UNHEALTHY &&
                      (condition == CONDITION_FAILING || condition == CONDITION_DEGRADED);
        if (hidden && node && t->desired == DESIRED_RUN) {
            add_failing_task(a, s, t, node, condition);
            continue;
        }
        if (well && !down && t->desired == DESIRED_RUN) {
            if (node) { /* a completed task outlives its node */
                look_at_path(a, s, t, node);
                look_at_sleep(a, s, t, node);
            }
            continue;
        }
        bool ran = t->run > 0 && t->desired == DESIRED_RUN && !down;
        cleanup_free char *advice =
            str_printf("see 'wherry logs %s.%s.%" PRId64 "'", t->stack, t->service, t->slot);
        const char *state = t->desired == DESIRED_READY         ? "successor"
                            : t->desired == DESIRED_END         ? "stopping"
                            : t->state == TASK_RUNNING && !well ? task_health_names[t->health]
                                                                : task_state_names[t->state];
        add(a, title_of(s, t->slot), node ? node->name : "", state, reason_of(t, node),
            cause_of(t, node), ran && t->state != TASK_STARTING ? advice : "");
    }
}

static bool matches(const struct asking *a, const struct service *s)
{
    return caller_sees(a->caller, s->stack) &&
           (!a->name.stack || str_equal(s->stack, a->name.stack)) &&
           (!a->name.service || str_equal(s->name, a->name.service));
}

static bool wants_volumes(const void *arg, const struct service *s)
{
    return matches(arg, s);
}

/* The replicated volumes that the services mount, as `wherry status` reports them. */
static void look_at_volumes(struct asking *a)
{
    cleanup_of(health_reply) struct health_reply findings = {0};
    diagnose_copies(&a->view, wants_volumes, a, &findings);
    for (size_t i = 0; i < findings.findings_n; i++) {
        const struct health_finding *f = &findings.findings[i];
        if (!str_equal(f->level, FINDING_NOTE))
            add_finding(a, str_copy(f->about), f->level, f);
    }
}

static void look_at_quotas(struct asking *a)
{
    cleanup_of(health_reply) struct health_reply findings = {0};
    diagnose_quotas(a->store, a->caller, a->name.stack, &findings);
    for (size_t i = 0; i < findings.findings_n; i++) {
        const struct health_finding *f = &findings.findings[i];
        add_finding(a, str_printf("quota of %s", f->about), f->level, f);
    }
}

static bool wants_stack(const void *arg, const char *stack)
{
    const struct asking *a = arg;
    return caller_sees(a->caller, stack) && (!a->name.stack || str_equal(stack, a->name.stack));
}

static void look_at_disk_quotas(struct asking *a)
{
    cleanup_of(health_reply) struct health_reply findings = {0};
    diagnose_disk_quotas(a->store, wants_stack, a, &findings);
    for (size_t i = 0; i < findings.findings_n; i++) {
        const struct health_finding *f = &findings.findings[i];
        if (!str_equal(f->level, FINDING_NOTE))
            add(a, str_copy(f->about), "", "disk full", REASON_DISK_QUOTA, str_copy(f->text),
                f->advice);
    }
}

/* A slot exists if @s should fill it, even while it has no task. */
static bool has_slot(const struct asking *a, const struct service *s, int64_t slot)
{
    for (size_t i = 0; i < a->view.tasks_n; i++)
        if (a->view.tasks[i].service_id == s->id && a->view.tasks[i].slot == slot)
            return true;
    for (size_t i = 0; i < a->plan.unplaced_n; i++)
        if (a->plan.unplaced[i].service_id == s->id && a->plan.unplaced[i].slot == slot)
            return true;
    return slot <= s->spec.replicas;
}

void api_service_why(struct api_call *c, const void *request)
{
    const struct filter_request *r = request;
    struct asking a = {.daemon = c->daemon,
                       .store = c->daemon->store,
                       .network = c->daemon->task->netsync,
                       .caller = &c->caller};
    struct err err = {0};
    cleanup_of(egress_blocked_request) struct egress_blocked_request restricted = {0};
    bool found = false, slot_missing = false;
    if (*str_or_empty(r->name) && object_name_parse(r->name, &a.name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    view_read(c->daemon->store, daemon_now_ms(c->daemon), &a.view);
    scheduler_plan(&a.view, &a.plan);
    route_report_health(c->daemon, &c->caller, &a.sites);
    for (size_t i = 0; i < a.view.services_n; i++) {
        const struct service *s = &a.view.services[i];
        if (!matches(&a, s))
            continue;
        found = true;
        slot_missing = a.name.slot && !has_slot(&a, s, a.name.slot);
        look_at_service(&a, s);
        look_at_unplaced(&a, s);
        look_at_tasks(&a, s);
        look_at_rollout(&a, s);
        egress_why_want(a.store, s, &restricted);
    }
    look_at_volumes(&a);
    look_at_quotas(&a);
    look_at_disk_quotas(&a);
    if (slot_missing)
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_TASK, r->name,
                        "no such task: %.130s (see 'wherry ps')", r->name);
    else if (found || !*str_or_empty(r->name))
        egress_why_reply(c, &restricted, &a.reply);
    else
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_STACK_OR_SERVICE, r->name,
                        "no such stack or service: %.130s (see 'wherry ls')", r->name);
    record_release(&why_reply_type, &a.reply);
    record_release(&health_reply_type, &a.sites);
    plan_release(&a.plan);
    view_release(&a.view);
    object_name_release(&a.name);
}
