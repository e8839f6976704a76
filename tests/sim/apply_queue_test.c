/* SPDX-License-Identifier: Apache-2.0 */
/* An entry that takes seconds to apply, as a large stack does on a small machine. */
#include "world.h"

enum {
    SLOW_MS = 2000, /* several election time-outs */
    FOLLOWING = 5,  /* entries behind the slow one */
};

struct scene {
    struct world *w;
    struct member *leader;
    int64_t index; /* of the slow entry */
    struct answer slow, following[FOLLOWING];
};

/* The slow entry and those behind it are committed, and wait at the leader. */
static int set_up(void **state)
{
    struct scene *s = *state = mem_alloc(1, sizeof(*s));
    struct world *w = s->w = world_new(1, 3);
    world_form(w, 3);
    s->leader = &w->members[1];
    struct consensus *c = s->leader->consensus;
    s->index = consensus_last_index(c) + 1;
    for (int id = 1; id <= 3; id++)
        w->members[id].consensus->slow = (struct consensus_slowness){(unsigned)s->index, SLOW_MS};
    assert_true(s->index > FOLLOWING); /* no other entry is a multiple */
    propose_token(c, 0, on_answer, &s->slow);
    for (int i = 0; i < FOLLOWING; i++) {
        world_step(w);
        propose_token(c, i + 1, on_answer, &s->following[i]);
    }
    WORLD_UNTIL(w, consensus_commit_index(c) == s->index + FOLLOWING);
    assert_int_equal(store_index(s->leader->store), s->index - 1);
    assert_false(s->slow.done);
    return 0;
}

static int tear_down(void **state)
{
    struct scene *s = *state;
    world_free(s->w);
    free(s);
    return 0;
}

static void assert_all_answered(const struct scene *s)
{
    assert_true(s->slow.done);
    assert_int_equal(s->slow.code, 0);
    assert_int_equal(s->slow.index, s->index);
    for (int i = 0; i < FOLLOWING; i++) {
        assert_true(s->following[i].done);
        assert_int_equal(s->following[i].code, 0);
        assert_int_equal(s->following[i].index, s->index + 1 + i);
    }
}

static void the_leader_stays_and_answers_in_order(void **state)
{
    struct scene *s = *state;
    int64_t term = consensus_term(s->leader->consensus);
    WORLD_UNTIL(s->w, s->slow.done);
    assert_all_answered(s);
    for (int id = 2; id <= 3; id++)
        WORLD_UNTIL(s->w, has_token(s->w->members[id].store, FOLLOWING));
    assert_int_equal(consensus_term(s->leader->consensus), term);
    assert_true(s->leader->ready);
}

static void no_store_is_ahead_of_the_leaders(void **state)
{
    struct scene *s = *state;
    struct member *quick = &s->w->members[2];
    quick->consensus->slow.every = 0;
    world_run(s->w, SLOW_MS / 2);
    assert_false(has_token(quick->store, 0));
    WORLD_UNTIL(s->w, has_token(quick->store, FOLLOWING));
    assert_all_answered(s);
}

static void on_read(void *arg, int code, int64_t index)
{
    *(struct answer *)arg = (struct answer){.done = true, .code = code, .index = index};
}

static void a_read_waits_for_the_store(void **state)
{
    struct scene *s = *state;
    struct answer read = {0};
    consensus_read(s->leader->consensus, on_read, &read);
    WORLD_UNTIL(s->w, read.done);
    assert_int_equal(read.code, 0);
    assert_true(has_token(s->leader->store, FOLLOWING));
}

static void a_stop_applies_what_waits(void **state)
{
    struct scene *s = *state;
    member_stop(s->leader);
    assert_all_answered(s);
}

static void a_new_leader_has_all_that_was_committed(void **state)
{
    struct scene *s = *state;
    struct member *two = &s->w->members[2], *three = &s->w->members[3];
    member_crash(s->leader, 0);
    assert_int_equal(s->slow.code, ERR_UNKNOWN);
    WORLD_UNTIL(s->w, two->ready || three->ready);
    assert_true(has_token((two->ready ? two : three)->store, FOLLOWING));
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(the_leader_stays_and_answers_in_order),
        TEST(no_store_is_ahead_of_the_leaders),
        TEST(a_read_waits_for_the_store),
        TEST(a_stop_applies_what_waits),
        TEST(a_new_leader_has_all_that_was_committed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
