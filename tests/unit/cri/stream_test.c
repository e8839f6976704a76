/* SPDX-License-Identifier: Apache-2.0 */
/* The streaming server without containers: upgrades, tickets, terminal sizes, and its limits. */
#include "base/base.h"
#include "runtime/cri/stream/client.h"
#include "runtime/cri/stream/stream_server.h"
#include "runtime/cri/stream/terminal_size.h"
#include "runtime/cri/stream/tickets.h"
#include "runtime/cri/stream/upgrade.h"

#include <arpa/inet.h>
#include <setjmp.h>
#include <stdarg.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cmocka.h>

#define SPDY "Connection: Upgrade\r\nUpgrade: SPDY/3.1\r\n"
/* The key of RFC 6455's example. */
#define WEBSOCKET                                                                                  \
    "connection: keep-alive, upgrade\r\nupgrade: WebSocket\r\nSec-WebSocket-Version: 13\r\n"       \
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ== \r\n"
#define V4 "X-Stream-Protocol-Version: v4.channel.k8s.io\r\n"

static struct err err;

/* --- upgrades --------------------------------------------------------------------------------- */

/* The response to a request with @headers, which comes byte by byte, contains @wanted. */
static const struct stream_protocol *ask(const char *method, const char *headers, bool port_forward,
                                         const char *wanted)
{
    cleanup_free char *request =
        str_printf("%s /exec/token?a=b HTTP/1.1\r\nHost: x\r\n%s\r\n", method, headers);
    cleanup_buf struct buf response = BUF_INIT;
    struct upgrade *u = upgrade_new();
    size_t used = 0;
    for (const char *at = request; *at; at++)
        assert_int_equal(upgrade_feed(u, at, 1, &used), at[1] == '\0');
    assert_int_equal(used, 1);
    assert_string_equal(upgrade_path(u), "/exec/token");
    const struct stream_protocol *protocol = upgrade_accept(u, port_forward, &response);
    upgrade_free(u);
    if (!strstr(response.data, wanted))
        fail_msg("no '%s' in: %s", wanted, response.data);
    assert_int_equal(protocol != NULL, str_starts(response.data, "HTTP/1.1 101 "));
    return protocol;
}

static void test_upgrade_takes_the_first_protocol_that_it_speaks(void **unused)
{
    (void)unused;
    const struct stream_protocol *p = ask(
        "POST", SPDY "X-Stream-Protocol-Version: v9.channel.k8s.io\r\nEmpty:\r\n" V4, false, V4);
    assert_true(p->version == 4 && !p->websocket);
    p = ask("GET", SPDY "X-Stream-Protocol-Version: x, v2.channel.k8s.io,channel.k8s.io\r\n", false,
            "Upgrade: SPDY/3.1\r\n");
    assert_int_equal(p->version, 2);
    ask("POST", SPDY "X-Stream-Protocol-Version: portforward.k8s.io\r\n", true, "101");
    p = ask("GET", WEBSOCKET "Sec-WebSocket-Protocol: bearer.x, v4.base64.channel.k8s.io\r\n",
            false,
            "Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n"
            "Sec-WebSocket-Protocol: v4.base64.channel.k8s.io\r\n\r\n");
    assert_true(p->websocket && p->base64 && p->version == 4);
    assert_int_equal(ask("GET", WEBSOCKET, false, "xOo=\r\n\r\n")->version, 1);
}

static void test_upgrade_refusals(void **unused)
{
    (void)unused;
    ask("GET", V4, false, "400 Bad Request");
    ask("DELETE", SPDY V4, false, "expected GET or POST");
    ask("GET", "Connection: Upgrade\r\nUpgrade: h2c\r\n" V4, false, "expected an upgrade");
    ask("GET", "Connection: Upgrade\r\nUpgrade: websocket\r\n", false, "Sec-WebSocket-Key");
    ask("POST", SPDY, false, "403 Forbidden");
    ask("POST", SPDY V4, true, "supported: portforward.k8s.io\n");
    ask("GET", WEBSOCKET "Sec-WebSocket-Protocol: chat\r\n", false, "403 Forbidden");
}

static int feed_once(const char *text, size_t *ret_used)
{
    struct upgrade *u = upgrade_new();
    int rv = upgrade_feed(u, text, strlen(text), ret_used);
    upgrade_free(u);
    return rv;
}

static void test_upgrade_finds_the_end_of_the_request(void **unused)
{
    (void)unused;
    static const char *const requests[] = {
        "POST / HTTP/1.1\r\n" SPDY "Content-Length: 0\r\n\r\nframes",
        "POST / HTTP/1.1\r\n" SPDY "Content-Length: 4\r\n\r\nbodyframes",
        "POST / HTTP/1.1\r\n" SPDY "Transfer-Encoding: chunked\r\n\r\n0\r\n\r\nframes"};
    size_t used = 0;
    for (size_t i = 0; i < ARRAY_SIZE(requests); i++) {
        assert_int_equal(feed_once(requests[i], &used), 1);
        assert_string_equal(requests[i] + used, "frames");
    }
    assert_int_equal(feed_once("\x16\3\1 TLS", &used), ERR_INVALID);
    cleanup_free char *large =
        str_printf("GET / HTTP/1.1\r\nA: %0*d\r\n\r\n", UPGRADE_REQUEST_MAX, 0);
    assert_int_equal(feed_once(large, &used), ERR_TOOBIG);
}

/* --- tickets and terminal sizes --------------------------------------------------------------- */

static struct ticket *new_ticket(void)
{
    return mem_alloc(1, sizeof(struct ticket));
}

static void test_a_ticket_works_once_and_not_for_long(void **unused)
{
    (void)unused;
    struct tickets tickets = {0};
    struct ticket *first = new_ticket(), *second = new_ticket();
    assert_int_equal(tickets_add(&tickets, first, 1000, &err), 0);
    assert_int_equal(tickets_add(&tickets, second, 1000, &err), 0);
    cleanup_free char *path = str_copy(first->path), *other = str_copy(second->path);
    cleanup_free char *longer = str_printf("%s0", path), *shorter = str_printf("%.37s", path);
    assert_string_not_equal(path, other);
    assert_null(tickets_take(&tickets, longer, 1000));
    assert_null(tickets_take(&tickets, shorter, 1000));
    assert_ptr_equal(tickets_take(&tickets, path, 999 + TICKET_LIFE_MS), first);
    ticket_free(first);
    assert_null(tickets_take(&tickets, path, 999 + TICKET_LIFE_MS));
    assert_null(tickets_take(&tickets, other, 1000 + TICKET_LIFE_MS));
    assert_null(tickets.first);
}

static void test_tickets_are_limited_until_they_expire(void **unused)
{
    (void)unused;
    struct tickets tickets = {0};
    for (int i = 0; i < TICKETS_MAX; i++)
        assert_int_equal(tickets_add(&tickets, new_ticket(), 0, &err), 0);
    assert_int_equal(tickets_add(&tickets, new_ticket(), 1, &err), ERR_NOSPACE);
    assert_int_equal(tickets_add(&tickets, new_ticket(), TICKET_LIFE_MS, &err), 0);
    tickets_release(&tickets);
}

static bool resize(struct terminal_size *size, const char *text)
{
    return terminal_size_feed(size, (const unsigned char *)text, strlen(text));
}

static void test_terminal_size(void **unused)
{
    (void)unused;
    struct terminal_size size = {0};
    assert_true(resize(&size, "{\"Width\":1,\"Height\":2}\n{\"Width\":80,\"Height\":24}\n{\"hei"));
    assert_true(size.columns == 80 && size.rows == 24);
    assert_true(resize(&size, "ght\": 50, \"width\": 132}"));
    cleanup_free char *large = str_printf("{\"Width\":1,%*s\"Height\":1}", 500, "");
    assert_false(resize(&size, large));
    assert_false(resize(&size, "}{\"Width\":65536,\"Height\":1}{\"Width\":-1,\"Height\":1}"));
    assert_false(resize(&size, "{\"Width\":\"1\",\"Height\":1}{\"Width\":1}[]}"));
    assert_true(size.columns == 132 && size.rows == 50);
}

/* --- the server ------------------------------------------------------------------------------- */

static void wait_for_the_end(void *arg, struct client *client, const struct ticket *ticket)
{
    struct pollfd fds[CLIENT_FDS];
    (void)ticket;
    if (arg)
        client->idle_ms = *(int64_t *)arg;
    for (client_flush(client); !client->gone && !client->stopping; client_flush(client))
        client_wait(client, fds, ARRAY_SIZE(fds), true, 0);
}

/* Connect to the server at @url, and send a request for it unless @silent. */
static int connect_to(const char *url, bool silent)
{
    char *path;
    assert_true(str_starts(url, "http://127.0.0.1:"));
    long port = strtol(url + strlen("http://127.0.0.1:"), &path, 10);
    struct sockaddr_in to = {.sin_family = AF_INET,
                             .sin_port = htons((uint16_t)port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(connect(fd, (struct sockaddr *)&to, sizeof(to)), 0);
    if (!silent)
        dprintf(fd, "POST %s HTTP/1.1\r\n" SPDY V4 "\r\n", path);
    return fd;
}

static int status_of(int fd)
{
    char response[1024] = "";
    assert_true(read(fd, response, sizeof(response) - 1) > 12);
    return (int)strtol(response + strlen("HTTP/1.1 "), NULL, 10);
}

static char *new_url(struct stream_server *server)
{
    char *url = NULL;
    assert_int_equal(stream_server_offer(server, new_ticket(), &url, &err), 0);
    return url;
}

static void expect_closed(int fd)
{
    assert_int_equal(read(fd, &(char){0}, 1), 0);
    close(fd);
}

/* On a busy machine, its threads may need more than one try. */
static void close_server(struct stream_server *server)
{
    for (int tries = 0; !stream_server_close(server); tries++)
        assert_true(tries < 20);
}

static void test_server_addresses(void **unused)
{
    (void)unused;
    static const char *const invalid[] = {"",          "localhost:0",     ":0",    "127.0.0.1:x",
                                          "0.0.0.0:0", "127.0.0.1:65536", "[::]:0"};
    struct stream_server *server = NULL, *second = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_int_equal(stream_server_open(invalid[i], NULL, NULL, &server, &err), ERR_INVALID);
    assert_int_equal(stream_server_open("127.0.0.1:0", NULL, NULL, &server, &err), 0);
    cleanup_free char *url = new_url(server);
    char address[32];
    assert_int_equal(sscanf(url, "http://%31[^/]", address), 1);
    assert_int_not_equal(stream_server_open(address, NULL, NULL, &second, &err), 0);
    assert_non_null(strstr(err.msg, address));
    close_server(server);
}

static void test_silent_connections_keep_nobody_out(void **unused)
{
    (void)unused;
    struct stream_server *server = NULL;
    int silent[STREAM_REQUESTS_MAX + 1];
    assert_int_equal(stream_server_open("127.0.0.1:0", wait_for_the_end, NULL, &server, &err), 0);
    cleanup_free char *url = new_url(server);
    for (size_t i = 0; i < ARRAY_SIZE(silent); i++)
        silent[i] = connect_to(url, true);
    int first = connect_to(url, false);
    assert_int_equal(status_of(first), 101);
    int again = connect_to(url, false);
    assert_int_equal(status_of(again), 404);
    expect_closed(again);
    close_server(server);
    expect_closed(first);
    for (size_t i = 0; i < ARRAY_SIZE(silent); i++)
        expect_closed(silent[i]);
}

static void test_sessions_are_limited(void **unused)
{
    (void)unused;
    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
    struct stream_server *server = NULL;
    int fds[STREAM_SESSIONS_MAX + 1];
    assert_int_equal(stream_server_open("127.0.0.1:0", wait_for_the_end, NULL, &server, &err), 0);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        cleanup_free char *url = new_url(server);
        fds[i] = connect_to(url, false);
        assert_int_equal(status_of(fds[i]), i < STREAM_SESSIONS_MAX ? 101 : 429);
    }
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        close(fds[i]);
    close_server(server);
}

static void test_an_idle_session_is_ended(void **unused)
{
    (void)unused;
    struct stream_server *server = NULL;
    int64_t idle_ms = 50;
    assert_int_equal(stream_server_open("127.0.0.1:0", wait_for_the_end, &idle_ms, &server, &err),
                     0);
    cleanup_free char *url = new_url(server);
    int fd = connect_to(url, false);
    assert_int_equal(status_of(fd), 101);
    expect_closed(fd);
    close_server(server);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_upgrade_takes_the_first_protocol_that_it_speaks),
        cmocka_unit_test(test_upgrade_refusals),
        cmocka_unit_test(test_upgrade_finds_the_end_of_the_request),
        cmocka_unit_test(test_a_ticket_works_once_and_not_for_long),
        cmocka_unit_test(test_tickets_are_limited_until_they_expire),
        cmocka_unit_test(test_terminal_size),
        cmocka_unit_test(test_server_addresses),
        cmocka_unit_test(test_silent_connections_keep_nobody_out),
        cmocka_unit_test(test_sessions_are_limited),
        cmocka_unit_test(test_an_idle_session_is_ended),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
