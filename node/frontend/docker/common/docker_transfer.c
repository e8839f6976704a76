/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_transfer.h"

enum {
    PIECE_BYTES = 256 << 10,
};

void docker_transfer_release(struct docker_request *q)
{
    struct docker_transfer *t = q->state;
    struct container_read_request request = {.node = t->node, .upload = t->upload, .done = true};
    if (*t->upload)
        docker_request_call(q, "container.read", &request, NULL, NULL);
    buf_release(&t->piece);
}

static void on_uploaded(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct upload_reply *r = reply;
    struct docker_transfer *t = arg;
    if (err)
        return docker_request_fail(q, err);
    str_fill(t->upload, sizeof(t->upload), str_or_empty(r->id));
    t->offset = r->offset;
    http_pause(q->http, false);
    if (t->whole)
        t->then(q);
}

static void upload_piece(struct docker_request *q)
{
    struct docker_transfer *t = q->state;
    struct container_upload_request request = {
        .node = t->node,
        .upload = t->upload,
        .offset = t->offset,
        .data = {(unsigned char *)t->piece.data, t->piece.len}};
    mem_reuse();
    http_pause(q->http, true);
    docker_request_call(q, "container.upload", &request, on_uploaded, t);
    buf_reset(&t->piece);
}

static void on_data(void *arg, const void *data, size_t len)
{
    struct docker_request *q = arg;
    struct docker_transfer *t = q->state;
    buf_append(&t->piece, data, len);
    if (t->piece.len >= PIECE_BYTES)
        upload_piece(q);
}

static void on_data_end(void *arg)
{
    struct docker_request *q = arg;
    struct docker_transfer *t = q->state;
    t->whole = true;
    upload_piece(q);
}

void docker_transfer_receive(struct docker_request *q, docker_step_cb then)
{
    struct docker_transfer *t = q->state;
    t->then = then;
    docker_request_watch(q, &(struct http_events){.on_data = on_data, .on_data_end = on_data_end});
}

static void ask_job(struct docker_request *q);

static void on_job_news(struct docker_request *q, const struct err *err, const void *reply,
                        void *arg)
{
    const struct container_job_reply *r = reply;
    struct docker_transfer *t = arg;
    if (err)
        return docker_request_fail(q, err);
    if (!r->done)
        return ask_job(q);
    if (r->code != 0) {
        int code = err_from_wire((long)r->code);
        return docker_request_refuse(q, code == ERR_CORRUPT ? 400 : http_status_of(code), "%s",
                                     str_or_empty(r->message));
    }
    str_fill(t->upload, sizeof(t->upload), str_or_empty(r->upload));
    str_fill(t->digest, sizeof(t->digest), str_or_empty(r->digest));
    t->then(q);
}

static void ask_job(struct docker_request *q)
{
    struct docker_transfer *t = q->state;
    struct container_job_request request = {
        .node = t->node, .job = t->job, .wait_ms = DOCKER_WAIT_MS};
    docker_request_call(q, "container.job", &request, on_job_news, t);
}

static void on_job(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct job_reply *r = reply;
    struct docker_transfer *t = arg;
    if (err)
        return docker_request_fail(q, err);
    str_fill(t->job, sizeof(t->job), str_or_empty(r->job));
    ask_job(q);
}

void docker_transfer_job(struct docker_request *q, const char *verb, const void *request,
                         docker_step_cb then)
{
    struct docker_transfer *t = q->state;
    t->then = then;
    docker_request_call(q, verb, request, on_job, t);
}

static void ask_piece(void *arg);

static void on_piece(struct docker_request *q, const struct err *err, const void *reply, void *arg)
{
    const struct container_read_reply *r = reply;
    struct docker_transfer *t = arg;
    if (err)
        return docker_request_abort(q);
    t->offset += (int64_t)r->data.len;
    if (r->data.len == 0)
        docker_request_end(q);
    else if (http_write(q->http, r->data.data, r->data.len))
        ask_piece(q);
}

static void ask_piece(void *arg)
{
    struct docker_request *q = arg;
    struct docker_transfer *t = q->state;
    struct container_read_request request = {
        .node = t->node, .upload = t->upload, .offset = t->offset};
    mem_reuse();
    docker_request_call(q, "container.read", &request, on_piece, t);
}

void docker_transfer_send_upload(struct docker_request *q)
{
    if (!docker_request_watch(q, &(struct http_events){.on_room = ask_piece}))
        return;
    http_stream(q->http, 200, "application/x-tar");
    ask_piece(q);
}
