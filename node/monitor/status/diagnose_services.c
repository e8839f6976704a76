/* SPDX-License-Identifier: Apache-2.0 */
/* How services are: what waits, fails or is stopped, a line each. */
#include "node/monitor/status/diagnose.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/monitor/status/diagnose_autoscale.h"
#include "node/monitor/status/diagnose_copies.h"
#include "node/monitor/status/diagnose_depends.h"
#include "node/monitor/status/diagnose_files.h"
#include "node/monitor/status/diagnose_job.h"
#include "node/monitor/status/diagnose_os_image.h"
#include "node/monitor/status/diagnose_rollout.h"
#include "node/monitor/status/diagnose_slots.h"
#include "node/monitor/status/task_condition.h"
#include "runtime/image/format/image_name.h"
#include "runtime/image/format/image_tag.h"
#include "scheduler/storage/writers.h"
#include "store/replication/replication.h"
#include "store/storage/datasets.h"
#include "store/task/run_once.h"
#include "store/task/task_hold.h"
#include "store/task/task_standing.h"
#include "store/task/task_summary.h"

/* One service, looked at. */
struct looked {
    const struct view *view;
    const struct data_index *index;
    const struct service *service;
    const char *name; /* "shop.web" */
    int64_t wanted;   /* tasks that are to run */
    int64_t running;  /* … and do, or are done */
    int64_t well;     /* … and are not failing either */
    int64_t away;     /* … or are on nodes that are down */
    int64_t stopped;  /* … or were stopped one by one */
    int64_t paused;
    const struct node *down;    /* a node that is down and has one of its tasks */
    const struct task *failing; /* the one in the worst condition, if that is degraded or worse */
    enum task_condition worst;
    const struct task *held;      /* one that waits for a backup or restore */
    const struct task *moving;    /* a successor that copies the volumes of a running task */
    const struct task *restarted; /* one that is starting again after a failure */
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

/* Returns true if @t is one of the tasks that are to run. */
static bool count_task(struct looked *l, const struct task *t)
{
    /* A crash loop goes on while its slot moves to another node, and a successor can fail before
     * its turn. */
    bool heir =
        t->desired == DESIRED_READY && (t->problem.crashes > 0 || (t->attempts > 0 && !t->ready));
    if (t->desired == DESIRED_READY && t->state == TASK_WAITING &&
        reason_parse(t->reason) == REASON_VOLUME_MOVING && !l->moving)
        l->moving = t;
    if (t->desired != DESIRED_RUN && !heir)
        return false;
    l->paused += t->state == TASK_RUNNING && reason_parse(t->reason) == REASON_STOPPED;
    if (t->stopped) {
        l->stopped += !heir;
        return !heir;
    }
    enum task_condition condition = task_condition(l->view, t);
    if (condition >= CONDITION_DEGRADED && condition > l->worst) {
        l->failing = t;
        l->worst = condition;
    }
    if (heir || (condition == CONDITION_AWAY && l->service->spec.mode == MODE_GLOBAL))
        return false;
    if (task_hold_applies(t))
        l->held = t;
    if (condition == CONDITION_STARTING && *str_or_empty(t->last_failure))
        l->restarted = t;
    l->away += condition == CONDITION_AWAY;
    if (condition == CONDITION_AWAY)
        l->down = node_of(l->view, t->node_id);
    l->well += condition == CONDITION_WELL || condition == CONDITION_DEGRADED;
    l->running +=
        condition == CONDITION_WELL || (condition != CONDITION_AWAY && t->state == TASK_RUNNING);
    return true;
}

static void look(const struct plan *plan, struct looked *l)
{
    const struct view *view = l->view;
    const struct service *s = l->service;
    int64_t tasks = 0;
    const struct job_run *last_run = diagnose_job_last_run(view, s);
    for (size_t i = 0; i < view->tasks_n; i++) {
        const struct task *t = &view->tasks[i];
        if (t->service_id == s->id && task_standing(s, last_run, t) != STANDING_HISTORY)
            tasks += count_task(l, t);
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

/* Give the finding that was added last the word that `wherry ls` and the web UI show. */
static void set_condition(const struct looked *l, const char *word, struct health_reply *to)
{
    struct health_finding *f = to->findings_n > 0 ? &to->findings[to->findings_n - 1] : NULL;
    if (f && !f->condition && str_equal(f->about, l->name))
        f->condition = str_copy(word);
}

static const char *level_of_outage(const struct looked *l)
{
    return l->well == 0 ? FINDING_BROKEN : FINDING_WARNING;
}

/* "1 of 3 tasks running: ", "no tasks running: "; nothing if all are. */
static void put_count(const struct looked *l, struct buf *out)
{
    if (l->running == 0)
        buf_puts(out, "no tasks running: ");
    else if (l->running < l->wanted)
        buf_printf(out, "%" PRId64 " of %" PRId64 " tasks running: ", l->running, l->wanted);
}

static struct datasets data_of(const struct looked *l, int64_t slot)
{
    return datasets_of(l->index, l->service, &l->service->spec, slot);
}

/* Extend the last finding if the task of @slot waits for data that a namesake lacks. The task is on
 * node @node_id, or with 0, not placed. */
static void blame_namesake(const struct looked *l, int64_t slot, int64_t node_id,
                           struct health_reply *to)
{
    cleanup_datasets struct datasets all = data_of(l, slot);
    struct health_finding *f = &to->findings[to->findings_n - 1];
    if (!str_equal(f->about, l->name)) /* there were too many */
        return;
    for (const struct dataset *data = all.list; data && data < all.list + all.list_n; data++)
        for (size_t i = 0; i < data->copies_n; i++) {
            const struct dataset_copy *copy = &data->copies[i];
            if (!copy->is_current || !copy->namesake || copy->is_unwritten)
                continue;
            /* A task fetches its slot volumes from wherever they are. */
            const int64_t id = copy->namesake->id;
            if (node_id != 0 ? node_id != id && !data->slot
                             : host_path_status(data->path, id).state != PATH_MISSING)
                continue;
            cleanup_free char *advice = steal(&f->advice);
            f->advice = str_printf(
                "if its data is on an earlier machine named %s, put it on the new one; %s",
                copy->node_name, advice);
            return;
        }
}

static const struct node *volume_home_of(const struct dataset *data)
{
    return data->volume ? dataset_home(data) : NULL;
}

/* The volume that keeps the service on a node that is down, or NULL. */
static const struct dataset *find_lost_volume(const struct datasets *all)
{
    for (size_t i = 0; i < all->list_n; i++) {
        const struct node *home = volume_home_of(&all->list[i]);
        if (home && home->status != NODE_UP)
            return &all->list[i];
    }
    return NULL;
}

static char *advise_on_lost(const struct view *view, const struct volume *volume, const char *home,
                            bool *ret_removes_home)
{
    const struct replication *r = &volume->replication;
    const struct node *second = node_of(view, r->second_node_id);
    cleanup_free char *way_out = diagnose_copies_way_out(volume, second);
    if (way_out)
        return str_printf("it resumes when %s is back%s", home, way_out);
    if (second && r->second_state == COPY_CURRENT)
        return str_printf("it resumes when %s or %s is back", home, second->name);
    *ret_removes_home = true;
    return str_printf("it resumes when %s is back; if it is permanently lost, run 'wherry node rm "
                      "%s' and restore the volume from a backup",
                      home, home);
}

/* Returns true if two volumes of the service have one copy each, on different nodes. */
static bool say_separated(const struct looked *l, const struct datasets *all,
                          struct health_reply *to)
{
    cleanup_buf struct buf count = BUF_INIT;
    const struct dataset *first = NULL;
    for (size_t i = 0; i < all->list_n; i++) {
        const struct dataset *data = &all->list[i];
        if (!volume_home_of(data) || volume_is_replicated(data->volume))
            continue;
        first = first ?: data;
        if (dataset_home(first) == dataset_home(data))
            continue;
        put_count(l, &count);
        struct health_finding *f =
            diagnose_add(to, REASON_UNSCHEDULABLE, level_of_outage(l), "service", l->name,
                         "put them on one node with 'wherry volume move VOLUME NODE'",
                         "%sits volumes are on different nodes: %s on %s, and %s on %s",
                         str_or_empty(count.data), first->name, first->copies->node_name,
                         data->name, data->copies->node_name);
        diagnose_offer(
            f, ACTION_MOVE_VOLUME,
            (struct action_names){.volume = data->name, .node = first->copies->node_name});
        set_condition(l, "waiting", to);
        return true;
    }
    return false;
}

static void say_waits(const struct looked *l, struct health_reply *to)
{
    cleanup_datasets struct datasets all = data_of(l, l->waits->slot);
    const struct dataset *lost = find_lost_volume(&all);
    if (!lost && say_separated(l, &all, to))
        return;
    const char *home = lost ? lost->copies->node_name : NULL;
    cleanup_buf struct buf text = BUF_INIT;
    bool removes_home = false;
    cleanup_free char *advice =
        lost ? advise_on_lost(l->view, lost->volume, home, &removes_home)
             : str_printf("run 'wherry why %s' to see the reason for each node", l->name);
    put_count(l, &text);
    if (lost) {
        buf_printf(&text, "its volume %s is on %s, which is down", lost->name, home);
    } else {
        buf_puts(&text, "waiting for a node: ");
        unplaced_explain(l->waits, &text);
    }
    struct health_finding *f =
        diagnose_add(to, lost ? REASON_VOLUME_UNAVAILABLE : REASON_UNSCHEDULABLE,
                     level_of_outage(l), "service", l->name, advice, "%s", text.data);
    if (removes_home)
        diagnose_offer(f, ACTION_REMOVE_NODE, (struct action_names){.node = home});
    set_condition(l, "waiting", to);
    blame_namesake(l, l->waits->slot, 0, to);
}

/* Returns true if the service waits for a replicated volume that has failed. */
static bool say_volume_failed(const struct looked *l, struct health_reply *to)
{
    cleanup_datasets struct datasets all = data_of(l, 0);
    const struct volume *volume = NULL;
    for (size_t i = 0; i < all.list_n && !volume; i++) {
        const struct volume *v = all.list[i].volume;
        volume = v && v->replication.primary.failed && !replication_uses_directory(v) ? v : NULL;
    }
    if (!volume)
        return false;
    diagnose_add(to, REASON_VOLUME_UNAVAILABLE, level_of_outage(l), "service", l->name,
                 "it starts once the volume is mounted", "its volume %s cannot be used: %s",
                 volume->name, str_or_empty(volume->replication.primary.error));
    set_condition(l, "waiting", to);
    return true;
}

static bool is_paused(const struct service *s)
{
    return s->rollout == ROLLOUT_PAUSED || s->rollout == ROLLOUT_ROLLBACK_PAUSED;
}

/* Failing tasks and the rollout that they have paused are one problem. */
static bool has_paused_rollout(const struct looked *l)
{
    const struct service *s = l->service;
    return l->failing && !l->waits && !task_standing_is_outdated(s, l->failing) &&
           s->rollout == ROLLOUT_PAUSED && !str_equal(s->rollout_message, CAUSE_MANUAL);
}

/* Causes that have a remedy of their own keep their reason. */
static int finding_reason(int cause)
{
    return cause == REASON_PORT_NOT_LISTENING || cause == REASON_NETWORK_DISABLED ||
                   cause == REASON_STORAGE_MISSING || cause == REASON_VOLUME_UNAVAILABLE ||
                   cause == REASON_STORAGE_REPLACED
               ? cause
               : REASON_TASKS_FAILING;
}

static void say_fails(const struct looked *l, struct health_reply *to)
{
    const struct task *t = l->failing;
    const struct node *node = node_of(l->view, t->node_id);
    const char *word = task_condition_word(l->worst);
    bool paused = has_paused_rollout(l);
    cleanup_buf struct buf text = BUF_INIT;
    put_count(l, &text);
    buf_printf(&text, "%s.%" PRId64 " on %s ", l->name, t->slot, node ? node->name : "?");
    if (l->worst == CONDITION_FAILED)
        buf_puts(&text, "failed and will not be restarted: ");
    else
        buf_printf(&text, "is %s: ", word);
    int cause = task_condition_cause(l->view, t, &text);
    cleanup_free char *remedy = task_condition_advice(l->view, t, cause);
    cleanup_free char *undo = paused ? diagnose_rollout_undo(l->view, l->service) : NULL;
    cleanup_free char *advice =
        paused ? str_printf("%s; deploy a fix, or run 'wherry rollback %s'", remedy, undo)
               : str_copy(remedy);
    struct health_finding *f = diagnose_add(
        to, paused ? REASON_ROLLOUT_PAUSED : finding_reason(cause), level_of_outage(l), "service",
        l->name, advice, "%s%s", text.data, paused ? "; its rollout is paused" : "");
    if (paused)
        diagnose_offer(f, ACTION_ROLLBACK, (struct action_names){.name = undo});
    set_condition(l, paused ? "paused" : word, to);
    if (cause == REASON_STORAGE_MISSING)
        blame_namesake(l, t->slot, t->node_id, to);
}

/* Returns true if a volume of the service waits for a node that is not in the cluster. */
static bool say_home_removed(const struct looked *l, struct buf *text, struct health_reply *to)
{
    cleanup_datasets struct datasets all = data_of(l, l->after->slot);
    for (const struct dataset *data = all.list; data && data < all.list + all.list_n; data++) {
        if (!data->volume || volume_is_replicated(data->volume) || data->copies_n == 0 ||
            dataset_copy_node(data->copies))
            continue;
        cleanup_free char *advice = str_printf(
            "join %s again; if its data is lost, run 'wherry volume restore %s --at latest "
            "--node NODE', or without a backup 'wherry volume abandon %s'",
            data->copies->node_name, data->name, data->name);
        unplaced_explain(l->after, text);
        struct health_finding *f =
            diagnose_add(to, REASON_WAITING_FOR_DEPENDENCY, level_of_outage(l), "service", l->name,
                         advice, "%s", text->data);
        diagnose_offer(
            f, ACTION_RESTORE,
            (struct action_names){.volume = data->name, .node = data->copies->node_name});
        set_condition(l, "waiting", to);
        return true;
    }
    return false;
}

/* Waiting is a note only while its end is on the way. Returns true if it is more than that. */
static bool say_blocked(const struct looked *l, struct health_reply *to)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (!l->after)
        return false;
    put_count(l, &text);
    if (l->after->waits_for_quota) {
        unplaced_explain(l->after, &text);
        diagnose_add(to, REASON_WAITING_FOR_QUOTA, level_of_outage(l), "service", l->name,
                     "see 'wherry cluster quota ls'", "%s", text.data);
        set_condition(l, "waiting", to);
        return true;
    }
    if (say_home_removed(l, &text, to))
        return true;
    cleanup_free char *advice =
        l->running == 0 ? diagnose_depends(l->view, l->service, &text) : NULL;
    const bool is_node_missed = !advice;
    if (is_node_missed) {
        if (l->away == 0 || l->after->waits_for_successor)
            return false;
        unplaced_explain(l->after, &text);
        advice = str_copy("bring its node back, or remove that with 'wherry node rm'");
    }
    struct health_finding *f = diagnose_add(to, REASON_WAITING_FOR_DEPENDENCY, level_of_outage(l),
                                            "service", l->name, advice, "%s", text.data);
    if (is_node_missed && l->down)
        diagnose_offer(f, ACTION_REMOVE_NODE, (struct action_names){.node = l->down->name});
    set_condition(l, "waiting", to);
    return true;
}

/* A container of `docker run` has no failover, so nothing is starting in its place. */
static void say_node_down(const struct looked *l, struct health_reply *to)
{
    cleanup_free char *advice =
        str_printf("bring %s back; containers of Docker's API stay on their node", l->down->name);
    diagnose_add(to, REASON_NODE_DOWN, FINDING_BROKEN, "service", l->name, advice,
                 "its node %s is down", l->down->name);
    set_condition(l, "waiting", to);
}

static void say_starts(const struct looked *l, struct health_reply *to)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (l->well > 0)
        buf_printf(&text, "%" PRId64 " of %" PRId64 " tasks running, ", l->well, l->wanted);
    const struct node *target = l->moving ? node_of(l->view, l->moving->node_id) : NULL;
    if (target) {
        diagnose_add(to, REASON_VOLUME_MOVING, FINDING_NOTE, "service", l->name, "",
                     "%s%s.%" PRId64 " is moving to %s: %s", str_or_empty(text.data), l->name,
                     l->moving->slot, target->name, str_or_empty(l->moving->message));
        return;
    }
    if (l->after)
        unplaced_explain(l->after, &text);
    else if (l->held)
        buf_puts(&text, str_or_empty(l->held->message));
    else
        buf_puts(&text, l->well > 0 ? "the others are starting" : "starting");
    int reason = l->held ? reason_parse(l->held->reason) : REASON_STARTING;
    cleanup_free char *summary = l->restarted ? task_summary(l->restarted, text.data) : NULL;
    diagnose_add(to, l->after ? unplaced_reason(l->after) : reason, FINDING_NOTE, "service",
                 l->name, "", "%s", summary ? summary : text.data);
}

/* What became of the newest revision, beside how its tasks are. */
static void say_rollout(const struct looked *l, struct health_reply *to)
{
    const struct service *s = l->service;
    const char *name = l->name;
    const char *message = str_or_empty(s->rollout_message);
    bool by_hand = strcmp(message, CAUSE_MANUAL) == 0;
    if (is_paused(s)) {
        cleanup_free char *undo = diagnose_rollout_undo(l->view, s);
        cleanup_free char *advice = str_printf("run 'wherry service rollout resume %s' to "
                                               "continue, or 'wherry rollback %s' to roll back",
                                               name, undo);
        struct health_finding *f =
            diagnose_add(to, REASON_ROLLOUT_PAUSED, by_hand ? FINDING_NOTE : FINDING_WARNING,
                         "service", name, advice, "its rollout is paused: %s", message);
        diagnose_offer(f, ACTION_RESUME_ROLLOUT, (struct action_names){.name = name});
        diagnose_offer(f, ACTION_ROLLBACK, (struct action_names){.name = undo});
        set_condition(l, "paused", to);
    } else if (s->rollout == ROLLOUT_ROLLED_BACK && *message && !by_hand) {
        diagnose_add(to, REASON_ROLLED_BACK, FINDING_WARNING, "service", name,
                     "fix the problem and deploy again", "its last rollout was rolled back: %s",
                     message);
        set_condition(l, "rolled back", to);
    }
}

/* A one-off command whose exit status went to the user who ran it. */
static bool was_watched(const struct view *view, const struct service *s)
{
    const struct job_run *last = NULL;
    for (size_t i = 0; i < view->runs_n; i++)
        if (view->runs[i].service_id == s->id)
            last = &view->runs[i];
    return last && last->seen;
}

static void say_left_stopped(const struct looked *l, const char *why, const char *before_start,
                             struct health_reply *to)
{
    cleanup_free char *advice = str_printf("%s, run 'wherry start %s'", before_start, l->name);
    to->services_wanted++;
    diagnose_add(to, REASON_LEFT_STOPPED, FINDING_BROKEN, "service", l->name, advice,
                 "Wherry stopped it %s", why);
    set_condition(l, "stopped", to);
}

static void say_stopped(const struct looked *l, struct health_reply *to)
{
    cleanup_free char *start = str_printf("run 'wherry start %s'", l->name);
    switch (l->service->stop_cause) {
    case STOP_MANUAL:
        diagnose_offer(diagnose_add(to, REASON_STOPPED, FINDING_NOTE, "service", l->name, start,
                                    "stopped manually"),
                       ACTION_START, (struct action_names){.name = l->name});
        break;
    case STOP_YIELDED:
        diagnose_add(to, REASON_STOPPED, FINDING_NOTE, "service", l->name, "",
                     "stopped to make room for production");
        break;
    case STOP_NO_BACKUP:
        say_left_stopped(l, "in a cluster restore, because its anonymous volumes have no backup",
                         "to start it without that data", to);
        break;
    case STOP_NO_NODE_DATA:
        say_left_stopped(l, "in a cluster restore, because a node would start it without its data",
                         "once each node has its volumes (see 'wherry volume restore --help')", to);
        break;
    }
}

static void say_withdrawn(const struct looked *l, struct health_reply *to)
{
    cleanup_free char *advice = str_printf(
        "deploy again, or run 'wherry restart %s' to start that release of it anyway", l->name);
    diagnose_add(to, REASON_STOPPED, FINDING_NOTE, "service", l->name, advice,
                 "this migration does not run, because its release was rolled back");
}

static void say_stopped_tasks(const struct looked *l, struct health_reply *to)
{
    if (l->paused > 0)
        diagnose_add(to, REASON_STOPPED, FINDING_NOTE, "service", l->name,
                     "run 'wherry container resume', or 'docker unpause'",
                     "%" PRId64 " of %" PRId64 " tasks paused", l->paused, l->wanted);
    if (l->stopped == 0)
        return;
    cleanup_free char *advice = str_printf("run 'docker start', or 'wherry start %s'", l->name);
    diagnose_add(to, REASON_STOPPED, FINDING_NOTE, "service", l->name, advice,
                 "%" PRId64 " of %" PRId64 " tasks stopped through Docker's API", l->stopped,
                 l->wanted);
}

static void say_tag(const struct looked *l, struct health_reply *to)
{
    const struct spec *spec = &l->service->spec;
    struct image_ref ref;
    if (!*str_or_empty(spec->auto_update.schedule) || spec->auto_update.only == VERSION_DIGEST ||
        image_ref_parse(str_or_empty(spec->image), &ref, NULL) < 0 || image_tag_is_version(ref.tag))
        return;
    diagnose_add(to, REASON_TAG_NOT_COMPARABLE, FINDING_WARNING, "service", l->name,
                 "use a tag with a version, or 'only: digest' to follow this tag",
                 "cannot compare its image tag %s with others, so 'update' finds no newer versions",
                 ref.tag);
}

/* No node starts such a task, but one of an earlier release may have. */
static void say_wrong_writer(const struct looked *l, struct health_reply *to)
{
    const struct service *s = l->service;
    for (size_t i = 0; i < l->view->tasks_n; i++) {
        const struct task *t = &l->view->tasks[i];
        if (t->service_id != s->id || t->desired != DESIRED_RUN || t->run == 0 ||
            task_is_terminal(t->state))
            continue;
        const struct write_answer answer = writers_ask(l->view, l->index, s, t, TASK_RUNNING);
        if (answer.refusal == WRITE_NOT_HOME && !answer.is_replicated) {
            cleanup_free char *advice = str_printf(
                "run 'wherry restart %s' to go back to that data; what the task has written stays "
                "on its node, in 'wherry volume ls'",
                l->name);
            diagnose_add(to, REASON_STARTED_WITHOUT_DATA, FINDING_BROKEN, "service", l->name,
                         advice, "%s.%" PRId64 " has started without its data: %s", l->name,
                         t->slot, answer.cause);
            return;
        }
        if (answer.refusal == WRITE_OTHER_SERVICE && t->state == TASK_RUNNING) {
            diagnose_add(to, REASON_SECOND_WRITER, FINDING_BROKEN, "service", l->name,
                         "stop one of the two services", "%s.%" PRId64 " is a second writer: %s",
                         l->name, t->slot, answer.cause);
            return;
        }
    }
}

void diagnose_service(const struct view *view, const struct plan *plan, const struct service *s,
                      struct health_reply *to)
{
    cleanup_free char *name = str_printf("%s.%s", s->stack, s->name);
    struct looked l = {.view = view, .index = plan->data, .service = s, .name = name};
    if (s->removed || (s->stopped && spec_is_standalone(&s->spec)) || was_watched(view, s))
        return;
    diagnose_slots(view, plan->data, s, to);
    diagnose_files(view, plan->data, s, to);
    diagnose_os_image_paths(view, s, to);
    say_wrong_writer(&l, to);
    if (s->stopped) {
        say_stopped(&l, to);
        return;
    }
    look(plan, &l);
    if (l.running == 0 && service_is_withdrawn(s, view->services, view->services_n)) {
        say_withdrawn(&l, to);
        return;
    }
    to->services_wanted++;
    if (!has_paused_rollout(&l))
        say_rollout(&l, to);
    if (*str_or_empty(s->spec.auto_update.schedule) && *str_or_empty(s->auto_update.problem))
        diagnose_add(to, REASON_UPDATE_CHECK_FAILED, FINDING_WARNING, "service", name,
                     "it will retry within 15 minutes; run 'wherry image outdated' to check now",
                     "cannot check for a newer image: %s", s->auto_update.problem);
    say_tag(&l, to);
    diagnose_autoscale(s, name, to);
    say_stopped_tasks(&l, to);
    bool job = mode_is_job(s->spec.mode);
    bool job_failed = job && diagnose_job_result(view, s, to);
    if (l.well < l.wanted && say_volume_failed(&l, to))
        return;
    if (l.waits)
        say_waits(&l, to);
    else if (l.down && spec_is_standalone(&s->spec))
        say_node_down(&l, to);
    else if (l.failing && !job_failed)
        say_fails(&l, to);
    else if (say_blocked(&l, to) || (job && !job_failed && diagnose_job_overrun(view, s, to)))
        return;
    else if (l.after || (l.well + l.stopped < l.wanted && !job_failed))
        say_starts(&l, to);
    else
        to->services_well += !job_failed && l.stopped + l.paused == 0;
}

void diagnose_services(const struct view *view, const struct plan *plan, diagnose_sees_cb sees,
                       const void *arg, struct health_reply *to)
{
    for (size_t i = 0; i < view->services_n; i++)
        if (sees(arg, view->services[i].stack))
            diagnose_service(view, plan, &view->services[i], to);
}

const struct health_finding *diagnose_worst(const struct health_reply *findings)
{
    const struct health_finding *worst = NULL;
    int worst_rank = 0;
    for (size_t i = 0; i < findings->findings_n; i++) {
        const struct health_finding *f = &findings->findings[i];
        int rank = str_equal(f->level, FINDING_NOTE)     ? 0
                   : str_equal(f->level, FINDING_BROKEN) ? 3
                   : f->condition                        ? 2
                                                         : 1;
        if (rank > worst_rank) {
            worst = f;
            worst_rank = rank;
        }
    }
    return worst;
}
