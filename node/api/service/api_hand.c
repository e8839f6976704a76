/* SPDX-License-Identifier: Apache-2.0 */
/* Verbs by which people handle services that are there: what cluster/api/api_service.h says. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/common/daemon.h"
#include "node/plan/compose_settings.h"
#include "node/plan/stackplan.h"
#include "store/level.h"
#include "store/task/run_once.h"
#include "store/task/task_serving.h"

/* The service called @text, in *@ret. False: @c was answered. */
static bool find_service(struct api_call *c, const char *text, struct service *ret)
{
    struct object_name name;
    struct err err = {0};
    bool found = false;
    if (object_name_parse(text, &name, &err) < 0) {
        api_fail(c, &err);
        return false;
    }
    cleanup_free char *title = str_printf("%s.%s", name.stack, str_or_empty(name.service));
    if (!name.service || name.slot != 0)
        api_fail_with(c, ERR_INVALID, "invalid service name '%.60s': expected STACK.SERVICE", text);
    else if (store_find(c->daemon->store, TABLE_SERVICE, title, ret) < 0)
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_SERVICE, text,
                        "no such service: %.130s (see 'wherry ls')", text);
    else
        found = true;
    object_name_release(&name);
    return found;
}

/* --- acts ------------------------------------------------------------------------------------- */

static void set_rollout(struct api_call *c, const struct service *s, bool resume)
{
    bool back = s->rollout == ROLLOUT_ROLLING_BACK || s->rollout == ROLLOUT_ROLLBACK_PAUSED;
    bool paused = s->rollout == ROLLOUT_PAUSED || s->rollout == ROLLOUT_ROLLBACK_PAUSED;
    bool going = s->rollout == ROLLOUT_UPDATING || s->rollout == ROLLOUT_ROLLING_BACK;
    if (resume ? !paused : !going) {
        api_fail_with(c, ERR_CONFLICT, "service %s.%s has no %s", s->stack, s->name,
                      resume ? "paused rollout" : "rollout in progress");
        return;
    }
    enum rollout_state state = back     ? resume ? ROLLOUT_ROLLING_BACK : ROLLOUT_ROLLBACK_PAUSED
                               : resume ? ROLLOUT_UPDATING
                                        : ROLLOUT_PAUSED;
    struct change_rollout_set change = {.service_id = s->id,
                                        .revision = s->revision,
                                        .state = state,
                                        .message = (char *)(uintptr_t)CAUSE_MANUAL};
    api_propose(c, CHANGE_ROLLOUT_SET, &change);
}

static void cancel_run(struct api_call *c, const struct service *s, int64_t number)
{
    struct job_run *runs;
    size_t n;
    size_t found = 0;
    struct change_job_end change = {.state = JOB_CANCELED,
                                    .message = (char *)(uintptr_t)CAUSE_MANUAL};
    store_list(c->daemon->store, TABLE_JOB_RUN, BY_SERVICE_ID, s->id, &runs, &n);
    for (size_t i = 0; i < n; i++) {
        if (runs[i].state != JOB_RUNNING || (number && runs[i].number != number))
            continue;
        change.job_id = runs[i].id;
        found++;
    }
    record_free_list(&job_run_type, runs, n);
    if (found == 1)
        api_propose(c, CHANGE_JOB_END, &change);
    else if (found == 0)
        api_fail_with(c, ERR_NOTFOUND, "job %s.%s has no run in progress", s->stack, s->name);
    else
        api_fail_with(
            c, ERR_INVALID,
            "%zu runs of %s.%s are in progress: specify one (see 'wherry job runs %s.%s')", found,
            s->stack, s->name, s->stack, s->name);
}

static void mark_run_seen(struct api_call *c, const struct service *s)
{
    struct job_run *runs;
    size_t n;
    store_list(c->daemon->store, TABLE_JOB_RUN, BY_SERVICE_ID, s->id, &runs, &n);
    struct change_job_end change = {
        .job_id = n > 0 ? runs[n - 1].id : 0, .state = JOB_FAILED, .seen = true};
    record_free_list(&job_run_type, runs, n);
    if (n > 0)
        api_propose(c, CHANGE_JOB_END, &change);
    else
        api_fail_with(c, ERR_NOTFOUND, "job %s.%s has not run yet", s->stack, s->name);
}

static void act(struct api_call *c, const struct service_act_request *r, const struct service *s)
{
    const char *action = str_or_empty(r->action);
    struct change_service_stop stop = {.stack = s->stack, .service = s->name};
    struct change_service_restart restart = {.stack = s->stack, .service = s->name};
    struct change_service_retire retire = {.stack = s->stack, .service = s->name};
    struct change_service_rollback back = {.stack = s->stack,
                                           .service = s->name,
                                           .expected_revision = s->revision,
                                           .revision = r->revision};
    if (strcmp(action, "stop") == 0 || strcmp(action, "start") == 0) {
        stop.start = strcmp(action, "start") == 0;
        api_propose(c, CHANGE_SERVICE_STOP, &stop);
    } else if (strcmp(action, "restart") == 0) {
        api_propose(c, CHANGE_SERVICE_RESTART, &restart);
    } else if (strcmp(action, "remove") == 0) {
        api_propose(c, CHANGE_SERVICE_RETIRE, &retire);
    } else if (strcmp(action, "back") == 0 &&
               store_level(c->daemon->store) >= DEPLOY_RECORD_LEVEL) {
        api_rollback(c, &(struct rollback_request){.name = r->name, .to = r->revision});
    } else if (strcmp(action, "back") == 0) {
        api_propose(c, CHANGE_SERVICE_ROLLBACK, &back);
    } else if (strcmp(action, "run") == 0) {
        struct change_job_start start = {.service_id = s->id,
                                         .service_index = s->modified_index,
                                         .cause = (char *)(uintptr_t)CAUSE_MANUAL};
        api_propose(c, CHANGE_JOB_START, &start);
    } else if (strcmp(action, "cancel") == 0) {
        cancel_run(c, s, r->revision);
    } else if (strcmp(action, "seen") == 0) {
        mark_run_seen(c, s);
    } else if (strcmp(action, "pause") == 0 || strcmp(action, "resume") == 0) {
        set_rollout(c, s, strcmp(action, "resume") == 0);
    } else {
        api_fail_with(c, ERR_INVALID, "invalid service action '%.40s'", action);
    }
}

void api_service_act(struct api_call *c, const void *request)
{
    const struct service_act_request *r = request;
    struct service service;
    if (!find_service(c, str_or_empty(r->name), &service))
        return;
    act(c, r, &service);
    record_release(&service_type, &service);
}

/* --- history ---------------------------------------------------------------------------------- */

static void add_revision(struct history_reply *reply, int64_t number, int64_t made_ms,
                         const char *cause, const struct author *author, const struct spec *spec)
{
    struct revision_info *info = &reply->revisions[reply->revisions_n];
    *info = (struct revision_info){.revision = number,
                                   .made_ms = made_ms,
                                   .cause = str_copy(str_or_empty(cause)),
                                   .image = str_copy(str_or_empty(spec->image)),
                                   .state = str_copy(""),
                                   .by = str_copy(author->name),
                                   .commit = str_copy(author->commit)};
    record_copy(&spec_type, spec, &info->spec);
    if (reply->revisions_n++ > 0) {
        struct buf changes = BUF_INIT;
        spec_differences(&info[-1].spec, spec, &changes);
        info->changes = buf_take(&changes);
    }
}

/* A run begins at the deploy, even if its tasks have to wait for a dependency. */
static const char *state_of_last_run(struct store *store, const struct service *job, bool has_run)
{
    struct job_run *runs;
    size_t n;
    enum job_state last = JOB_SKIPPED;
    store_list(store, TABLE_JOB_RUN, BY_SERVICE_ID, job->id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        if (runs[i].revision == job->revision && runs[i].state != JOB_SKIPPED)
            last = runs[i].state;
    record_free_list(&job_run_type, runs, n);
    if (last == JOB_RUNNING || last == JOB_SKIPPED)
        return has_run ? "unfinished" : "not run";
    return last == JOB_SUCCEEDED ? "done" : job_state_names[last];
}

/* A rollout is also done if it had no task to replace, as that of a migration or of a stopped
 * service. The history says "done" only of a revision that has worked. */
static const char *state_of_revision(struct store *store, const struct service *service)
{
    struct service *others;
    struct task *tasks;
    size_t others_n, n;
    store_list(store, TABLE_SERVICE, BY_STACK_ID, service->stack_id, &others, &others_n);
    const bool is_migration = service_is_migration(service, others, others_n);
    record_free_list(&service_type, others, others_n);
    bool has_worked = service->proof == PROOF_GIVEN, has_failed = false, is_at_work = false;
    bool has_run = false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (const struct task *t = tasks; t && t < tasks + n; t++) {
        if (t->revision != service->revision || t->desired != DESIRED_RUN)
            continue;
        has_run |= t->run > 0;
        has_worked |= t->state == TASK_COMPLETE || task_works(t);
        has_failed |= is_migration && t->state == TASK_FAILED;
        is_at_work |= is_migration && !task_is_terminal(t->state);
    }
    record_free_list(&task_type, tasks, n);
    if (mode_is_job(service->spec.mode) && service->rollout == ROLLOUT_DONE)
        return state_of_last_run(store, service, has_run);
    if (has_failed && rollout_is_settled(service->rollout))
        return "failed";
    if (service->rollout != ROLLOUT_DONE || (has_worked && !is_at_work))
        return rollout_state_names[service->rollout];
    return service->proof == PROOF_UNTRIED ? "not run" : "unfinished";
}

void api_service_history(struct api_call *c, const void *request)
{
    const struct name_request *r = request;
    struct service s;
    struct revision *rows;
    size_t n;
    if (!find_service(c, str_or_empty(r->name), &s))
        return;
    store_list(c->daemon->store, TABLE_REVISION, BY_SERVICE_ID, s.id, &rows, &n);
    struct history_reply reply = {.name = str_printf("%s.%s", s.stack, s.name),
                                  .revisions = mem_alloc(n + 1, sizeof(*reply.revisions))};
    for (size_t i = 0; i < n; i++) {
        add_revision(&reply, rows[i].revision, rows[i].revision_ms, rows[i].cause, &rows[i].author,
                     &rows[i].spec);
        /* Earlier releases have recorded only the stable revision. */
        reply.revisions[i].completed = rows[i].completed;
        reply.revisions[i].unfinished =
            rows[i].unfinished ||
            (!rows[i].untried && s.stable_revision > 0 && rows[i].revision > s.stable_revision);
    }
    add_revision(&reply, s.revision, s.revision_ms ? s.revision_ms : s.updated_ms, s.cause,
                 &s.author, &s.spec);
    struct revision_info *newest = &reply.revisions[reply.revisions_n - 1];
    newest->current = true;
    newest->unfinished = !rollout_is_settled(s.rollout);
    free(newest->state);
    newest->state = str_copy(state_of_revision(c->daemon->store, &s));
    /* A client that takes no answer in parts is too old to read them. */
    for (struct revision_info *v = reply.revisions; v <= newest && (c->parts || !c->server); v++)
        compose_settings_list(s.stack, &v->spec, &v->settings, &v->settings_n);
    api_reply(c, &reply);
    record_release(&history_reply_type, &reply);
    record_free_list(&revision_type, rows, n);
    record_release(&service_type, &s);
}

/* --- move ------------------------------------------------------------------------------------- */

/* The task of that slot that is meant to run, 0: there is none. */
static int64_t task_of(struct store *store, const struct object_name *name)
{
    struct task *tasks;
    size_t n;
    int64_t id = 0;
    store_list(store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(tasks[i].stack, name->stack) && str_equal(tasks[i].service, name->service) &&
            tasks[i].slot == name->slot && tasks[i].desired == DESIRED_RUN)
            id = tasks[i].id;
    record_free_list(&task_type, tasks, n);
    return id;
}

static void move(struct api_call *c, const struct task_move_request *r,
                 const struct object_name *name)
{
    struct store *store = c->daemon->store;
    struct change_task_move change = {
        .node_id = -1, .reason = (char *)(uintptr_t)CAUSE_MANUAL, .is_live = r->live};
    struct node node;
    if (!name->service || name->slot == 0) {
        api_fail_with(c, ERR_INVALID, "invalid task name '%.60s': expected STACK.SERVICE.SLOT",
                      r->name);
        return;
    }
    change.task_id = task_of(store, name);
    if (change.task_id == 0) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_TASK, r->name,
                        "no such task: %.60s (or it is not meant to be running)", r->name);
        return;
    }
    if (*str_or_empty(r->node)) {
        if (store_find(store, TABLE_NODE, r->node, &node) < 0) {
            api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_NODE, r->node, "no such node: %.60s",
                            r->node);
            return;
        }
        change.node_id = node.id;
        record_release(&node_type, &node);
    }
    api_propose(c, CHANGE_TASK_MOVE, &change);
}

void api_task_move(struct api_call *c, const void *request)
{
    const struct task_move_request *r = request;
    struct object_name name;
    struct err err = {0};
    if (object_name_parse(str_or_empty(r->name), &name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    move(c, r, &name);
    object_name_release(&name);
}
