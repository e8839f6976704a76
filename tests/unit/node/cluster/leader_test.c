/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's loop: it never sleeps while there is something to do, nor spins when it cannot. */
#include "tests/unit/store/world.h"

#include "tests/unit/node/controllers.h"

#include "node/cluster/leader/leader.c" /* NOLINT(bugprone-suspicious-include) */

static struct world *world;
static struct daemon d;
static struct member_parts member_parts;
static struct leader *l;

struct waiting {
    enum change_kind kind;
    propose_cb cb;
    void *arg;
    void *body;
};
static struct waiting waiting[64];
static size_t waiting_n;
static int proposed;

void propose_change(struct propose *p, enum change_kind kind, const void *body,
                    const unsigned char *request_id, int64_t timeout_ms, propose_cb cb, void *arg)
{
    (void)p;
    (void)request_id;
    (void)timeout_ms;
    assert_true(waiting_n < 64);
    struct waiting *w = &waiting[waiting_n++];
    *w = (struct waiting){.kind = kind, .cb = cb, .arg = arg};
    w->body = mem_alloc(1, change_type((int)kind)->size);
    record_copy(change_type((int)kind), body, w->body);
    proposed++;
}

void propose_change_by(struct propose *p, const char *author, enum change_kind kind,
                       const void *body, int64_t timeout_ms, propose_cb cb, void *arg)
{
    (void)author;
    propose_change(p, kind, body, NULL, timeout_ms, cb, arg);
}

static void on_watch(void *arg, uint64_t tables)
{
    (void)arg;
    if (l)
        controllers_on_change(&d, tables);
}

static int setup(void **state)
{
    world_setup(state);
    world = *state;
    init_three(world);
    log_set_level(LOG_LEVEL_ERROR);
    memset(&d, 0, sizeof(d));
    d.member = &member_parts;
    waiting_n = 0;
    proposed = 0;
    uv_loop_init(&d.loop);
    d.store = world->store;
    member_parts.heartbeat = heartbeat_new(&d);
    l = leader_new(&d);
    store_watch(d.store, on_watch, NULL);
    return 0;
}

/* The proposals under way end: applied, or with @code. */
static void settle(int code)
{
    size_t n = waiting_n;
    struct waiting now[64];
    memcpy(now, waiting, sizeof(now));
    waiting_n = 0;
    for (size_t i = 0; i < n; i++) {
        struct change_result result = {0};
        if (code)
            err_set(&result.err, code, "no");
        else
            result = submit(world, now[i].kind, now[i].body);
        now[i].cb(now[i].arg, &result);
        record_release(change_type((int)now[i].kind), now[i].body);
        free(now[i].body);
    }
}

static int teardown(void **state)
{
    settle(ERR_CANCELED);
    l = NULL;
    assert_int_equal(end_controllers(&d), 0);
    return world_teardown(state);
}

/* When the loop next does something by itself; -1: only when something changes. */
static int64_t due_in(void)
{
    return controller_due_in_ms(l->controller);
}

static void round_of(void)
{
    controller_rest(l->controller);
    run_round(l);
}

static void deploy_web(int64_t replicas)
{
    struct deploy_service web = {.name = "web", .spec = {.image = "i", .replicas = replicas}};
    deploy_app(world, &web, 1, false);
}

static void it_places_what_is_missing_then_rests(void **state)
{
    (void)state;
    deploy_web(3);
    assert_int_equal(due_in(), -1); /* we do not lead */
    controllers_on_leader(&d, true);
    assert_int_equal(due_in(), 0);
    round_of();
    assert_int_equal(proposed, 3);
    settle(0);
    assert_true(due_in() >= 0);
    round_of();
    assert_int_equal(proposed, 3);
    assert_int_equal(due_in(), -1);
}

static void a_change_meanwhile_is_seen_afterwards(void **state)
{
    (void)state;
    deploy_web(1);
    controllers_on_leader(&d, true);
    round_of();
    deploy_web(2);
    assert_true(l->dirty);
    settle(0);
    assert_true(due_in() >= 0);
    round_of();
    assert_int_equal(waiting_n, 2); /* the first came too late: its service had changed */
    settle(0);
}

static void refusals_are_tried_again_later_and_later(void **state)
{
    (void)state;
    deploy_web(1);
    controllers_on_leader(&d, true);
    int64_t before = 0;
    for (int i = 0; i < 12; i++) {
        round_of();
        assert_int_equal(waiting_n, 1);
        settle(ERR_NOSPACE);
        assert_true(due_in() >= before);
        before = due_in();
    }
    assert_true(before >= 10000 && before <= 30000);
    deploy_web(2); /* something changed: at once */
    assert_true(due_in() >= 0 && due_in() < 100);
}

static void steps_of_an_earlier_term_do_not_stop_it(void **state)
{
    (void)state;
    deploy_web(1);
    controllers_on_leader(&d, true);
    round_of();
    controllers_on_leader(&d, false);
    assert_int_equal(due_in(), -1);
    controllers_on_leader(&d, true);
    round_of(); /* nothing yet: a step is still out */
    assert_int_equal(proposed, 1);
    settle(ERR_NOTLEADER);
    assert_true(due_in() >= 0);
    round_of();
    assert_int_equal(proposed, 2);
    /* The same, and the step ends well without changing anything. */
    controllers_on_leader(&d, false);
    controllers_on_leader(&d, true);
    round_of();
    l->outstanding--;
    waiting_n--;
    record_release(change_type((int)waiting[0].kind), waiting[0].body);
    free(waiting[0].body);
    l->outstanding++;
    on_step(l, &(struct change_result){0});
    assert_true(due_in() >= 0);
}

static void changes_that_keep_coming_do_not_put_a_round_off_for_ever(void **state)
{
    (void)state;
    controllers_on_leader(&d, true);
    round_of();
    deploy_web(1);
    l->dirty_ms -= SETTLE_MAX_MS;
    deploy_web(2);
    assert_int_equal(due_in(), 0);
}

static void it_rests_after_services_changed_in_vain_but_not_from_other_changes(void **state)
{
    (void)state;
    controllers_on_leader(&d, true);
    round_of();
    controllers_on_change(&d, TABLE_BIT(TABLE_SERVICE));
    round_of();
    assert_true(l->rest_ms > 0);
    l->rest_ms += 3600000; /* however slow this machine is */
    controllers_on_change(&d, TABLE_BIT(TABLE_SERVICE));
    l->dirty_ms += 3600000;
    controllers_on_change(&d, TABLE_BIT(TABLE_SERVICE));
    assert_true(due_in() > SETTLE_MS);
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    assert_in_range(due_in(), 0, SETTLE_MS);
    round_of();
    assert_int_equal(l->rest_ms, 0);
}

static void a_follower_does_nothing(void **state)
{
    (void)state;
    controllers_on_leader(&d, true);
    controllers_on_leader(&d, false);
    deploy_web(3);
    assert_int_equal(due_in(), -1);
    round_of();
    assert_int_equal(proposed, 0);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(it_places_what_is_missing_then_rests),
        TEST(a_change_meanwhile_is_seen_afterwards),
        TEST(refusals_are_tried_again_later_and_later),
        TEST(steps_of_an_earlier_term_do_not_stop_it),
        TEST(changes_that_keep_coming_do_not_put_a_round_off_for_ever),
        TEST(it_rests_after_services_changed_in_vain_but_not_from_other_changes),
        TEST(a_follower_does_nothing),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
