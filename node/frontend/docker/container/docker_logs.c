/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/container/docker_logs.h"

#include "base/container/logline.h"
#include "node/frontend/docker/common/docker_container.h"
#include "node/frontend/docker/common/docker_stream.h"
#include "node/frontend/docker/common/routes.h"

enum {
    HEADERS_MS = 100, /* docker-py loses raw output that it reads together with the headers */
};

struct source {
    struct source *next;
    struct container_logs_request request;
    int64_t task_id;
    char *details;
    bool asked, ended;
    bool resting; /* after a failure */
    int failures;
};

struct logs {
    struct source *sources;
    bool wanted[LOGLINE_STREAMS];
    bool tty, raw, follow, timestamps, with_details;
    int64_t tail; /* negative: all */
    int64_t since_ns, until_ns;
    int64_t service_id, task_id;
    docker_details_cb details; /* NULL: of one container */
    bool begun, full;
    struct err failure; /* the last, told at the end */
};

static void step(struct docker_request *q);

static void drop_source(struct source **link)
{
    struct source *s = *link;
    *link = s->next;
    container_logs_request_cleanup(&s->request);
    free(s->details);
    free(s);
}

static void release(struct docker_request *q)
{
    struct logs *l = q->state;
    while (l->sources)
        drop_source(&l->sources);
}

static void add_source(struct docker_request *q, const struct docker_container *c)
{
    struct logs *l = q->state;
    struct source s = {.next = l->sources,
                       .task_id = c->task.id,
                       .request = {.node = str_copy(c->node),
                                   .container = str_copy(c->local),
                                   .has_tail = l->tail >= 0,
                                   .tail = l->tail},
                       .details = l->details ? l->details(q->daemon, &c->task) : NULL};
    l->sources = mem_copy(&s, sizeof(s));
    if (!l->begun)
        l->tty = c->spec.options.tty;
}

static bool is_wanted(const struct logs *l, const struct logline *line)
{
    int64_t at_ns = 0;
    if (l->since_ns || l->until_ns)
        docker_stream_parse_time(line->time, &at_ns);
    return l->wanted[line->stream] && at_ns >= l->since_ns &&
           (!l->until_ns || at_ns <= l->until_ns);
}

/* A frame for each line: clients rely on that. */
static void put_lines(const struct logs *l, struct source *s, struct bytes lines, struct buf *out)
{
    cleanup_buf struct buf text = BUF_INIT;
    for (size_t at = 0, len; at < lines.len; at += len + 1) {
        const char *from = (const char *)lines.data + at, *end = memchr(from, '\n', lines.len - at);
        struct logline line;
        len = end ? (size_t)(end - from) : lines.len - at;
        if (!logline_parse(from, len, &line) || !is_wanted(l, &line))
            continue;
        buf_reset(&text);
        if (l->timestamps)
            buf_printf(&text, "%s ", line.time);
        if (l->with_details)
            buf_printf(&text, "%s ", str_or_empty(s->details));
        buf_append(&text, line.text, line.len);
        if (!line.partial)
            buf_putc(&text, '\n');
        docker_stream_frame(out, l->tty,
                            line.stream == LOGLINE_STDOUT ? DOCKER_STDOUT : DOCKER_STDERR,
                            text.data, text.len);
    }
}

static void begin(struct docker_request *q)
{
    struct logs *l = q->state;
    if (!l->begun)
        docker_stream_begin_output(q, l->tty, l->raw);
    l->begun = true;
}

static void on_rested(struct docker_request *q)
{
    struct logs *l = q->state;
    for (struct source *s = l->sources; s; s = s->next)
        s->resting = false;
    step(q);
}

static void on_failure(struct docker_request *q, struct source *s, const struct err *err)
{
    struct logs *l = q->state;
    bool rests = false;
    for (const struct source *other = l->sources; other; other = other->next)
        rests |= other->resting;
    s->resting = l->follow && docker_stream_may_pass(err) && ++s->failures < DOCKER_RETRIES;
    s->ended = !s->resting;
    if (s->resting && !rests)
        docker_request_after(q, 0, DOCKER_RETRY_MS, on_rested);
    if (s->ended && err->code != ERR_NOTFOUND) /* not made yet, or removed */
        err_set_from(&l->failure, err, err->code, "cannot get the log from %s: %s", s->request.node,
                     err->msg);
    l->follow &= err->code != ERR_DENIED;
}

static void on_lines(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct logs_reply *r = reply;
    struct logs *l = q->state;
    struct source *s = arg;
    cleanup_buf struct buf out = BUF_INIT;
    if (err && err->code != ERR_NOTFOUND && !l->begun)
        return docker_request_fail(q, err);
    begin(q);
    s->asked = false;
    if (err) {
        on_failure(q, s, err);
        return step(q);
    }
    put_lines(l, s, r->lines, &out);
    l->full = !http_write(q->http, out.data, out.len);
    s->request.has_tail = false;
    s->request.run = r->run;
    s->request.file = r->file;
    s->request.offset = r->offset;
    s->failures = 0;
    s->ended = !r->more && (r->ended || !l->follow);
    step(q);
}

static void step(struct docker_request *q)
{
    struct logs *l = q->state;
    cleanup_buf struct buf out = BUF_INIT;
    int64_t left_ms = l->until_ns ? l->until_ns / 1000000 - clock_wall_ms() : DOCKER_WAIT_MS;
    l->follow &= left_ms > 0;
    bool open = l->follow && l->details;
    for (struct source *s = l->sources; s; s = s->next) {
        open |= !s->ended;
        if (s->ended || s->asked || s->resting || l->full)
            continue;
        s->asked = true;
        s->request.wait_ms = !l->follow || !l->begun    ? 0
                             : left_ms < DOCKER_WAIT_MS ? left_ms
                                                        : DOCKER_WAIT_MS;
        docker_request_call(q, "container.logs", &s->request, on_lines, s);
    }
    if (open)
        return;
    if (l->failure.code != 0)
        docker_stream_frame(&out, l->tty, DOCKER_FAILURE, l->failure.msg, strlen(l->failure.msg));
    http_write(q->http, out.data, out.len);
    docker_request_end(q);
}

static void on_room(void *arg)
{
    struct docker_request *q = arg;
    struct logs *l = q->state;
    l->full = false;
    step(q);
}

/* NULL: @q is over. */
static struct logs *logs_new(struct docker_request *q, bool raw)
{
    struct logs *l = docker_request_state(q, sizeof(*l), release);
    const char *tail = docker_request_query(q, "tail");
    *l = (struct logs){
        .wanted = {docker_request_flag(q, "stdout"), docker_request_flag(q, "stderr")},
        .raw = raw,
        .follow = docker_request_flag(q, raw ? "stream" : "follow"),
        .timestamps = docker_request_flag(q, "timestamps"),
        .with_details = docker_request_flag(q, "details"),
        .tail = *tail >= '0' && *tail <= '9' ? strtoll(tail, NULL, 10) : -1};
    if (!l->wanted[LOGLINE_STDOUT] && !l->wanted[LOGLINE_STDERR]) {
        docker_request_refuse(q, 400, "choose at least one stream: stdout=1 or stderr=1");
        return NULL;
    }
    return docker_stream_read_period(q, &l->since_ns, &l->until_ns) &&
                   docker_request_watch(q, &(struct http_events){.on_room = on_room})
               ? l
               : NULL;
}

static void follow_task(struct docker_request *q, const struct task *task)
{
    struct logs *l = q->state;
    struct docker_container c;
    for (struct source *s = l->sources; s; s = s->next) {
        if (s->task_id == task->id) {
            s->ended &= task->state != TASK_RUNNING && task->run <= s->request.run;
            return;
        }
    }
    docker_container_of(q->daemon, task, &c);
    add_source(q, &c);
    docker_container_release(&c);
}

static void look_at_tasks(struct docker_request *q)
{
    struct logs *l = q->state;
    struct store *store = q->daemon->store;
    cleanup_of(service) struct service service = {0};
    struct task *tasks;
    size_t n;
    if (!q->daemon->waiters)
        return docker_request_abort(q);
    store_list(store, TABLE_TASK, BY_SERVICE_ID, l->service_id, &tasks, &n);
    for (struct source **link = &l->sources; *link;) {
        bool needed = !(*link)->ended;
        for (size_t i = 0; i < n && !needed; i++)
            needed = tasks[i].id == (*link)->task_id;
        if (needed)
            link = &(*link)->next;
        else
            drop_source(link);
    }
    for (size_t i = 0; i < n; i++)
        if (!l->task_id || tasks[i].id == l->task_id)
            follow_task(q, &tasks[i]);
    record_free_list(&task_type, tasks, n);
    l->tail = -1; /* later tasks are shown from their start */
    l->follow &= l->sources ||
                 (!l->task_id && store_get(store, TABLE_SERVICE, l->service_id, &service) == 0);
    if (l->follow)
        docker_request_after(q, TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_SERVICE), DOCKER_WAIT_MS,
                             look_at_tasks);
    begin(q);
    step(q);
}

void docker_logs_of_tasks(struct docker_request *q, int64_t service_id, int64_t task_id,
                          docker_details_cb details)
{
    struct logs *l = logs_new(q, false);
    if (!l)
        return;
    l->service_id = service_id;
    l->task_id = task_id;
    l->details = details;
    look_at_tasks(q);
}

static void of_container(struct docker_request *q, bool raw)
{
    if (!logs_new(q, raw))
        return;
    add_source(q, q->container);
    if (raw)
        begin(q);
    docker_request_after(q, 0, raw ? HEADERS_MS : 0, step);
}

void docker_logs_attached(struct docker_request *q)
{
    of_container(q, true);
}

static void logs(struct docker_request *q)
{
    if (str_equal(q->container->spec.options.logging.driver, "none"))
        docker_request_refuse(q, 501, "configured logging driver does not support reading");
    else
        of_container(q, false);
}

const struct docker_route docker_logs_routes[] = {
    {"GET", "/containers/{}/logs", logs, "container.logs", DOCKER_CONTAINER},
    {0},
};
