/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_event.h"
#include "node/frontend/docker/common/docker_internal.h"
#include "node/frontend/docker/common/docker_viewer.h"

#include <utlist.h>

struct docker_request *docker_request_new(struct docker *docker, struct http_request *r)
{
    struct docker_request *q = mem_alloc(1, sizeof(*q));
    q->docker = docker;
    q->daemon = docker->daemon;
    q->http = r;
    q->version = DOCKER_API_MAX;
    DL_APPEND(docker->requests, q);
    return q;
}

struct docker_request *docker_request_fork(const struct docker_request *q)
{
    struct docker_request *fork = docker_request_new(q->docker, NULL);
    caller_copy(&q->caller, &fork->caller);
    fork->viewer = q->viewer;
    fork->version = q->version;
    return fork;
}

static void finish(void *arg)
{
    struct docker_request *q = arg;
    q->http = NULL;
    DL_DELETE(q->docker->requests, q);
    if (q->release)
        q->release(q);
    docker_waits_cancel(q);
    docker_find_release(q);
    caller_release(&q->caller);
    json_decref(q->body);
    json_decref(q->filters);
    free(q->name);
    free(q->state);
    free(q);
}

void *docker_request_state(struct docker_request *q, size_t size, docker_step_cb release)
{
    check(!q->state);
    q->release = release;
    q->state = mem_alloc(1, size);
    return q->state;
}

const char *docker_request_query(const struct docker_request *q, const char *name)
{
    return str_or_empty(http_query(q->http, name));
}

bool docker_request_flag(const struct docker_request *q, const char *name)
{
    static const char *const off[] = {"", "0", "no", "false", "none"};
    for (size_t i = 0; i < ARRAY_SIZE(off); i++)
        if (strcasecmp(docker_request_query(q, name), off[i]) == 0)
            return false;
    return true;
}

static void put_line(struct buf *out, json_t *json)
{
    cleanup_free char *text = json_dumps(json, JSON_COMPACT | JSON_ENCODE_ANY);
    if (text)
        buf_printf(out, "%s\n", text);
    json_decref(json);
}

void docker_request_answer_bytes(struct docker_request *q, int status, const char *type,
                                 struct buf *body)
{
    if (q->http)
        http_answer(q->http, status, type, body);
    buf_release(body);
    finish(q);
}

void docker_request_answer(struct docker_request *q, int status, json_t *json)
{
    struct buf body = BUF_INIT;
    if (status < 300 && q->container)
        docker_event_container(q);
    put_line(&body, q->viewer ? docker_viewer_redact(json) : json);
    docker_request_answer_bytes(q, status, "application/json", &body);
}

void docker_request_refuse(struct docker_request *q, int status, const char *fmt, ...)
{
    cleanup_buf struct buf text = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&text, fmt, args);
    va_end(args);
    docker_request_answer(q, status, json_pack("{so}", "message", docker_json_text(text.data)));
}

void docker_request_fail(struct docker_request *q, const struct err *err)
{
    docker_request_refuse(q, http_status_of(err->code), "%s", err->msg);
}

void docker_request_on_done(struct docker_request *q, const struct err *err, const void *reply,
                            void *arg)
{
    (void)reply;
    (void)arg;
    if (err)
        docker_request_fail(q, err);
    else
        docker_request_answer(q, 204, NULL);
}

bool docker_request_watch(struct docker_request *q, const struct http_events *events)
{
    q->events = events ? *events : (struct http_events){0};
    q->events.on_close = finish;
    if (http_watch(q->http, &q->events, q))
        return true;
    finish(q);
    return false;
}

bool docker_request_write(struct docker_request *q, json_t *json)
{
    cleanup_buf struct buf line = BUF_INIT;
    put_line(&line, q->viewer ? docker_viewer_redact(json) : json);
    return http_write(q->http, line.data, line.len);
}

void docker_request_end(struct docker_request *q)
{
    if (q->http)
        http_end(q->http);
    finish(q);
}

void docker_request_abort(struct docker_request *q)
{
    if (q->http)
        http_abort(q->http);
    finish(q);
}
