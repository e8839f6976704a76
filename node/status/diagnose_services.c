/* SPDX-License-Identifier: Apache-2.0 */
/* How services are: what waits, fails or is stopped, a line each. */
#include "node/status/diagnose.h"

#include "base/base.h"
#include "base/plural.h"
#include "base/reason.h"

/* One service, looked at. */
struct looked {
    const struct view *view;
    const struct service *service;
    const char *name;             /* "shop.web" */
    int64_t wanted;               /* tasks that are to run */
    int64_t well;                 /* … and do, or are done */
    int64_t starting;             /* … or are on their way */
    const struct task *failing;   /* one that fails, the first */
    const struct unplaced *waits; /* a slot that no member takes, the first */
    const struct unplaced *after; /* one that waits for another service */
};

static const struct node *node_of(const struct view *view, int64_t id)
{
    for (size_t i = 0; i < view->nodes_n; i++)
        if (view->nodes[i].id == id)
            return &view->nodes[i];
    return NULL;
}

static bool is_up(const struct view *view, int64_t node_id)
{
    const struct node *node = node_of(view, node_id);
    return node && node->status == NODE_UP;
}

/* Since it last ran for long enough it failed more than once, or it has given up. */
static bool fails(const struct task *t)
{
    return t->state == TASK_FAILED || t->health == HEALTH_UNHEALTHY || t->attempts > 1;
}

static void look(const struct plan *plan, struct looked *l)
{
    const struct view *view = l->view;
    const struct service *s = l->service;
    int64_t tasks = 0;
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *t = &view->tasks[i];
        if (t->service_id != s->id || t->desired != DESIRED_RUN)
            continue;
        tasks++;
        if (t->state == TASK_COMPLETE || (task_is_healthy(t) && is_up(view, t->node_id)))
            l->well++;
        else if (!is_up(view, t->node_id))
            ; /* another takes its place, or waits */
        else if (!fails(t))
            l->starting++;
        else if (!l->failing)
            l->failing = t;
    }
    for (size_t i = 0; i < plan->unplaced_n; i++) {
        const struct unplaced *u = &plan->unplaced[i];
        if (u->service_id != s->id)
            continue;
        const struct unplaced **first = u->waits_for[0] ? &l->after : &l->waits;
        *first = *first ? *first : u;
    }
    l->wanted =
        mode_is_global(s->spec.mode) || mode_is_job(s->spec.mode) ? tasks : s->spec.replicas;
}

/* --- saying ----------------------------------------------------------------------------------- */

/* "1 of 3 tasks runs: ", "no task runs: ". */
static void put_count(const struct looked *l, struct buf *out)
{
    if (l->well == 0)
        buf_puts(out, "no tasks running: ");
    else
        buf_printf(out, "%" PRId64 " of %" PRId64 " tasks running: ", l->well, l->wanted);
}

/* The volume that keeps the service on a member that is down, and that one's name; NULL: none. */
static const struct volume *find_lost_volume(const struct looked *l, const char **ret_home)
{
    const struct spec *spec = &l->service->spec;
    for (size_t i = 0; i < spec->mounts_n; i++)
        for (size_t k = 0; k < l->view->volumes_n; k++) {
            const struct volume *v = &l->view->volumes[k];
            if (spec->mounts[i].kind != MOUNT_VOLUME || v->home_node_id == 0 ||
                volume_is_anywhere(v) || !str_equal(spec->mounts[i].source, v->name) ||
                is_up(l->view, v->home_node_id))
                continue;
            const struct node *home = node_of(l->view, v->home_node_id);
            *ret_home = home ? home->name : "a removed node";
            return v;
        }
    return NULL;
}

static void say_waits(const struct looked *l, struct health_reply *to)
{
    const char *home = "";
    const struct volume *lost = find_lost_volume(l, &home);
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *advice =
        lost ? str_printf("it resumes when %s is back; if that node is permanently lost, restore "
                          "the volume from a backup",
                          home)
             : str_printf("run 'wherry why %s' to see the reason for each node", l->name);
    put_count(l, &text);
    if (lost)
        buf_printf(&text, "its volume %s is on %s, which is down", lost->name, home);
    else
        unplaced_explain(l->waits, &text);
    diagnose_add(to, lost ? REASON_VOLUME_UNAVAILABLE : REASON_UNSCHEDULABLE,
                 l->well == 0 ? FINDING_BROKEN : FINDING_WARNING, "service", l->name, advice, "%s",
                 text.data);
}

static void say_fails(const struct looked *l, struct health_reply *to)
{
    const struct task *t = l->failing;
    const struct node *node = node_of(l->view, t->node_id);
    const char *message = str_or_empty(t->message);
    cleanup_buf struct buf text = BUF_INIT;
    cleanup_free char *advice =
        t->run > 0 ? str_printf("see 'wherry logs %s.%" PRId64 "'", l->name, t->slot)
                   : str_printf("run 'wherry why %s' for details", l->name);
    put_count(l, &text);
    buf_printf(&text, "%s.%" PRId64 " on %s ", l->name, t->slot, node ? node->name : "?");
    if (t->health == HEALTH_UNHEALTHY)
        buf_puts(&text, "is unhealthy");
    else if (t->state == TASK_FAILED)
        buf_puts(&text, "failed and will not be restarted");
    else
        buf_printf(&text, "failed %" PRId64 " time%s", t->attempts, plural(t->attempts));
    if (*message)
        buf_printf(&text, ": %s", message);
    diagnose_add(to, REASON_TASKS_FAILING, l->well == 0 ? FINDING_BROKEN : FINDING_WARNING,
                 "service", l->name, advice, "%s", text.data);
}

static void say_starts(const struct looked *l, struct health_reply *to)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (l->well > 0)
        buf_printf(&text, "%" PRId64 " of %" PRId64 " tasks running, ", l->well, l->wanted);
    if (l->after)
        unplaced_explain(l->after, &text);
    else
        buf_puts(&text, l->well > 0 ? "the others are starting" : "starting");
    diagnose_add(to, l->after ? unplaced_reason(l->after) : REASON_STARTING, FINDING_NOTE,
                 "service", l->name, "", "%s", text.data);
}

/* What became of the newest revision, beside how its tasks are. */
static void say_rollout(const struct service *s, const char *name, struct health_reply *to)
{
    const char *message = str_or_empty(s->rollout_message);
    bool by_hand = strcmp(message, CAUSE_MANUAL) == 0;
    cleanup_free char *advice = str_printf(
        "run 'wherry rollout resume %s' to continue, or 'wherry rollback %s' to roll back", name,
        name);
    if (s->rollout == ROLLOUT_PAUSED || s->rollout == ROLLOUT_ROLLBACK_PAUSED)
        diagnose_add(to, REASON_ROLLOUT_PAUSED, by_hand ? FINDING_NOTE : FINDING_WARNING, "service",
                     name, advice, "its rollout is paused: %s", message);
    else if (s->rollout == ROLLOUT_ROLLED_BACK && *message && !by_hand)
        diagnose_add(to, REASON_ROLLED_BACK, FINDING_WARNING, "service", name,
                     "fix the problem and deploy again", "its last rollout was rolled back: %s",
                     message);
}

/* The run of a job that ended last. */
static bool say_job(const struct view *view, const struct service *s, const char *name,
                    struct health_reply *to)
{
    const struct job_run *last = NULL;
    for (size_t i = 0; i < view->runs_n; i++) {
        const struct job_run *run = &view->runs[i];
        bool over = run->state == JOB_SUCCEEDED || run->state == JOB_FAILED;
        if (run->service_id == s->id && over && (!last || run->number > last->number))
            last = run;
    }
    if (!last || last->state != JOB_FAILED)
        return false;
    cleanup_free char *advice = str_printf("see 'wherry logs %s'", name);
    diagnose_add(to, REASON_JOB_FAILED, FINDING_WARNING, "service", name, advice,
                 "its last run failed: %s", str_or_empty(last->message));
    return true;
}

static void judge(const struct view *view, const struct plan *plan, const struct service *s,
                  struct health_reply *to)
{
    cleanup_free char *name = str_printf("%s.%s", s->stack, s->name);
    cleanup_free char *start = str_printf("run 'wherry start %s'", name);
    struct looked l = {.view = view, .service = s, .name = name};
    if (s->removed || (s->stopped && spec_is_solo(&s->spec)))
        return;
    if (s->stopped) {
        diagnose_add(to, REASON_STOPPED, FINDING_NOTE, "service", name, start, "stopped manually");
        return;
    }
    to->services_wanted++;
    say_rollout(s, name, to);
    if (*str_or_empty(s->spec.auto_update.schedule) && *str_or_empty(s->auto_update.problem))
        diagnose_add(to, REASON_UPDATE_CHECK_FAILED, FINDING_WARNING, "service", name,
                     "it will retry within 15 minutes; run 'wherry image outdated' to check now",
                     "cannot check for a newer image: %s", s->auto_update.problem);
    look(plan, &l);
    bool job_failed = mode_is_job(s->spec.mode) && say_job(view, s, name, to);
    if (l.waits)
        say_waits(&l, to);
    else if (l.failing && !job_failed)
        say_fails(&l, to);
    else if (l.after || (l.well < l.wanted && !job_failed))
        say_starts(&l, to);
    else
        to->services_well += !job_failed;
}

void diagnose_services(const struct view *view, const struct plan *plan, diagnose_sees_cb sees,
                       const void *arg, struct health_reply *to)
{
    for (size_t i = 0; i < view->services_n; i++)
        if (sees(arg, view->services[i].stack))
            judge(view, plan, &view->services[i], to);
}
