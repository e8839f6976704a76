/* SPDX-License-Identifier: Apache-2.0 */
/* When a controller steps, and when it is released. Jobs run on real threads. */
#include "tests/unit/node/controllers.h"

#include "base/base.h"
#include "node/common/stalls.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <unistd.h>

#include <cmocka.h>

enum {
    NEVER_MS = 1000000, /* no test waits so long */
};

struct part {
    struct controller *controller;
    char name;
    int steps, worked, done, reads;
    bool wakes_itself;
    struct part *ends; /* when the state changes */
};

static struct daemon d;
static char history[32]; /* a letter for each stop and release; capitals are releases */

static void note(char letter)
{
    const size_t n = strlen(history);
    history[n] = letter;
    history[n + 1] = '\0';
}

static void step(void *self)
{
    struct part *p = self;
    p->steps++;
    if (p->wakes_itself)
        controller_wake_in(p->controller, 0);
}

static void stop(void *self)
{
    note(((struct part *)self)->name);
}

static void release(void *self)
{
    note((char)(((struct part *)self)->name - 'a' + 'A'));
}

#define OPS(...)                                                                                   \
    {                                                                                              \
        .step = step, .stop = stop, .release = release, __VA_ARGS__                                \
    }

static const struct controller_ops plain = OPS(.tables = TABLE_BIT(TABLE_TASK));
static const struct controller_ops serial = OPS(.flags = CONTROLLER_SERIAL);
static const struct controller_ops last = OPS(.flags = CONTROLLER_STOPS_LAST);

/* They outlive their test, because the end of the daemon calls them. */
static struct part *add(char name, const struct controller_ops *ops)
{
    static struct part parts[4];
    struct part *p = &parts[name - 'a'];
    *p = (struct part){.name = name};
    p->controller = controller_new(&d, ops, p);
    return p;
}

static void turn(void)
{
    uv_run(&d.loop, UV_RUN_NOWAIT);
}

static void on_jobs_stopped(struct daemon *daemon)
{
    (void)daemon;
}

static int set_up(void **state)
{
    (void)state;
    d = (struct daemon){0};
    history[0] = '\0';
    return uv_loop_init(&d.loop);
}

static int tear_down(void **state)
{
    (void)state;
    job_pools_stop(&d, on_jobs_stopped);
    return end_controllers(&d);
}

static void many_changes_of_its_tables_take_one_step(void **state)
{
    (void)state;
    const struct part *p = add('a', &plain);
    controllers_on_change(&d, TABLE_BIT(TABLE_NODE));
    assert_int_equal(controller_due_in_ms(p->controller), -1);
    for (int i = 0; i < 3; i++)
        controllers_on_change(&d, TABLE_BIT(TABLE_TASK) | TABLE_BIT(TABLE_NODE));
    assert_int_equal(p->steps, 0);
    turn();
    turn();
    assert_int_equal(p->steps, 1);
}

static void a_wake_never_puts_a_step_off(void **state)
{
    (void)state;
    struct controller *c = add('a', &plain)->controller;
    controller_wake_in(c, 500);
    controller_wake_in(c, 900);
    assert_int_equal(controller_due_in_ms(c), 500);
    controller_wake_in(c, -7);
    assert_int_equal(controller_due_in_ms(c), 0);
    controller_rest(c);
    assert_int_equal(controller_due_in_ms(c), -1);
}

static void a_step_that_wakes_itself_lets_the_loop_poll(void **state)
{
    (void)state;
    struct part *p = add('a', &plain);
    p->wakes_itself = true;
    controller_wake(p->controller);
    turn();
    assert_in_range(p->steps, 1, 2); /* newer versions of libuv run timers twice in a turn */
}

/* Outside of a poll, this counts as work. */
static void work_long(uv_check_t *check)
{
    (void)check;
    usleep(10000);
}

static void a_step_that_yields_waits_for_a_short_turn_but_not_for_ever(void **state)
{
    (void)state;
    static const struct controller_ops yields = OPS(.flags = CONTROLLER_YIELDS);
    const struct part *patient = add('a', &yields), *other = add('b', &plain);
    int turns = 0;
    d.stalls = stalls_new(&d.loop);
    controller_wake(patient->controller);
    controller_wake(other->controller);
    /* Older versions of libuv run the timers before the poll, and newer ones after it. */
    static uv_check_t after_poll;
    uv_check_init(&d.loop, &after_poll);
    uv_check_start(&after_poll, work_long);
    work_long(NULL);
    for (; patient->steps == 0 && turns < 100; turns++) {
        turn();
        assert_int_equal(other->steps, 1);
    }
    uv_close((uv_handle_t *)&after_poll, NULL);
    assert_in_range(turns, 2, 5);
    stalls_free(steal(&d.stalls));
}

static void ticks_fall_on_multiples_of_their_period(void **state)
{
    (void)state;
    struct controller *c = add('a', &plain)->controller;
    for (int64_t period = 4; period < 2000; period++) {
        controller_rest(c);
        controller_tick(c, period);
        const int64_t in_ms = controller_due_in_ms(c);
        assert_int_equal(((int64_t)uv_now(&d.loop) + in_ms) % period, 0);
        assert_in_range(in_ms, period / 4, period + period / 4);
    }
}

static void a_backoff_doubles_and_outlasts_wakes(void **state)
{
    static const struct controller_ops ops = OPS(.retry_ms = 1000, .retry_max_ms = 5000);
    static const int64_t pauses_ms[] = {1000, 2000, 4000, 5000, 5000};
    struct controller *c = add('a', &ops)->controller;
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(pauses_ms); i++) {
        controller_back_off(c);
        controller_wake(c);
        assert_int_equal(controller_due_in_ms(c), pauses_ms[i]);
    }
    controller_reset_backoff(c);
    controller_wake(c);
    assert_int_equal(controller_due_in_ms(c), 0);
    controller_back_off(c);
    assert_int_equal(controller_due_in_ms(c), 1000);
}

static void a_serial_step_waits_for_every_hold(void **state)
{
    (void)state;
    const struct part *p = add('a', &serial);
    controller_hold(p->controller);
    controller_hold(p->controller);
    controller_wake(p->controller);
    turn();
    controller_drop(p->controller);
    turn();
    assert_int_equal(p->steps, 0);
    controller_drop(p->controller);
    turn();
    assert_int_equal(p->steps, 1);

    controller_hold(p->controller);
    controller_drop(p->controller);
    turn();
    assert_int_equal(p->steps, 1);
}

static void only_the_leader_takes_a_leaders_steps(void **state)
{
    static const struct controller_ops ops =
        OPS(.flags = CONTROLLER_LEADER_ONLY, .tables = ANY_TABLE);
    const struct part *p = add('a', &ops);
    (void)state;
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    assert_int_equal(controller_due_in_ms(p->controller), -1);
    controllers_on_leader(&d, true);
    turn();
    assert_int_equal(p->steps, 1);
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    controllers_on_leader(&d, false);
    turn();
    assert_int_equal(p->steps, 1);
}

static void work(void *arg)
{
    ((struct part *)arg)->worked++;
}

static void done(void *arg)
{
    struct part *p = arg;
    assert_string_equal(history, "");
    p->done++;
}

static void an_ended_controller_is_released_after_its_last_job(void **state)
{
    (void)state;
    struct part *p = add('a', &plain);
    controller_job(p->controller, POOL_NETWORK, work, done, p);
    controller_job(p->controller, POOL_NETWORK, work, done, p);
    controller_wake(p->controller);
    controller_end(p->controller);
    controller_end(p->controller);
    while (!*history)
        uv_run(&d.loop, UV_RUN_ONCE);
    assert_string_equal(history, "A");
    assert_int_equal(p->worked, 2);
    assert_int_equal(p->done, 2);
    assert_int_equal(p->steps, 0);
}

static void end_other(void *self, uint64_t tables)
{
    const struct part *p = self;
    (void)tables;
    controller_end(p->controller);
    controller_end(p->ends->controller);
}

static void controllers_can_end_while_all_are_told(void **state)
{
    static const struct controller_ops ops = OPS(.tables = ANY_TABLE, .on_change = end_other);
    struct part *a = add('a', &ops), *b = add('b', &plain), *c = add('c', &plain);
    (void)state;
    a->ends = b;
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    turn();
    assert_int_equal(b->steps, 0);
    assert_int_equal(c->steps, 1);
    assert_int_equal(strlen(history), 2);
}

static void on_readable(void *arg)
{
    ((struct part *)arg)->reads++;
}

static void a_descriptor_is_watched_until_the_stop(void **state)
{
    struct part *p = add('a', &plain);
    int fds[2];
    (void)state;
    assert_int_equal(pipe(fds), 0);
    controller_watch_fd(p->controller, fds[0], on_readable, p);
    turn();
    assert_int_equal(p->reads, 0);
    assert_int_equal(write(fds[1], "x", 1), 1);
    turn();
    assert_int_equal(p->reads, 1);
    controller_unwatch_fd(p->controller, fds[0]);
    turn();
    assert_int_equal(p->reads, 1);
    controller_watch_fd(p->controller, fds[0], on_readable, p);
    turn();
    controllers_stop(&d);
    turn();
    assert_int_equal(p->reads, 2);
    close(fds[0]);
    close(fds[1]);
}

static void the_daemon_stops_users_first_and_the_core_last(void **state)
{
    const struct part *core = add('a', &last), *user = add('b', &plain);
    (void)state;
    add('c', &last);
    controller_wake_in(add('d', &plain)->controller, NEVER_MS);
    d.stopping = true;
    controller_wake(core->controller);
    controller_wake(user->controller);
    turn();
    assert_int_equal(core->steps, 1);
    assert_int_equal(user->steps, 0);
    controllers_stop(&d);
    assert_string_equal(history, "db");
    controllers_close(&d);
    assert_string_equal(history, "dbac");
    controller_wake_in(core->controller, NEVER_MS);
    assert_false(uv_loop_alive(&d.loop));
    controllers_free(&d);
    assert_string_equal(history, "dbacDCBA");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(many_changes_of_its_tables_take_one_step),
        TEST(a_wake_never_puts_a_step_off),
        TEST(a_step_that_wakes_itself_lets_the_loop_poll),
        TEST(a_step_that_yields_waits_for_a_short_turn_but_not_for_ever),
        TEST(ticks_fall_on_multiples_of_their_period),
        TEST(a_backoff_doubles_and_outlasts_wakes),
        TEST(a_serial_step_waits_for_every_hold),
        TEST(only_the_leader_takes_a_leaders_steps),
        TEST(an_ended_controller_is_released_after_its_last_job),
        TEST(controllers_can_end_while_all_are_told),
        TEST(a_descriptor_is_watched_until_the_stop),
        TEST(the_daemon_stops_users_first_and_the_core_last),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
