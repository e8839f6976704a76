/* SPDX-License-Identifier: Apache-2.0 */
/* Which connections a draining task waits for, by the kernel's counters. */
#include "node/task/network/open_requests.h"

#include "base/base.h"
#include "runtime/net/tcp_connections.h"

#include <setjmp.h>

#include <cmocka.h>

#define CONNECTION(in, out, received, sent, ...)                                                   \
    {                                                                                              \
        .segments_in = (in), .segments_out = (out), .received_ago_ms = (received),                 \
        .sent_ago_ms = (sent), __VA_ARGS__                                                         \
    }
#define AGAIN(...) __VA_ARGS__, __VA_ARGS__, __VA_ARGS__

/* One connection at three updates, a second apart; 'B' where it is busy. */
static const struct {
    const char *what, *expected;
    struct tcp_connection at[3];
} cases[] = {
    {"an idle keep-alive connection", "---", {AGAIN(CONNECTION(1, 1, 2000, 1990))}},
    {"a connection that was opened in advance",
     "B--",
     {CONNECTION(0, 0, 10, 10), CONNECTION(0, 0, 1010, 1010), CONNECTION(0, 0, 2010, 2010)}},
    {"a slow first request", "BBB", {AGAIN(CONNECTION(1, 0, 2000, 2000))}},
    {"a slow second request, then its response",
     "BB-",
     {CONNECTION(2, 4, 100, 900), CONNECTION(2, 5, 1100, 100), CONNECTION(2, 5, 2100, 1100)}},
    {"a request in the same tick as the last response",
     "BBB",
     {AGAIN(CONNECTION(2, 1, 900, 900, .acked_ago_ms = 900, .acks_in = 1, .response_late = true))}},
    {"a request in the same tick as a response of several segments",
     "BBB",
     {AGAIN(CONNECTION(2, 4, 900, 900, .acked_ago_ms = 900, .response_late = true))}},
    {"a request of several segments, answered and acknowledged in the same tick",
     "---",
     {AGAIN(CONNECTION(3, 1, 900, 900, .acked_ago_ms = 900, .acks_in = 1))}},
    {"requests of several segments, one right after the other",
     "BB-",
     {CONNECTION(20, 9, 3500, 3500, .acked_ago_ms = 3500, .acks_in = 1),
      CONNECTION(20, 9, 4500, 4500, .acked_ago_ms = 4500, .acks_in = 1),
      CONNECTION(20, 9, 5500, 5500, .acked_ago_ms = 5500, .acks_in = 1)}},
    {"a response in the same tick as its request",
     "---",
     {AGAIN(CONNECTION(2, 1, 900, 900, .acked_ago_ms = 860))}},
    {"a request that the server has not read",
     "BBB",
     {AGAIN(CONNECTION(1, 1, 900, 800, .unread_bytes = 80))}},
    {"an upload",
     "BBB",
     {CONNECTION(10, 1, 0, 900), CONNECTION(20, 1, 0, 1900), CONNECTION(30, 1, 0, 2900)}},
    {"a streamed response",
     "BBB",
     {CONNECTION(1, 10, 900, 50), CONNECTION(1, 20, 1900, 50), CONNECTION(1, 30, 2900, 50)}},
    {"a response that sends a piece every second",
     "BB-",
     {CONNECTION(1, 4, 3900, 900), CONNECTION(1, 5, 4900, 900), CONNECTION(1, 5, 6900, 2900)}},
    {"a finished download on a keep-alive connection",
     "---",
     {AGAIN(CONNECTION(1, 999, 9000, 900))}},
    {"a long download to a slow client",
     "BBB",
     {AGAIN(CONNECTION(1, 99, 90000, 2000, .unacked_bytes = 9000))}},
    {"a download to a client that is gone",
     "---",
     {AGAIN(CONNECTION(1, 99, 9000, 2000, .unacked_bytes = 9000, .retransmits = 5))}},
    {"a pooled connection in steady use",
     "BB-",
     {CONNECTION(10, 9, 0, 4), CONNECTION(20, 19, 0, 4), CONNECTION(30, 29, 0, 4)}},
    {"an idle connection that gets a slow request",
     "-BB",
     {CONNECTION(1, 1, 900, 890), CONNECTION(2, 1, 100, 1890), CONNECTION(2, 1, 1100, 2890)}},
    {"an idle connection that gets quick requests",
     "---",
     {CONNECTION(1, 1, 900, 890), CONNECTION(2, 2, 20, 10), CONNECTION(3, 3, 20, 10)}},
    {"an old subscription", "---", {AGAIN(CONNECTION(1, 99, 90000, 10))}},
    {"a blocking read of Redis",
     "B--",
     {CONNECTION(2, 1, 4500, 9000, .port = 6379), CONNECTION(2, 1, 5500, 10000, .port = 6379),
      CONNECTION(2, 1, 6500, 11000, .port = 6379)}},
};

static void only_connections_with_a_request_under_way_are_busy(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct open_requests requests = {0};
        char busy[4] = "";
        for (int64_t k = 0; k < 3; k++)
            busy[k] = open_requests_update(&requests, &cases[i].at[k], 1, k * 1000) ? 'B' : '-';
        open_requests_release(&requests);
        if (strcmp(busy, cases[i].expected) != 0)
            fail_msg("%s: %s, expected %s", cases[i].what, busy, cases[i].expected);
    }
}

static void a_database_has_a_shorter_limit_than_other_servers(void **state)
{
    (void)state;
    const struct tcp_connection uploads[] = {CONNECTION(9, 0, 0, 900, .id = 2, .port = 5432),
                                             CONNECTION(9, 0, 0, 900, .id = 1, .port = 80)};
    struct open_requests requests = {0};
    assert_int_equal(open_requests_update(&requests, uploads, 2, OPEN_QUERY_MS - 1), 2);
    assert_int_equal(open_requests_update(&requests, uploads, 2, OPEN_QUERY_MS), 1);
    assert_int_equal(open_requests_update(&requests, uploads, 2, OPEN_REQUEST_MS), 0);
    open_requests_release(&requests);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_connections_with_a_request_under_way_are_busy),
        cmocka_unit_test(a_database_has_a_shorter_limit_than_other_servers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
