/* SPDX-License-Identifier: Apache-2.0 */
/* A gRPC connection against nghttp2's client, with requests that no gRPC library would send. */
#include "runtime/cri/grpc/grpc_connection.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/cri/grpc/grpc_header.h"
#include "runtime/cri/grpc/grpc_status.h"

#include <poll.h>
#include <setjmp.h>

#include <cmocka.h>

/* One call, as the client sees it. */
struct exchange {
    const char *body;
    size_t left;
    int32_t id;
    int http_status, status;
    size_t received;
    char message[100];
    bool closed;
};

static nghttp2_session *client;
static struct grpc_connection *server;
static struct grpc_call *taken; /* the last call that the server handed over */

static ssize_t on_body_wanted(nghttp2_session *session, int32_t id, uint8_t *to, size_t room,
                              uint32_t *flags, nghttp2_data_source *source, void *arg)
{
    (void)session, (void)id, (void)arg;
    struct exchange *exchange = source->ptr;
    size_t len = exchange->left < room ? exchange->left : room;
    memcpy(to, exchange->body, len);
    exchange->body += len;
    exchange->left -= len;
    *flags |= exchange->left == 0 ? NGHTTP2_DATA_FLAG_EOF : 0;
    return (ssize_t)len;
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name,
                     size_t name_len, const uint8_t *value, size_t value_len, uint8_t flags,
                     void *arg)
{
    (void)name_len, (void)value_len, (void)flags, (void)arg;
    struct exchange *exchange = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
    int number = (int)strtol((const char *)value, NULL, 10);
    if (str_equal((const char *)name, ":status"))
        exchange->http_status = number;
    else if (str_equal((const char *)name, "grpc-status"))
        exchange->status = number;
    else if (str_equal((const char *)name, "grpc-message"))
        str_fill(exchange->message, sizeof(exchange->message), (const char *)value);
    return 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t id, const uint8_t *data,
                   size_t len, void *arg)
{
    (void)flags, (void)arg;
    struct exchange *exchange = nghttp2_session_get_stream_user_data(session, id);
    assert_int_equal(data[len - 1], (exchange->received + len - 1) % 251);
    exchange->received += len;
    return 0;
}

static int on_closed(nghttp2_session *session, int32_t id, uint32_t error, void *arg)
{
    (void)error, (void)arg;
    ((struct exchange *)nghttp2_session_get_stream_user_data(session, id))->closed = true;
    return 0;
}

static const struct grpc_method *find(const char *path)
{
    static const struct grpc_method method = {.path = "/Service/Method"};
    return str_equal(path, method.path) ? &method : NULL;
}

static int on_call(void *arg, struct grpc_call *call, struct err *err)
{
    (void)arg, (void)err;
    taken = call;
    return 0;
}

static int set_up(void **state)
{
    (void)state;
    static const struct grpc_service service = {.find = find};
    nghttp2_session_callbacks *callbacks;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_closed);
    nghttp2_session_client_new(&client, callbacks, NULL);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(client, NGHTTP2_FLAG_NONE, NULL, 0);
    server = grpc_connection_new(&service, on_call, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    nghttp2_session_del(client);
    if (server)
        grpc_connection_free(server);
    return 0;
}

/* Carry bytes both ways until neither side has more. */
static void pump(void)
{
    for (bool moved = true; moved;) {
        cleanup_buf struct buf out = BUF_INIT;
        const uint8_t *data;
        ssize_t len = nghttp2_session_mem_send(client, &data);
        assert_true(len == 0 || grpc_connection_receive(server, data, (size_t)len));
        assert_true(grpc_connection_output(server, &out));
        if (out.len > 0)
            assert_int_equal(nghttp2_session_mem_recv(client, (uint8_t *)out.data, out.len),
                             out.len);
        moved = len > 0 || out.len > 0;
    }
}

/* Send a request in which the header @name, which may be NULL, is @value. */
static void request(struct exchange *exchange, const char *name, const char *value,
                    const char *body, size_t len)
{
    nghttp2_nv headers[] = {
        grpc_header(":method", "POST"),
        grpc_header(":scheme", "http"),
        grpc_header(":path", "/Service/Method"),
        grpc_header(":authority", "/run/wherry-cri/cri.sock"), /* as older Go clients send it */
        grpc_header("content-type", "application/grpc"),
        grpc_header("grpc-timeout", "1H"),
    };
    for (size_t i = 0; name && i < ARRAY_SIZE(headers); i++)
        if (str_equal((const char *)headers[i].name, name))
            headers[i] = grpc_header(name, value);
    *exchange = (struct exchange){.body = body, .left = len, .status = -1};
    taken = NULL;
    exchange->id = nghttp2_submit_request(
        client, NULL, headers, ARRAY_SIZE(headers),
        &(nghttp2_data_provider){.source.ptr = exchange, .read_callback = on_body_wanted},
        exchange);
    pump();
}

static struct grpc_call *begin(struct exchange *exchange)
{
    request(exchange, NULL, NULL, "\0\0\0\0\1x", 6);
    check(taken);
    return taken;
}

/* The connection does not look into a response. */
static void respond(struct grpc_call *call, size_t len)
{
    char pattern[251];
    for (size_t i = 0; i < sizeof(pattern); i++)
        pattern[i] = (char)i;
    while (call->response.len < len)
        buf_append(&call->response, pattern, sizeof(pattern));
    call->response.len = len;
    grpc_connection_finish(call);
}

static bool is_canceled(const struct grpc_call *call)
{
    return poll(&(struct pollfd){.fd = call->cancel_fd, .events = POLLIN}, 1, 0) == 1;
}

static void test_bad_requests_are_refused_and_the_connection_stays(void **state)
{
    (void)state;
    static const struct {
        const char *name, *value, *body;
        size_t len;
        int http_status, status;
    } rows[] = {
        {":method", "GET", "", 0, 405, 3},
        {"content-type", "application/grpc-web", "\0\0\0\0\0", 5, 415, 3},
        {":path", "/Service/Other", "\0\0\0\0\0", 5, 200, 12},
        {"grpc-timeout", "5", "\0\0\0\0\0", 5, 200, 3},
        {"grpc-timeout", "123456789S", "\0\0\0\0\0", 5, 200, 3},
        {NULL, NULL, "", 0, 200, 3},
        {NULL, NULL, "\0\0\0", 3, 200, 3},
        {NULL, NULL, "\0\0\0\0\2x", 6, 200, 3},
        {NULL, NULL, "\0\0\0\0\0\0\0\0\0\0", 10, 200, 3},
        {NULL, NULL, "\1\0\0\0\1x", 6, 200, 12},
        {NULL, NULL, "\0\1\0\0\1", 5, 200, 8},
        {NULL, NULL, "\0\xff\xff\xff\xff", 5, 200, 8},
    };
    struct exchange exchange;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        request(&exchange, rows[i].name, rows[i].value, rows[i].body, rows[i].len);
        assert_true(exchange.closed && !taken);
        assert_int_equal(exchange.http_status, rows[i].http_status);
        assert_int_equal(exchange.status, rows[i].status);
    }
    struct grpc_call *call = begin(&exchange);
    err_set(&call->err, ERR_NOTFOUND, "100%% caf\xc3\xa9\n ");
    grpc_connection_finish(call);
    pump();
    assert_int_equal(exchange.status, 5);
    assert_string_equal(exchange.message, "100%25 caf%C3%A9%0A%20");
}

static void test_large_responses_wait_for_the_client_up_to_a_limit(void **state)
{
    (void)state;
    struct exchange exchanges[5];
    struct grpc_call *calls[ARRAY_SIZE(exchanges)];
    for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
        calls[i] = begin(&exchanges[i]);
    for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
        respond(calls[i], 15 << 20);
    pump();
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(exchanges[i].received, 15 << 20);
        assert_int_equal(exchanges[i].status, 0);
    }
    assert_int_equal(exchanges[4].status, 8);
    respond(begin(&exchanges[4]), 5 << 20);
    pump();
    assert_int_equal(exchanges[4].status, 0);
}

static void test_a_deadline_answers_before_the_handler_does(void **state)
{
    (void)state;
    struct exchange exchange;
    struct grpc_call *call = begin(&exchange);
    int64_t deadline_ms = grpc_connection_expire(server, clock_boot_ms());
    assert_in_range(deadline_ms - clock_boot_ms(), 1800000, 3600000);
    assert_false(is_canceled(call));
    assert_true(grpc_connection_expire(server, deadline_ms) == INT64_MAX);
    assert_true(is_canceled(call));
    pump();
    assert_int_equal(exchange.status, 4);
    respond(call, 100);
    pump();
    assert_int_equal(exchange.received, 0);
}

static void test_a_call_outlives_its_stream_and_connection(void **state)
{
    (void)state;
    struct exchange first, second;
    struct grpc_call *reset = begin(&first), *orphan = begin(&second);
    nghttp2_submit_rst_stream(client, NGHTTP2_FLAG_NONE, first.id, NGHTTP2_CANCEL);
    pump();
    assert_true(is_canceled(reset) && !is_canceled(orphan));
    grpc_connection_free(steal(&server));
    assert_true(is_canceled(orphan));
    assert_memory_equal(orphan->request.data, "\0\0\0\0\1x", 6);
    respond(reset, 100);
    respond(orphan, 100);
}

int main(void)
{
#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(test_bad_requests_are_refused_and_the_connection_stays),
        CASE(test_large_responses_wait_for_the_client_up_to_a_limit),
        CASE(test_a_deadline_answers_before_the_handler_does),
        CASE(test_a_call_outlives_its_stream_and_connection),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
