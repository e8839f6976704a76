/* SPDX-License-Identifier: Apache-2.0 */
/* Calls to other members: each ends exactly once, whatever the other side does. The bus is replaced
 * at link time. */
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/cluster/peers/unresponsive.h"
#include "node/common/daemon.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/time/clock.h"
#include "tests/unit/node/controllers.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static int send_code;
static int64_t sent_to;
static int64_t sent_id;

struct link bus_link(const struct bus *bus, int64_t id)
{
    (void)bus, (void)id;
    return (struct link){0};
}

int bus_send(struct bus *bus, int64_t to, enum bus_kind kind, bool bulk, const void *data,
             size_t len)
{
    struct call call;
    struct err err;
    (void)bus;
    assert_int_equal(kind, BUS_CALL);
    assert_false(bulk);
    assert_int_equal(record_decode(&call_type, data, len, false, &call, &err), 0);
    assert_true(call.forwarded);
    sent_to = to;
    sent_id = call.id;
    record_release(&call_type, &call);
    return send_code;
}

struct end {
    int times;
    int code;
    int64_t reply_code;
};

static void on_end(void *arg, const struct err *err, const struct reply *reply)
{
    struct end *e = arg;
    e->times++;
    e->code = err->code;
    e->reply_code = err->code == 0 ? reply->code : -1;
}

static struct daemon d;
static struct reach_parts reach_parts;

static int setup(void **state)
{
    (void)state;
    log_set_level(LOG_LEVEL_ERROR);
    memset(&d, 0, sizeof(d));
    d.reach = &reach_parts;
    send_code = 0;
    uv_loop_init(&d.loop);
    d.reach->forward = forward_new(&d);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    return end_controllers(&d);
}

static int64_t call_n2(struct end *e, int64_t timeout_ms)
{
    struct call call = {.verb = (char[]){"logs.read"}};
    return forward_call(d.reach->forward, 2, &call, timeout_ms, on_end, e);
}

static void reply(int64_t from, int64_t id, int64_t code)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct reply r = {.id = id, .code = code};
    record_encode(&reply_type, &r, &out);
    forward_on_reply(d.reach->forward, from, out.data, out.len);
}

static void run_until(const struct end *e, int64_t within_ms)
{
    int64_t limit = clock_boot_ms() + within_ms;
    while (e->times == 0 && clock_boot_ms() < limit)
        uv_run(&d.loop, UV_RUN_ONCE);
    assert_int_equal(e->times, 1);
}

static void a_reply_ends_it_once(void **state)
{
    (void)state;
    struct end e = {0};
    call_n2(&e, 1000);
    assert_int_equal(sent_to, 2);
    reply(2, sent_id, 5);
    reply(2, sent_id, 6);
    assert_int_equal(e.times, 1);
    assert_int_equal(e.code, 0);
    assert_int_equal(e.reply_code, 5);
}

static void an_answer_to_an_earlier_process_is_none_to_us(void **state)
{
    (void)state;
    static struct end before; /* its call ends with the daemon */
    struct end now = {0};
    call_n2(&before, 1000);
    int64_t earlier = sent_id;
    d.reach->forward = forward_new(&d);
    call_n2(&now, 1000);
    reply(2, earlier, 5);
    assert_int_equal(now.times, 0);
    reply(2, sent_id, 6);
    assert_int_equal(now.times, 1);
    assert_int_equal(now.reply_code, 6);
}

static void only_who_was_asked_may_answer(void **state)
{
    (void)state;
    struct end e = {0};
    call_n2(&e, 1000);
    reply(3, sent_id, 5);
    reply(2, sent_id + 1, 5);
    forward_on_reply(d.reach->forward, 2, "garbage", 7);
    forward_on_reply(d.reach->forward, 2, "", 0);
    assert_int_equal(e.times, 0);
    reply(2, sent_id, 0);
    assert_int_equal(e.times, 1);
}

static void who_is_not_connected_was_not_asked(void **state)
{
    (void)state;
    struct end e = {0};
    send_code = ERR_UNAVAILABLE;
    call_n2(&e, 1000);
    assert_int_equal(e.times, 0); /* never inside the call that asks */
    run_until(&e, 20000);
    assert_int_equal(e.code, ERR_UNAVAILABLE);
}

static void a_daemon_that_has_just_started_waits_for_the_connection(void **state)
{
    (void)state;
    struct end e = {0};
    send_code = ERR_UNAVAILABLE;
    call_n2(&e, 60000);
    const int64_t id = sent_id;
    uv_run(&d.loop, UV_RUN_ONCE);
    forward_on_down(d.reach->forward, 2);
    send_code = 0;
    sent_id = 0;
    forward_on_up(d.reach->forward, 3);
    assert_int_equal(sent_id, 0);
    forward_on_up(d.reach->forward, 2);
    assert_int_equal(sent_id, id);
    sent_id = 0;
    forward_on_up(d.reach->forward, 2);
    assert_int_equal(sent_id, 0);
    reply(2, id, 5);
    assert_int_equal(e.times, 1);
    assert_int_equal(e.reply_code, 5);
}

static void silence_has_a_deadline(void **state)
{
    (void)state;
    struct end e = {0};
    struct end at_once = {0};
    call_n2(&e, 100);
    call_n2(&at_once, -5);
    run_until(&e, 20000);
    assert_int_equal(e.code, ERR_TIMEOUT);
    assert_int_equal(at_once.code, ERR_TIMEOUT);
}

static void a_broken_connection_leaves_it_unknown(void **state)
{
    (void)state;
    struct end e[3] = {{0}};
    for (int i = 0; i < 3; i++)
        call_n2(&e[i], 1000);
    forward_on_down(d.reach->forward, 3);
    assert_int_equal(e[0].times, 0);
    forward_on_down(d.reach->forward, 2);
    forward_on_down(d.reach->forward, 2);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(e[i].times, 1);
        assert_int_equal(e[i].code, ERR_UNKNOWN);
    }
}

static void it_may_be_given_up(void **state)
{
    (void)state;
    struct end e = {0};
    int64_t id = call_n2(&e, 60000);
    forward_cancel(d.reach->forward, id + 1);
    forward_cancel(d.reach->forward, id);
    assert_int_equal(e.times, 0);
    run_until(&e, 20000);
    assert_int_equal(e.code, ERR_UNKNOWN);
    forward_cancel(d.reach->forward, id);
}

static void who_says_nothing_is_not_waited_for(void **state)
{
    (void)state;
    struct unresponsive s = {0};
    unresponsive_heard(&s, 2, 10); /* nobody asked it */
    unresponsive_begin(&s, 2, 1000);
    unresponsive_begin(&s, 3, 1000);
    assert_int_equal(unresponsive_poll(&s, 2, 1000 + SILENCE_ASK_MS - 1, 0), SILENCE_FINE);
    assert_int_equal(unresponsive_poll(&s, 2, 1000 + SILENCE_ASK_MS, 0), SILENCE_ASK);
    assert_int_equal(unresponsive_poll(&s, 2, 1000 + SILENCE_ASK_MS + 1, 0), SILENCE_FINE);
    /* One says that it is there, and may go on. */
    int64_t now = 1000 + SILENCE_ASK_MS + 10;
    unresponsive_heard(&s, 3, now);
    unresponsive_begin(&s, 2, now); /* does not lengthen it */
    assert_int_equal(unresponsive_poll(&s, 2, 1000 + SILENCE_MS, 1), SILENCE_FINE);
    assert_int_equal(unresponsive_poll(&s, 2, 1000 + SILENCE_MS, 0), SILENCE_LONG);
    assert_int_equal(unresponsive_poll(&s, 3, 1000 + SILENCE_MS, 0), SILENCE_ASK);
    assert_int_equal(unresponsive_poll(&s, 3, now + SILENCE_MS, 0), SILENCE_LONG);
    unresponsive_end(&s, 2);
    unresponsive_end(&s, 2);
    /* The next call is told sooner, unless the member speaks. */
    unresponsive_begin(&s, 2, 20000);
    assert_int_equal(unresponsive_poll(&s, 2, 20000, 0), SILENCE_ASK);
    assert_int_equal(unresponsive_poll(&s, 2, 20000 + SILENCE_AGAIN_MS, 0), SILENCE_LONG);
    unresponsive_heard(&s, 2, 30000);
    unresponsive_skip(&s, 60000);
    assert_int_equal(unresponsive_poll(&s, 2, 90001, 0), SILENCE_FINE);
    unresponsive_release(&s);
}

static void a_stop_ends_all(void **state)
{
    (void)state;
    struct end e[2] = {{0}};
    call_n2(&e[0], 60000);
    call_n2(&e[1], 60000);
    controllers_close(&d);
    assert_int_equal(e[0].code, ERR_UNKNOWN);
    assert_int_equal(e[1].times, 1);
    uv_run(&d.loop, UV_RUN_DEFAULT);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_reply_ends_it_once),
        TEST(an_answer_to_an_earlier_process_is_none_to_us),
        TEST(only_who_was_asked_may_answer),
        TEST(who_is_not_connected_was_not_asked),
        TEST(a_daemon_that_has_just_started_waits_for_the_connection),
        TEST(silence_has_a_deadline),
        TEST(a_broken_connection_leaves_it_unknown),
        TEST(it_may_be_given_up),
        TEST(a_stop_ends_all),
        cmocka_unit_test(who_says_nothing_is_not_waited_for),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
