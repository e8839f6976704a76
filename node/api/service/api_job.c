/* SPDX-License-Identifier: Apache-2.0 */
/* job.list: jobs with their runs. */
#include "base/base.h"
#include "base/reason.h"
#include "node/api/api.h"
#include "node/cluster/leader/dues.h"
#include "node/common/daemon.h"

static struct attempt_info describe_attempt(struct store *store, const struct task *task)
{
    cleanup_of(node) struct node node = {0};
    const bool over = task_is_terminal(task->state);
    const bool up =
        store_get(store, TABLE_NODE, task->node_id, &node) == 0 && node.status == NODE_UP;
    return (struct attempt_info){
        .task_id = task->id,
        .slot = task->slot,
        .node = str_copy(node.name),
        .state = str_copy(up || over ? task_state_names[task->state] : "lost"),
        .restarts = task->run > 1 ? task->run - 1 : 0,
        .exit_code = task->exit_code,
        .message = str_copy(up || over ? task->message : "its node is down"),
        .created_ms = task->created_ms,
        .ended_ms = over ? task->state_ms : 0,
    };
}

static void describe_run(struct store *store, const struct job_run *run, const struct task *tasks,
                         size_t tasks_n, struct run_info *info)
{
    *info = (struct run_info){
        .number = run->number,
        .revision = run->revision,
        .state = str_copy(job_state_names[run->state]),
        .cause = str_copy(str_or_empty(run->cause)),
        .message = str_copy(str_or_empty(run->message)),
        .scheduled_ms = run->scheduled_ms,
        .started_ms = run->started_ms,
        .ended_ms = run->ended_ms,
    };
    for (size_t i = 0; i < tasks_n; i++) {
        if (tasks[i].job_id != run->id)
            continue;
        info->tasks++;
        info->complete += tasks[i].state == TASK_COMPLETE;
        LIST_ADD(info->attempts) = describe_attempt(store, &tasks[i]);
    }
}

static void describe(struct store *store, struct dues *dues, int64_t now_ms,
                     const struct service *s, struct job_info *info)
{
    struct task *tasks;
    struct job_run *runs;
    size_t tasks_n, n;
    *info = (struct job_info){
        .name = str_printf("%s.%s", s->stack, s->name),
        .mode = str_copy(service_mode_names[s->spec.mode]),
        .image = str_copy(str_or_empty(s->spec.image)),
        .schedule = str_copy(str_or_empty(s->spec.job.schedule)),
        .time_zone = str_copy(str_or_empty(s->spec.job.time_zone)),
        .stopped = s->stopped,
    };
    if (*info->schedule && !s->stopped) {
        int64_t next_ms = dues_next(dues, s, now_ms);
        info->next_ms = next_ms == INT64_MAX ? 0 : next_ms;
    }
    store_list(store, TABLE_TASK, BY_SERVICE_ID, s->id, &tasks, &tasks_n);
    store_list(store, TABLE_JOB_RUN, BY_SERVICE_ID, s->id, &runs, &n);
    info->runs = mem_alloc(n, sizeof(*info->runs));
    for (size_t i = 0; i < n; i++)
        describe_run(store, &runs[i], tasks, tasks_n, &info->runs[info->runs_n++]);
    record_free_list(&job_run_type, runs, n);
    record_free_list(&task_type, tasks, tasks_n);
}

static bool matches(const struct service *s, const struct object_name *name)
{
    return !s->removed && (!name->stack || str_equal(s->stack, name->stack)) &&
           (!name->service || str_equal(s->name, name->service));
}

void api_job_list(struct api_call *c, const void *request)
{
    const struct filter_request *r = request;
    struct store *store = c->daemon->store;
    struct job_list_reply reply = {0};
    struct object_name name = {0};
    struct service *services;
    struct err err = {0};
    size_t n;
    if (*str_or_empty(r->name) && object_name_parse(r->name, &name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    struct dues *dues = dues_new();
    store_list(store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    reply.jobs = mem_alloc(n, sizeof(*reply.jobs));
    bool is_service = false;
    for (size_t i = 0; i < n; i++) {
        if (!matches(&services[i], &name))
            continue;
        if (mode_is_job(services[i].spec.mode))
            describe(store, dues, daemon_now_ms(c->daemon), &services[i],
                     &reply.jobs[reply.jobs_n++]);
        else
            is_service = name.service != NULL;
    }
    if (reply.jobs_n > 0 || !*str_or_empty(r->name))
        api_reply(c, &reply);
    else
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_JOB, r->name,
                        "no such job: %.130s (%ssee 'wherry job ls')", r->name,
                        is_service ? "it is a service; " : "");
    record_release(&job_list_reply_type, &reply);
    record_free_list(&service_type, services, n);
    dues_free(dues);
    object_name_release(&name);
}
