/* SPDX-License-Identifier: Apache-2.0 */
/* Real connections on which both sides speak within one tick of the kernel. */
#include "node/task/network/open_requests.h"

#include "base/base.h"
#include "runtime/net/tcp_connections.h"
#include "tests/unit/obstacle.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <setjmp.h>
#include <unistd.h>

#include <cmocka.h>

#define ADDRESS "192.0.2.1" /* connections over 127.0.0.1 are not listed */

enum {
    CONNECTIONS = 8, /* some may straddle a tick */
};

static void pass(int from, int to)
{
    char byte = 'x';
    assert_int_equal(write(from, &byte, 1), 1);
    assert_int_equal(read(to, &byte, 1), 1);
}

/* How many connections are busy after each has carried @segments: '>' to the server, '<' back. */
static size_t busy_after(const char *segments)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = inet_addr(ADDRESS)};
    socklen_t len = sizeof(at);
    int clients[CONNECTIONS], servers[CONNECTIONS];
    cleanup_close int listener = socket(AF_INET, SOCK_STREAM, 0);
    assert_int_equal(bind(listener, (struct sockaddr *)&at, len), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&at, &len), 0);
    for (size_t i = 0; i < CONNECTIONS; i++) {
        clients[i] = socket(AF_INET, SOCK_STREAM, 0);
        assert_int_equal(connect(clients[i], (struct sockaddr *)&at, len), 0);
        servers[i] = accept(listener, NULL, NULL);
        setsockopt(clients[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        setsockopt(servers[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
        for (const char *s = segments; *s; s++)
            pass(*s == '>' ? clients[i] : servers[i], *s == '>' ? servers[i] : clients[i]);
    }
    usleep((OPEN_PAUSE_MS + 100) * 1000); /* until then, a response may still go on */

    cleanup_free struct tcp_connection *connections = NULL;
    struct open_requests requests = {0};
    struct err err;
    size_t n;
    assert_int_equal(tcp_connections_read("/proc/self/ns/net", &connections, &n, &err), 0);
    assert_int_equal(n, CONNECTIONS);
    const size_t busy = open_requests_update(&requests, connections, n, 0);
    open_requests_release(&requests);
    for (size_t i = 0; i < CONNECTIONS; i++) {
        close(clients[i]);
        close(servers[i]);
    }
    return busy;
}

static void an_answered_request_of_several_segments_is_done(void **state)
{
    (void)state;
    assert_int_equal(busy_after(">>><"), 0);
}

static void a_request_right_after_a_response_is_under_way(void **state)
{
    (void)state;
    assert_int_equal(busy_after("><>"), CONNECTIONS);
}

static void a_request_right_after_a_response_of_several_segments_is_under_way(void **state)
{
    (void)state;
    assert_int_equal(busy_after("><<<>"), CONNECTIONS);
}

static int enter_network(void **state)
{
    static const char script[] = "ip link set lo up && ip address add " ADDRESS "/32 dev lo";
    (void)state;
    return unshare(CLONE_NEWNET) < 0 ? -1 : system(script);
}

int main(void)
{
    if (obstacle_reported())
        return 0;
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_answered_request_of_several_segments_is_done),
        cmocka_unit_test(a_request_right_after_a_response_is_under_way),
        cmocka_unit_test(a_request_right_after_a_response_of_several_segments_is_under_way),
    };
    return cmocka_run_group_tests(tests, enter_network, NULL);
}
