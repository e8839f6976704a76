/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/grpc_connection.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/cri/grpc/grpc_header.h"
#include "runtime/cri/grpc/grpc_status.h"

#include <errno.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utlist.h>

enum {
    /* More than all lanes take together: a client that reaches this limit holds back every new
     * call, the quick ones too. */
    STREAMS_MAX = 4096,
    WINDOW_BYTES = 1 << 20,
    HELD_MAX_BYTES = 64 << 20,
    OUTPUT_BYTES = 64 << 10,
};

/* It is freed when nghttp2 has closed it and the owner does not have its call. */
struct stream {
    struct grpc_call call;              /* first: grpc_connection_finish() casts */
    struct grpc_connection *connection; /* NULL once it is closed */
    struct stream *prev, *next;
    int32_t id;
    char path[96];
    bool post, grpc, bad_timeout; /* what the headers say */
    bool running;                 /* the owner has the call: its buffers and err are not ours */
    bool answered;
    size_t held_bytes, sent_bytes;
};

struct grpc_connection {
    nghttp2_session *session;
    const struct grpc_service *service;
    grpc_call_cb on_call;
    void *arg;
    struct stream *streams;
    size_t held_bytes;
};

/* --- streams ---------------------------------------------------------------------------------- */

/* Count @bytes for the buffer that @stream holds now. False if the connection holds too much. */
static bool hold(struct stream *stream, size_t bytes)
{
    struct grpc_connection *connection = stream->connection;
    connection->held_bytes = connection->held_bytes - stream->held_bytes + bytes;
    stream->held_bytes = bytes;
    return connection->held_bytes <= HELD_MAX_BYTES;
}

static void drop_request(struct grpc_call *call)
{
    if (call->request.data) /* it may contain a password */
        explicit_bzero(call->request.data, call->request.len);
    buf_release(&call->request);
}

static void stream_free(struct stream *stream)
{
    drop_request(&stream->call);
    buf_release(&stream->call.response);
    cleanup_close_fn(&stream->call.cancel_fd);
    free(stream);
}

static void cancel(struct stream *stream)
{
    if (stream->running)
        eventfd_write(stream->call.cancel_fd, 1);
}

static void stream_close(struct stream *stream)
{
    hold(stream, 0);
    DL_DELETE(stream->connection->streams, stream);
    stream->connection = NULL;
    cancel(stream);
    if (!stream->running)
        stream_free(stream);
}

/* --- responses -------------------------------------------------------------------------------- */

static void submit(struct stream *stream, const nghttp2_nv *headers, size_t n,
                   const nghttp2_data_provider *body)
{
    nghttp2_session *session = stream->connection->session;
    stream->answered = true;
    if (nghttp2_submit_response(session, stream->id, headers, n, body) != 0)
        nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream->id, NGHTTP2_INTERNAL_ERROR);
}

/* Answer with an error, in one header block. */
static void fail(struct stream *stream, int code, const char *text)
{
    if (stream->answered)
        return;
    cleanup_buf struct buf message = BUF_INIT;
    cleanup_free char *status = str_printf("%d", grpc_status_of(code));
    grpc_text_encode(text, &message);
    nghttp2_nv headers[] = {
        grpc_header(":status", !stream->post   ? "405"
                               : !stream->grpc ? "415"
                                               : "200"),
        grpc_header("content-type", "application/grpc"),
        grpc_header("grpc-accept-encoding", "identity"),
        grpc_header("grpc-status", status),
        grpc_header("grpc-message", message.data),
    };
    submit(stream, headers, ARRAY_SIZE(headers), NULL);
    cancel(stream);
    if (!stream->running) {
        drop_request(&stream->call);
        buf_release(&stream->call.response);
        hold(stream, 0);
    }
}

static ssize_t on_body_wanted(nghttp2_session *session, int32_t id, uint8_t *to, size_t room,
                              uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    (void)arg;
    struct stream *stream = source->ptr;
    const struct buf *response = &stream->call.response;
    size_t left = response->len - stream->sent_bytes;
    size_t len = left < room ? left : room;
    memcpy(to, response->data + stream->sent_bytes, len);
    stream->sent_bytes += len;
    if (len == left) {
        nghttp2_nv trailer = grpc_header("grpc-status", "0");
        *flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
        if (nghttp2_submit_trailer(session, id, &trailer, 1) != 0)
            return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    return (ssize_t)len;
}

void grpc_connection_finish(struct grpc_call *call)
{
    struct stream *stream = (struct stream *)call;
    check(stream->running);
    stream->running = false;
    if (!stream->connection) {
        stream_free(stream);
        return;
    }
    close(steal_fd(&call->cancel_fd));
    drop_request(call);
    if (stream->answered) {
        buf_release(&call->response);
        hold(stream, 0);
    } else if (call->err.code != 0) {
        fail(stream, call->err.code, call->err.msg);
    } else if (!hold(stream, call->response.len)) {
        fail(stream, ERR_TOOBIG, "too many large responses are unread on this connection");
    } else {
        check(call->response.len >= GRPC_PREFIX_BYTES);
        nghttp2_nv headers[] = {grpc_header(":status", "200"),
                                grpc_header("content-type", "application/grpc")};
        submit(stream, headers, ARRAY_SIZE(headers),
               &(nghttp2_data_provider){.source.ptr = stream, .read_callback = on_body_wanted});
    }
}

/* --- requests --------------------------------------------------------------------------------- */

static int on_headers_begin(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
    struct grpc_connection *connection = arg;
    if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0;
    struct stream *stream = mem_alloc(1, sizeof(*stream));
    stream->connection = connection;
    stream->id = frame->hd.stream_id;
    stream->call.cancel_fd = -1;
    DL_APPEND(connection->streams, stream);
    nghttp2_session_set_stream_user_data(session, stream->id, stream);
    return 0;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *raw_name,
                     size_t name_len, const uint8_t *raw_value, size_t value_len, uint8_t flags,
                     void *arg)
{
    (void)flags, (void)arg;
    struct stream *stream = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    const char *name = (const char *)raw_name, *value = (const char *)raw_value;
    if (!stream || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
        return 0;
    if (!nghttp2_check_header_name(raw_name, name_len) ||
        !nghttp2_check_header_value(raw_value, value_len))
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    if (strcmp(name, ":path") == 0) {
        str_fill(stream->path, sizeof(stream->path), value);
    } else if (strcmp(name, ":method") == 0) {
        stream->post = strcmp(value, "POST") == 0;
    } else if (strcmp(name, "content-type") == 0) {
        stream->grpc = str_equal(value, "application/grpc") ||
                       str_equal(value, "application/grpc+proto") ||
                       str_starts(value, "application/grpc;");
    } else if (strcmp(name, "grpc-timeout") == 0) {
        int64_t ms = 0;
        stream->bad_timeout = !grpc_timeout_parse(value, &ms);
        stream->call.deadline_ms = clock_boot_ms() + ms;
    }
    return 0;
}

static void check_headers(struct stream *stream)
{
    stream->call.method = stream->connection->service->find(stream->path);
    if (!stream->post || !stream->grpc) {
        fail(stream, ERR_INVALID, "this is a gRPC server: expected a POST of application/grpc");
    } else if (stream->bad_timeout) {
        fail(stream, ERR_INVALID, "malformed grpc-timeout");
    } else if (!stream->call.method) {
        cleanup_free char *text = str_printf("method %s is not implemented", stream->path);
        log_debug("cri", "%s", text);
        fail(stream, ERR_UNSUPPORTED, text);
    }
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *arg)
{
    (void)flags, (void)arg;
    struct stream *stream = nghttp2_session_get_stream_user_data(session, id);
    if (!stream || stream->answered || stream->running)
        return 0;
    struct buf *request = &stream->call.request;
    buf_append(request, data, len);
    if (request->len < GRPC_PREFIX_BYTES)
        return 0;
    size_t announced = grpc_prefix_length(request->data);
    if (request->data[0] != 0)
        fail(stream, ERR_UNSUPPORTED, "compressed messages are not supported");
    else if (announced > GRPC_MESSAGE_MAX_BYTES)
        fail(stream, ERR_TOOBIG, "the request is larger than 16 MiB");
    else if (request->len > GRPC_PREFIX_BYTES + announced)
        fail(stream, ERR_INVALID, "expected exactly one message");
    else if (!hold(stream, request->len))
        fail(stream, ERR_TOOBIG, "too many large messages at once on this connection");
    return 0;
}

static void begin_call(struct stream *stream)
{
    struct grpc_connection *connection = stream->connection;
    struct grpc_call *call = &stream->call;
    struct err err;
    if (call->request.len < GRPC_PREFIX_BYTES ||
        call->request.len != GRPC_PREFIX_BYTES + grpc_prefix_length(call->request.data))
        err_set(&err, ERR_INVALID, "the request's message is missing or incomplete");
    else if ((call->cancel_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) < 0)
        err_set(&err, ERR_TOOBIG, "the server cannot take another call: %s", strerror(errno));
    else
        stream->running = connection->on_call(connection->arg, call, &err) == 0;
    if (!stream->running)
        fail(stream, err.code, err.msg);
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
    (void)arg;
    if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
        return 0;
    struct stream *stream = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    if (!stream || stream->running || stream->answered)
        return 0;
    if (!stream->call.method)
        check_headers(stream);
    if (!stream->answered && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM))
        begin_call(stream);
    return 0;
}

/* A client that was refused early need not send the rest (RFC 9113, 8.1). */
static int on_frame_sent(nghttp2_session *session, const nghttp2_frame *frame, void *arg)
{
    (void)arg;
    int32_t id = frame->hd.stream_id;
    if (frame->hd.type == NGHTTP2_HEADERS && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) &&
        nghttp2_session_get_stream_remote_close(session, id) == 0)
        nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, id, NGHTTP2_NO_ERROR);
    return 0;
}

static int on_stream_closed(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
    (void)error, (void)arg;
    struct stream *stream = nghttp2_session_get_stream_user_data(session, id);
    nghttp2_session_set_stream_user_data(session, id, NULL);
    if (stream)
        stream_close(stream);
    return 0;
}

/* --- the connection --------------------------------------------------------------------------- */

struct grpc_connection *grpc_connection_new(const struct grpc_service *service,
                                            grpc_call_cb on_call, void *arg)
{
    static const nghttp2_settings_entry settings[] = {
        {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, STREAMS_MAX},
        {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES},
    };
    struct grpc_connection *connection = mem_alloc(1, sizeof(*connection));
    *connection = (struct grpc_connection){.service = service, .on_call = on_call, .arg = arg};
    nghttp2_session_callbacks *callbacks;
    nghttp2_option *option;
    check(nghttp2_session_callbacks_new(&callbacks) == 0 && nghttp2_option_new(&option) == 0);
    nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_headers_begin);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session_callbacks_set_on_frame_send_callback(callbacks, on_frame_sent);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    /* Older Go clients send the socket's path as :authority, which HTTP does not allow. */
    nghttp2_option_set_no_http_messaging(option, 1);
    nghttp2_option_set_no_closed_streams(option, 1);
    check(nghttp2_session_server_new2(&connection->session, callbacks, connection, option) == 0);
    nghttp2_option_del(option);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(connection->session, NGHTTP2_FLAG_NONE, settings, ARRAY_SIZE(settings));
    nghttp2_session_set_local_window_size(connection->session, NGHTTP2_FLAG_NONE, 0, WINDOW_BYTES);
    return connection;
}

void grpc_connection_free(struct grpc_connection *connection)
{
    nghttp2_session_del(connection->session); /* calls no callback */
    for (struct stream *stream = connection->streams, *next; stream; stream = next) {
        next = stream->next;
        stream_close(stream);
    }
    free(connection);
}

bool grpc_connection_receive(struct grpc_connection *connection, const void *data, size_t len)
{
    return nghttp2_session_mem_recv(connection->session, data, len) >= 0;
}

bool grpc_connection_output(struct grpc_connection *connection, struct buf *out)
{
    while (out->len < OUTPUT_BYTES) {
        const uint8_t *data;
        ssize_t len = nghttp2_session_mem_send(connection->session, &data);
        if (len < 0)
            return false;
        if (len == 0)
            break;
        buf_append(out, data, (size_t)len);
    }
    return nghttp2_session_want_read(connection->session) ||
           nghttp2_session_want_write(connection->session);
}

int64_t grpc_connection_expire(struct grpc_connection *connection, int64_t now_ms)
{
    int64_t next_ms = INT64_MAX;
    for (struct stream *stream = connection->streams; stream; stream = stream->next) {
        int64_t deadline_ms = stream->call.deadline_ms;
        /* Without a method, its headers are still arriving. */
        if (stream->answered || !stream->call.method || deadline_ms == 0)
            continue;
        if (deadline_ms <= now_ms)
            fail(stream, ERR_TIMEOUT, "the call's deadline has passed");
        else if (deadline_ms < next_ms)
            next_ms = deadline_ms;
    }
    return next_ms;
}

bool grpc_connection_is_working(const struct grpc_connection *connection)
{
    for (const struct stream *stream = connection->streams; stream; stream = stream->next)
        if (stream->running)
            return true;
    return false;
}

bool grpc_connection_has_calls(const struct grpc_connection *connection)
{
    return connection->streams != NULL;
}

void grpc_connection_shut_down(struct grpc_connection *connection)
{
    for (struct stream *stream = connection->streams; stream; stream = stream->next)
        if (stream->call.method)
            fail(stream, ERR_UNAVAILABLE, "wherry-cri is closing the connection");
    nghttp2_submit_goaway(connection->session, NGHTTP2_FLAG_NONE,
                          nghttp2_session_get_last_proc_stream_id(connection->session),
                          NGHTTP2_NO_ERROR, NULL, 0);
}
