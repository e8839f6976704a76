/* SPDX-License-Identifier: Apache-2.0 */
/* logs.read: answered by the node the task is on; any other member forwards it there. */
#include "base/base.h"
#include "base/container/log_filter.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/api/api.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/waiters.h"
#include "node/security/auth/visible_rows.h"
#include "node/task/history/task_history.h"
#include "runtime/container/inspect/log.h"
#include "store/task/task_standing.h"

enum {
    LOG_CHUNK_MAX = 256 << 10,
    LOG_READ_MS = 100,   /* between two reads for one caller: other callers' reads wake it too */
    LATE_LINE_MS = 5000, /* a line is in its file this long after its time at the latest */
    FORWARD_EXTRA_MS = 10000,
};

/* --- here ------------------------------------------------------------------------------------- */

struct log_wait {
    struct api_call *call;
    struct daemon *daemon;
    struct runtime *runtime;
    struct logs_request request;
    char id[24];
    char kept[EARLIER_TASK_NAME_SIZE]; /* where the log is once the container is removed */
    bool reading;                      /* a job is under way */
    bool fresh;                        /* a job has read since we last looked */
    bool ended;                        /* the task had ended before that read began */
    bool over;                         /* the caller was answered */
    int64_t next_ms;                   /* boot time of the next read */
    struct log_cursor cursor;
    struct log_filter filter;
    struct buf lines;
    bool more;
    struct err err;
};

static bool task_is_over(struct daemon *d, int64_t task_id)
{
    struct task task;
    if (store_get(d->store, TABLE_TASK, task_id, &task) < 0)
        return true;
    bool over = task_is_terminal(task.state);
    record_release(&task_type, &task);
    return over;
}

static int read_log(struct log_wait *w, const char *id)
{
    struct log_filter *filter = log_filter_is_set(&w->filter) ? &w->filter : NULL;
    w->err = (struct err){0};
    if (w->request.only_run)
        return log_read_run_tail(w->runtime, id, w->request.run, w->request.tail, &w->lines,
                                 &w->err);
    if (w->request.has_tail && w->request.run == 0) {
        if (log_seek_matches(w->runtime, id, filter, w->request.tail, &w->cursor, &w->err) < 0)
            return w->err.code;
        w->request.has_tail = false;
    }
    if (filter)
        return log_search(w->runtime, id, filter, &w->cursor, LOG_CHUNK_MAX, &w->lines, &w->more,
                          &w->err);
    return log_read_cri(w->runtime, id, &w->cursor, LOG_CHUNK_MAX, &w->lines, &w->more, &w->err);
}

static void work_read(void *arg)
{
    struct log_wait *w = arg;
    if (!*w->id || read_log(w, w->id) == ERR_NOTFOUND)
        read_log(w, w->kept);
}

static void free_wait(struct log_wait *w)
{
    buf_release(&w->lines);
    log_filter_release(&w->filter);
    free(w);
}

static void done_read(void *arg)
{
    struct log_wait *w = arg;
    w->reading = false;
    w->fresh = true;
    w->ended |= w->filter.is_past;
    if (w->over)
        free_wait(w);
    else
        waiters_wake(w->daemon->waiters);
}

static void start_read(struct log_wait *w)
{
    w->reading = true;
    w->ended = !*w->id || task_is_over(w->daemon, w->request.task_id) ||
               (w->request.until_ms > 0 && w->request.until_ms < clock_wall_ms() - LATE_LINE_MS);
    w->next_ms = clock_boot_ms() + LOG_READ_MS;
    daemon_job(w->daemon, POOL_CALLS, work_read, done_read, w);
}

static void answer(struct log_wait *w, bool ended)
{
    struct logs_reply reply = {.lines = {(unsigned char *)w->lines.data, w->lines.len},
                               .run = w->cursor.run,
                               .file = w->cursor.file,
                               .offset = w->cursor.offset,
                               .more = w->more,
                               .ended = ended};
    if (w->err.code != 0 && w->err.code != ERR_NOTFOUND)
        api_fail(w->call, &w->err);
    else
        api_reply(w->call, &reply);
    w->over = true;
}

static bool poll_logs(void *arg, bool last)
{
    struct log_wait *w = arg;
    if (w->daemon->stopping && !w->fresh) {
        /* No job may be started any more. */
        api_fail_with(w->call, ERR_UNAVAILABLE, "this node is shutting down");
        w->over = true;
        if (!w->reading)
            free_wait(w);
        return true;
    }
    if (!w->fresh) {
        if (!w->reading && (last || clock_boot_ms() >= w->next_ms))
            start_read(w);
        return false; /* asked again when it has read */
    }
    bool failed = w->err.code != 0 && w->err.code != ERR_NOTFOUND;
    if (w->lines.len > 0 || failed || w->ended || last || w->more) {
        answer(w, w->ended && !w->more);
        free_wait(w);
        return true;
    }
    w->fresh = false;
    return false;
}

/* A @task without bytes may still have its container. */
static void read_here(struct api_call *c, const struct logs_request *r,
                      const struct earlier_task *task)
{
    struct log_wait *w = mem_alloc(1, sizeof(*w));
    w->call = c;
    w->daemon = c->daemon;
    w->runtime = c->daemon->runtime;
    w->request = *r;
    w->request.kept_on = w->request.grep = NULL; /* borrowed */
    log_filter_init(&w->filter, r->grep, r->since_ms, r->until_ms);
    w->request.tail = r->tail > 0 ? r->tail : 0;
    w->cursor = (struct log_cursor){
        .run = r->run > 0 ? r->run : 0, .file = r->file, .offset = r->offset > 0 ? r->offset : 0};
    earlier_task_name(task, w->kept);
    if (task->bytes == 0)
        snprintf(w->id, sizeof(w->id), "t%lld", (long long)r->task_id);
    /* At least one read, also without a wait. */
    waiters_add(c->daemon->waiters, r->wait_ms > 1 ? r->wait_ms : 1, poll_logs, w);
}

/* --- of earlier tasks ------------------------------------------------------------------------- */

static void read_kept(struct api_call *c, const struct logs_request *r)
{
    cleanup_of(service) struct service service = {0};
    size_t n;
    const struct earlier_task *tasks = task_history_list(c->daemon, &n);
    for (size_t i = 0; i < n; i++) {
        if (tasks[i].task_id == r->task_id &&
            task_history_service_of(c->daemon, &tasks[i], &service) &&
            caller_sees(&c->caller, service.stack)) {
            read_here(c, r, &tasks[i]);
            return;
        }
    }
    api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_TASK, NULL, "task %lld no longer exists",
                    (long long)r->task_id);
}

static struct task_info describe_earlier(const struct earlier_task *t, const struct service *s,
                                         const char *node, const char *state)
{
    return (struct task_info){.id = t->task_id,
                              .name = str_printf("%s.%s.%" PRId64, s->stack, s->name, t->slot),
                              .service = str_printf("%s.%s", s->stack, s->name),
                              .slot = t->slot,
                              .node = str_copy(node),
                              .image = str_copy(t->image),
                              .desired = str_copy(task_desired_names[DESIRED_END]),
                              .state = str_copy(state),
                              .health = str_copy(task_health_names[HEALTH_NONE]),
                              .run = t->runs,
                              .restarts = t->runs > 1 ? t->runs - 1 : 0,
                              .exit_code = t->exit_code,
                              .message = str_copy(t->message),
                              .summary = str_copy(t->message),
                              .reason = str_copy(t->reason),
                              .revision = t->revision,
                              .created_ms = t->created_ms,
                              .state_ms = t->ended_ms,
                              .standing = str_copy(task_standing_names[STANDING_HISTORY]),
                              .job_run = t->job_run,
                              .earlier = true};
}

static void list_kept(struct api_call *c, const struct object_name *name, bool all,
                      struct task_list_reply *reply)
{
    cleanup_of(service) struct service s = {0};
    size_t n;
    const struct earlier_task *tasks = task_history_list(c->daemon, &n);
    reply->tasks = mem_alloc(n, sizeof(*reply->tasks));
    for (size_t i = 0; i < n; i++) {
        const struct earlier_task *t = &tasks[i];
        if ((name->slot && name->slot != t->slot) || !task_history_service_of(c->daemon, t, &s) ||
            (name->stack && !str_equal(s.stack, name->stack)) ||
            (name->service && !str_equal(s.name, name->service)))
            continue;
        /* Clients before 0.11.0 know a kept log by the state "stopped". */
        if (all || (t->stopped && s.stopped))
            reply->tasks[reply->tasks_n++] = describe_earlier(
                t, &s, c->daemon->name, all ? task_state_names[t->state] : "stopped");
    }
}

void api_logs_kept(struct api_call *c, const void *request)
{
    const struct kept_logs_request *r = request;
    struct task_list_reply reply = {0};
    struct object_name name = {0};
    struct err err;
    if (call_elsewhere(c, r->node, request, 0))
        return;
    if ((!r->all || *str_or_empty(r->name)) && object_name_parse(r->name, &name, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    list_kept(c, &name, r->all, &reply);
    api_reply(c, &reply);
    record_release(&task_list_reply_type, &reply);
    object_name_release(&name);
}

/* --- there ------------------------------------------------------------------------------------ */

static void on_forwarded(void *arg, const struct err *err, const struct reply *reply)
{
    struct api_call *c = arg;
    struct err remote = {0};
    struct logs_reply logs;
    if (err->code != 0)
        api_fail(c, err);
    else if (reply_get_err(reply, &remote) < 0 ||
             record_decode(&logs_reply_type, reply->body.data, reply->body.len, false, &logs,
                           &remote) < 0)
        api_fail(c, &remote);
    else {
        api_reply(c, &logs);
        record_release(&logs_reply_type, &logs);
    }
}

void api_logs(struct api_call *c, const void *request)
{
    const struct logs_request *r = request;
    struct daemon *d = c->daemon;
    struct task task;
    if (strlen(str_or_empty(r->grep)) > LOG_FILTER_TEXT_MAX) {
        api_fail_with(c, ERR_INVALID, "the search text is too long (limit %d bytes)",
                      LOG_FILTER_TEXT_MAX);
        return;
    }
    if (*str_or_empty(r->kept_on)) {
        if (!call_elsewhere(c, r->kept_on, r, 0))
            read_kept(c, r);
        return;
    }
    if (visible_rows_get(d->store, &c->caller, TABLE_TASK, r->task_id, &task) < 0) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_TASK, NULL, "task %lld no longer exists",
                        (long long)r->task_id);
        return;
    }
    int64_t node = task.node_id;
    const struct earlier_task ids = {
        .task_id = task.id, .service_id = task.service_id, .slot = task.slot};
    record_release(&task_type, &task);
    if (node == d->id || c->from != 0) {
        /* A member that forwards to the wrong one must not end it. */
        if (d->runtime)
            read_here(c, r, &ids);
        else
            api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and runs no containers", d->name);
        return;
    }
    cleanup_buf struct buf body = BUF_INIT;
    record_encode(&logs_request_type, r, &body);
    struct call call = {.verb = (char[]){"logs.read"},
                        .token = c->caller.secret,
                        .body = {(unsigned char *)body.data, body.len}};
    int64_t wait = r->wait_ms < WAIT_MAX_MS ? r->wait_ms : WAIT_MAX_MS;
    forward_call(d->reach->forward, node, &call, (wait > 0 ? wait : 0) + FORWARD_EXTRA_MS,
                 on_forwarded, c);
}
