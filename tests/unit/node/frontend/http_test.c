/* SPDX-License-Identifier: Apache-2.0 */
/* The HTTP server on a unix socket. The client runs the server's loop. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

#include <errno.h>
#include <setjmp.h>
#include <sys/resource.h>
#include <sys/un.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    BLOCK = 8192,
    LARGE = 8 << 20,
    BUFFERED_MAX = 2 << 20
};

static const char block[BLOCK];
static struct {
    char dir[32];
    uv_loop_t loop;
    struct http *http;
    struct http_request *request;
    size_t bytes;
    int closed;
    struct buf heard;
} t;

/* --- the server ---------------------------------------------------------------------------- */

static void on_close(void *arg)
{
    (void)arg;
    t.closed++;
}

static void pour(void *arg)
{
    while (t.bytes < LARGE) {
        t.bytes += BLOCK;
        if (!http_write(arg, block, BLOCK))
            return;
    }
    http_end(arg);
}

static void count(void *arg, const void *data, size_t len)
{
    (void)arg, (void)data;
    t.bytes += len;
}

static void echo(void *arg, const void *data, size_t len)
{
    http_write(arg, data, len);
}

static void say_bye(void *arg)
{
    http_write(arg, "bye", 3);
    http_end(arg);
}

static void describe(void *arg)
{
    struct buf body = BUF_INIT;
    size_t len;
    buf_printf(&body, "<%s|%s|%s|%s>", http_path(arg), str_or_empty(http_query(arg, "q")),
               http_token(arg), http_body(arg, &len));
    http_add_header(arg, "Path", http_path(arg));
    http_answer(arg, 200, "text/plain", &body);
}

static bool is_upload(void *arg, const struct http_request *r)
{
    (void)arg;
    return str_equal(http_method(r), "PUT");
}

static void on_request(void *arg, struct http_request *r)
{
    static const struct http_events stream = {.on_room = pour, .on_close = on_close};
    static const struct http_events upload = {count, describe, NULL, on_close};
    static const struct http_events raw = {echo, say_bye, NULL, on_close};
    const char *path = http_path(r);
    (void)arg;
    t.request = r;
    if (str_equal(path, "/pour") || str_equal(path, "/quiet")) {
        http_watch(r, &stream, r);
        http_stream(r, 200, "text/plain");
        if (str_equal(path, "/pour"))
            pour(r);
    } else if (str_equal(path, "/upload")) {
        http_watch(r, &upload, r);
    } else if (http_wants_upgrade(r, "tcp")) {
        http_watch(r, &raw, r);
        http_upgrade(r, "tcp");
    } else if (!str_equal(path, "/later")) {
        describe(r);
    }
}

static int start(void **state)
{
    (void)state;
    memset(&t, 0, sizeof(t));
    str_fill(t.dir, sizeof(t.dir), "/tmp/wherry-http-XXXXXX");
    check(mkdtemp(t.dir) && uv_loop_init(&t.loop) == 0);
    cleanup_free char *listen = str_printf("unix:%s/s", t.dir);
    struct http_config config = {.loop = &t.loop,
                                 .listen = listen,
                                 .is_upload = is_upload,
                                 .on_request = on_request,
                                 .patience_ms = 3600000};
    struct err err;
    return http_start(&config, &t.http, &err);
}

static int stop(void **state)
{
    (void)state;
    http_stop(t.http);
    uv_run(&t.loop, UV_RUN_DEFAULT);
    buf_release(&t.heard);
    return uv_loop_close(&t.loop) | rmdir(t.dir);
}

/* --- the client ---------------------------------------------------------------------------- */

/* Run the server until it has nothing to do. */
static void settle(void)
{
    for (int quiet = 0; quiet < 2; quiet = t.http->queue ? 0 : quiet + 1)
        uv_run(&t.loop, UV_RUN_NOWAIT);
}

/* Returns how much the server took. */
static size_t put(int fd, const void *data, size_t len)
{
    ssize_t n = send(fd, data, len, MSG_NOSIGNAL);
    settle();
    return n > 0 ? (size_t)n : 0;
}
#define SAY(fd, text) put(fd, text, sizeof(text) - 1)

static size_t put_zeros(int fd, size_t len)
{
    size_t sent = 0;
    for (size_t n = 1; n > 0 && sent < len; sent += n)
        n = put(fd, block, len - sent < BLOCK ? len - sent : BLOCK);
    return sent;
}

static int dial(const char *text)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    str_fill(address.sun_path, sizeof(address.sun_path), t.http->path);
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    check(fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0);
    put(fd, text, strlen(text));
    return fd;
}

/* Read all there is into t.heard. True: the server has closed. */
static bool hear(int fd)
{
    char data[BLOCK];
    ssize_t n;
    buf_reset(&t.heard);
    for (settle(); (n = recv(fd, data, sizeof(data), 0)) > 0; settle())
        buf_append(&t.heard, data, (size_t)n);
    return n == 0 || errno != EAGAIN;
}
#define HEARD(text) (t.heard.len > 0 && memmem(t.heard.data, t.heard.len, text, sizeof(text) - 1))

/* --- tests --------------------------------------------------------------------------------- */

static void test_requests_read_the_same_however_they_are_cut(void **state)
{
    static const char text[] =
        "POST /a%2Fb+?&q=x+%79%z HTTP/1.1\r\nHost: h\r\nEmpty:\r\nauthorization: bearer t \r\n"
        "Transfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\nTrailer: x\r\n\r\n"
        "HEAD /head HTTP/1.1\r\nHost: h\r\nEmpty: \r\n\r\n"
        "POST /h2 HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: "
        "1\r\n\r\nd"
        "GET /%0d%0aSet:%20x HTTP/1.0\n\n";
    (void)state;
    for (size_t piece = 1; piece < sizeof(text); piece++) {
        cleanup_close int fd = dial("");
        for (size_t at = 0; at < strlen(text); at += piece)
            put(fd, text + at, strnlen(text + at, piece));
        assert_true(hear(fd));
        assert_true(HEARD("</a/b+|x y%z|t|abc>") && HEARD("</h2|||d>"));
        assert_true(HEARD("Path: /head") && !HEARD("</head") && HEARD("Path: /  Set: x\r\n"));
    }
}

static void test_bad_requests_end_the_connection(void **state)
{
    cleanup_free char *long_head = str_printf("GET / HTTP/1.1\r\nHost: h\r\nA: %060000d", 0);
    const char *cases[][2] = {
        {"400", "hello"},
        {"400", "GET /a%00 HTTP/1.1\r\nHost: h"},
        {"400", "POST / HTTP/1.1\r\nHost: h\r\nContent-Length : 0"},
        {"400", "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\nContent-Length: 1"},
        {"400", "POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 0\r\nTransfer-Encoding: chunked"},
        {"400", "GET / HTTP/1.1"},
        {"400", "POST / HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\n1\r\nxAB0"},
        {"413", "POST / HTTP/1.1\r\nHost: h\r\nExpect: 100-continue\r\nContent-Length: 2000000"},
        {"431", long_head},
        {"200", "PUT /answered-early HTTP/1.1\r\nHost: h\r\nContent-Length: 99"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_close int fd = dial(cases[i][1]);
        SAY(fd, "\r\n\r\n");
        SAY(fd, "GET /next HTTP/1.1\r\nHost: h\r\n\r\n");
        assert_true(hear(fd) && !HEARD("/next"));
        assert_memory_equal(t.heard.data + strlen("HTTP/1.1 "), cases[i][0], 3);
    }
}

static void test_a_stream_goes_as_fast_as_it_is_read(void **state)
{
    (void)state;
    cleanup_close int fd =
        dial("GET /pour HTTP/1.1\r\nHost: h\r\n\r\nGET /next HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_in_range(t.bytes, 1, BUFFERED_MAX);
    assert_false(hear(fd));
    assert_true(t.heard.len > LARGE && HEARD("\r\n0\r\n\r\nHTTP/1.1 200") && HEARD("</next"));
    SAY(fd, "GET /quiet HTTP/1.1\r\nHost: h\r\n\r\n");
    http_abort(t.request);
    assert_true(hear(fd) && !HEARD("\r\n0\r\n"));
    cleanup_close int head = dial("HEAD /quiet HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_true(hear(head) && HEARD("200 OK"));
    assert_int_equal(t.closed, 1);
}

static void test_an_upload_goes_as_fast_as_it_is_taken(void **state)
{
    (void)state;
    cleanup_close int fd = dial("PUT /upload HTTP/1.1\r\nHost: h\r\nExpect: "
                                "100-continue\r\nContent-Length: 8388608\r\n\r\n");
    assert_true(!hear(fd) && HEARD("100 Continue"));
    http_pause(t.request, true);
    size_t sent = put_zeros(fd, LARGE);
    assert_true(sent < BUFFERED_MAX && t.bytes == 0);
    http_pause(t.request, false);
    settle();
    put_zeros(fd, LARGE - sent);
    assert_true(!hear(fd) && HEARD("</upload") && t.bytes == LARGE);
    SAY(fd, "PUT /upload HTTP/1.1\r\nHost: h\r\nContent-Length: 9\r\n\r\nhalf");
    shutdown(fd, SHUT_WR);
    assert_true(hear(fd) && t.heard.len == 0 && t.closed == 1);
}

static void test_a_client_may_close_its_half(void **state)
{
    (void)state;
    cleanup_close int raw = dial("POST / HTTP/1.1\r\nHost: h\r\nConnection: Upgrade\r\nUpgrade: "
                                 "tcp\r\nContent-Length: 2\r\n\r\n{}early");
    shutdown(raw, SHUT_WR);
    assert_true(hear(raw) && HEARD("HTTP/1.1 101") && HEARD("\r\n\r\nearlybye"));
    cleanup_close int fd = dial("GET /later HTTP/1.1\r\nHost: h\r\n\r\n");
    shutdown(fd, SHUT_WR);
    assert_false(hear(fd));
    describe(t.request);
    assert_true(hear(fd) && HEARD("</later"));
}

static void test_silent_clients_make_way_and_streams_stay(void **state)
{
    (void)state;
    size_t n = t.http->connections_max;
    cleanup_free int *fds = mem_alloc(n, sizeof(int));
    for (size_t i = 0; i < n; i++)
        fds[i] = dial(i == n / 2 ? "GET / HT" : "GET /quiet HTTP/1.1\r\nHost: h\r\n\r\n");
    cleanup_close int fd = dial("GET /new HTTP/1.1\r\nHost: h\r\n\r\n");
    assert_true(!hear(fd) && HEARD("</new"));
    assert_true(hear(fds[n / 2]) && t.closed == 0);
    for (size_t i = 0; i < n; i++)
        close(fds[i]);
    settle();
    assert_int_equal(t.closed, n - 1);
}

static void test_unfinished_bodies_share_one_limit(void **state)
{
    int fds[70];
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        fds[i] = dial("POST / HTTP/1.1\r\nHost: h\r\nContent-Length: 1048576\r\n\r\n");
        put_zeros(fds[i], HTTP_BODY_MAX - 1);
    }
    assert_true(hear(fds[0]) && !hear(fds[10]));
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        close(fds[i]);
    settle();
    assert_int_equal(t.http->held_bytes, 0);
}

static void test_a_stalled_client_is_dropped(void **state)
{
    (void)state;
    cleanup_close int quiet = dial("GET /quiet HTTP/1.1\r\nHost: h\r\n\r\n");
    t.http->config.patience_ms = 20;
    http_write(t.request, "x", 1);
    cleanup_close int deaf = dial("GET /pour HTTP/1.1\r\nHost: h\r\n\r\n");
    cleanup_close int slow = dial("GET / HTTP/1.1\r\nHost: h\r\nA: ");
    while (t.http->connections_n > 1) {
        usleep(2000);
        SAY(slow, "a");
    }
    assert_true(hear(slow) && t.heard.len == 0 && hear(deaf) && !hear(quiet));
}

int main(void)
{
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
#define TEST(name) cmocka_unit_test_setup_teardown(name, start, stop)
    const struct CMUnitTest tests[] = {
        TEST(test_requests_read_the_same_however_they_are_cut),
        TEST(test_bad_requests_end_the_connection),
        TEST(test_a_stream_goes_as_fast_as_it_is_read),
        TEST(test_an_upload_goes_as_fast_as_it_is_taken),
        TEST(test_a_client_may_close_its_half),
        TEST(test_silent_clients_make_way_and_streams_stay),
        TEST(test_unfinished_bodies_share_one_limit),
        TEST(test_a_stalled_client_is_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
