/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a request wait for the reply of an API method, a change of the state, or a timer. */
#include "node/api/api.h"
#include "node/api/callers.h"
#include "node/frontend/docker/common/docker_internal.h"
#include "node/frontend/docker/common/docker_viewer.h"
#include "node/frontend/docker/docker.h"

#include <utlist.h>

/* Freed by the API methods as their struct api_call, perhaps long after the request. */
struct verb_call {
    struct api_call call;
    struct docker_wait *wait; /* NULL: nobody listens */
    char source[INET6_ADDRSTRLEN];
};

struct docker_wait {
    struct docker_wait *prev, *next;
    struct docker_request *request;
    uv_timer_t timer;
    uint64_t tables;
    docker_step_cb step;

    struct verb_call *call; /* until it is answered */
    docker_reply_cb cb;
    void *arg;
    const struct record_type *type;
    void *reply;
    struct err err;
};

static struct docker_wait *wait_new(struct docker_request *q)
{
    struct docker_wait *w = mem_alloc(1, sizeof(*w));
    w->request = q;
    uv_timer_init(&q->daemon->loop, &w->timer);
    w->timer.data = w;
    DL_APPEND(q->waits, w);
    return w;
}

static void on_closed(uv_handle_t *handle)
{
    struct docker_wait *w = handle->data;
    if (w->reply)
        record_free_list(w->type, w->reply, 1);
    free(w);
}

static void wait_close(struct docker_wait *w)
{
    if (w->call)
        w->call->wait = NULL;
    DL_DELETE(w->request->waits, w);
    uv_close((uv_handle_t *)&w->timer, on_closed);
}

void docker_waits_cancel(struct docker_request *q)
{
    while (q->waits)
        wait_close(q->waits);
}

void docker_waits_drop(struct docker_request *q, docker_reply_cb cb, docker_step_cb step)
{
    for (struct docker_wait *w = q->waits, *next; w; w = next) {
        next = w->next;
        if (w->cb == cb || w->step == step)
            wait_close(w);
    }
}

static void on_due(uv_timer_t *timer)
{
    struct docker_wait *w = timer->data;
    struct docker_request *q = w->request;
    struct err stale;
    wait_close(w);
    /* The reply to a call says by itself that the state is stale. */
    if (q->caller.token.id != 0 &&
        (!caller_is_valid(q->daemon->store, &q->caller, daemon_now_ms(q->daemon)) ||
         (w->step && callers_check_state(q->daemon, &stale) < 0)))
        docker_request_abort(q);
    else if (w->step)
        w->step(w->request);
    else if (w->err.code != 0)
        w->cb(w->request, &w->err, NULL, w->arg);
    else
        w->cb(w->request, NULL, w->reply, w->arg);
}

void docker_request_after(struct docker_request *q, uint64_t tables, int64_t ms, docker_step_cb cb)
{
    struct docker_wait *w = wait_new(q);
    w->tables = tables;
    w->step = cb;
    if (ms >= 0)
        uv_timer_start(&w->timer, on_due, (uint64_t)ms, 0);
}

void docker_on_change(struct docker *docker, uint64_t tables)
{
    for (struct docker_request *q = docker ? docker->requests : NULL; q; q = q->next)
        for (struct docker_wait *w = q->waits; w; w = w->next)
            if (w->tables & tables)
                uv_timer_start(&w->timer, on_due, 0, 0);
}

static void on_reply(struct api_call *c, const struct reply *reply)
{
    struct docker_wait *w = steal(&((struct verb_call *)c)->wait);
    if (!w)
        return;
    w->call = NULL;
    w->reply = mem_alloc(1, w->type->size);
    if (reply_get_err(reply, &w->err) == 0)
        record_decode(w->type, reply->body.data, reply->body.len, false, w->reply, &w->err);
    uv_timer_start(&w->timer, on_due, 0, 0);
}

void docker_request_call(struct docker_request *q, const char *verb, const void *request,
                         docker_reply_cb cb, void *arg)
{
    const struct verb *known = api_verb(verb);
    cleanup_buf struct buf body = BUF_INIT;
    check(known);
    struct verb_call *c = mem_alloc(1, sizeof(*c));
    str_fill(c->source, sizeof(c->source), q->http ? http_source(q->http) : "");
    c->call = (struct api_call){.daemon = q->daemon,
                                .http_reply = on_reply,
                                .http_source = c->source,
                                .local = q->caller.trusted && docker_viewer_allows(q, known)};
    if (c->call.local)
        str_fill(c->call.caller.name, sizeof(c->call.caller.name), q->caller.name);
    if (cb) {
        c->wait = wait_new(q);
        c->wait->call = c;
        c->wait->cb = cb;
        c->wait->arg = arg;
        c->wait->type = known->reply;
    }
    if (request)
        record_encode(known->request, request, &body);
    api_begin(&c->call, &(struct call){.verb = (char *)(uintptr_t)verb,
                                       .token = q->caller.secret,
                                       .body = {(unsigned char *)body.data, body.len}});
}
