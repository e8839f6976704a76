/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/grpc_client.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/cri/grpc/grpc_header.h"
#include "runtime/cri/grpc/grpc_socket.h"
#include "runtime/cri/grpc/grpc_status.h"

#include <unistd.h>

struct exchange {
    struct buf unsent, received, message;
    int status; /* -1: none yet */
    bool closed;
};

static ssize_t on_body_wanted(nghttp2_session *session, int32_t id, uint8_t *to, size_t room,
                              uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    (void)session, (void)id, (void)source;
    struct exchange *exchange = arg;
    size_t len = exchange->unsent.len < room ? exchange->unsent.len : room;
    memcpy(to, exchange->unsent.data, len);
    buf_consume(&exchange->unsent, len);
    if (exchange->unsent.len == 0)
        *flags |= NGHTTP2_DATA_FLAG_EOF;
    return (ssize_t)len;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *arg)
{
    (void)session, (void)frame, (void)name_len, (void)value_len, (void)flags;
    struct exchange *exchange = arg;
    if (str_equal((const char *)name, "grpc-status"))
        exchange->status = (int)strtol((const char *)value, NULL, 10);
    else if (str_equal((const char *)name, "grpc-message") && exchange->message.len == 0)
        grpc_text_decode((const char *)value, &exchange->message);
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *arg)
{
    (void)session, (void)flags, (void)id;
    struct exchange *exchange = arg;
    buf_append(&exchange->received, data, len);
    bool fits = exchange->received.len <= GRPC_PREFIX_BYTES + GRPC_MESSAGE_MAX_BYTES;
    return fits ? 0 : NGHTTP2_ERR_CALLBACK_FAILURE;
}

static int on_stream_closed(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
    (void)session, (void)id, (void)error;
    ((struct exchange *)arg)->closed = true;
    return 0;
}

static void converse(nghttp2_session *session, int fd, const struct exchange *exchange)
{
    while (!exchange->closed) {
        uint8_t input[16 << 10];
        const uint8_t *output;
        ssize_t len;
        while ((len = nghttp2_session_mem_send(session, &output)) > 0)
            if (fd_write_all(fd, output, (size_t)len) < 0)
                return;
        if (len < 0 || exchange->closed || (len = read(fd, input, sizeof(input))) <= 0 ||
            nghttp2_session_mem_recv(session, input, (size_t)len) < 0)
            return;
    }
}

static void run(int fd, const char *path, struct exchange *exchange)
{
    nghttp2_nv headers[] = {
        grpc_header(":method", "POST"), grpc_header(":scheme", "http"),
        grpc_header(":path", path),     grpc_header(":authority", "localhost"),
        grpc_header("te", "trailers"),  grpc_header("content-type", "application/grpc"),
    };
    nghttp2_session_callbacks *callbacks;
    nghttp2_session *session;
    check(nghttp2_session_callbacks_new(&callbacks) == 0);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_closed);
    check(nghttp2_session_client_new(&session, callbacks, exchange) == 0);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, NULL, 0);
    check(nghttp2_submit_request(session, NULL, headers, ARRAY_SIZE(headers),
                                 &(nghttp2_data_provider){.read_callback = on_body_wanted},
                                 NULL) > 0);
    converse(session, fd, exchange);
    nghttp2_session_del(session);
}

int grpc_client_call(const char *socket_path, const char *path, const struct buf *request,
                     struct buf *response, struct err *err)
{
    cleanup_close int fd = -1;
    int rv = grpc_socket_connect(socket_path, &fd, err);
    if (rv < 0)
        return rv;
    struct exchange exchange = {.status = -1};
    grpc_prefix_put(&exchange.unsent, request->len);
    buf_append(&exchange.unsent, request->data, request->len);
    run(fd, path, &exchange);
    if (exchange.status > 0)
        rv = err_set(err, grpc_status_code(exchange.status), "%s",
                     str_or_empty(exchange.message.data));
    else if (exchange.status < 0 || exchange.received.len < GRPC_PREFIX_BYTES)
        rv = err_set(err, ERR_UNAVAILABLE, "the server on %s did not answer", socket_path);
    else
        buf_append(response, exchange.received.data + GRPC_PREFIX_BYTES,
                   exchange.received.len - GRPC_PREFIX_BYTES);
    buf_release(&exchange.unsent);
    buf_release(&exchange.received);
    buf_release(&exchange.message);
    return rv;
}
