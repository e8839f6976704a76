/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "node/network/mesh/peer_pair.h"

enum {
    QUEUE_MAX = 4096,
};

/* One node of a pair, with the reports that are on their way to it. */
struct side {
    struct pair_state pair;
    struct pair_facts facts;
    struct pair_report report;
    bool reported;
    struct pair_report queue[QUEUE_MAX];
    size_t head, tail;
};

static struct side sides[2];

static int reset(void **state)
{
    (void)state;
    for (int i = 0; i < 2; i++) {
        memset(&sides[i], 0, sizeof(sides[i]));
        sides[i].facts = (struct pair_facts){
            .known = true, .predates = true, .handshake = true, .answered = true};
    }
    return 0;
}

#define BOTH(field, value) (sides[0].facts.field = sides[1].facts.field = (value))

static void set(enum encryption setting)
{
    BOTH(setting, setting);
    BOTH(setting_ms, sides[0].facts.setting_ms + 1);
}

static void step(int i)
{
    struct side *s = &sides[i], *other = &sides[!i];
    const struct pair_report *report = s->reported ? &s->report : NULL;
    peer_pair_step(&s->pair, &s->facts, report);
    other->queue[other->tail++ % QUEUE_MAX] =
        (struct pair_report){.setting_ms = s->facts.setting_ms,
                             .stage = s->pair.stage,
                             .wants = peer_pair_wants(&s->pair, &s->facts),
                             .ready = peer_pair_uses_tunnel(&s->pair, &s->facts, report)};
}

static void deliver(int i)
{
    struct side *s = &sides[i];
    if (s->head == s->tail)
        return;
    s->report = s->queue[s->head++ % QUEUE_MAX];
    s->reported = true;
}

static void assert_nothing_is_refused(void)
{
    for (int i = 0; i < 2; i++)
        assert_false(sides[i].pair.stage == PAIR_PLAIN && sides[!i].pair.stage == PAIR_SEALED);
}

static void settle(enum pair_stage expected)
{
    for (int round = 0; round < 20; round++) {
        while (sides[round % 2].head != sides[round % 2].tail)
            deliver(round % 2);
        step(round % 2);
    }
    assert_int_equal(sides[0].pair.stage, expected);
    assert_int_equal(sides[1].pair.stage, expected);
}

static void each_setting_encrypts_the_pairs_that_it_names(void **state)
{
    static const struct {
        enum encryption setting;
        bool kernels, same_link, needed, encrypted;
    } cases[] = {
        {.setting = ENCRYPTION_UNSET, .kernels = true},
        {.setting = ENCRYPTION_UNSET, .needed = true, .encrypted = true},
        {.setting = ENCRYPTION_OFF, .kernels = true},
        {.setting = ENCRYPTION_OFF, .needed = true, .encrypted = true},
        {.setting = ENCRYPTION_AUTO},
        {.setting = ENCRYPTION_AUTO, .kernels = true, .same_link = true, .encrypted = true},
        {.setting = ENCRYPTION_ON, .same_link = true, .encrypted = true},
        {.setting = ENCRYPTION_WAN, .kernels = true, .same_link = true},
        {.setting = ENCRYPTION_WAN, .encrypted = true},
    };
    for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
        reset(state);
        set(cases[i].setting);
        BOTH(kernels, cases[i].kernels);
        BOTH(same_link, cases[i].same_link);
        sides[0].facts.needed = cases[i].needed; /* one side is enough */
        settle(cases[i].encrypted ? PAIR_SEALED : PAIR_PLAIN);
    }
}

static void a_working_pair_waits_for_its_handshake(void **state)
{
    (void)state;
    set(ENCRYPTION_ON);
    BOTH(handshake, false);
    settle(PAIR_PLAIN);
    BOTH(handshake, true);
    settle(PAIR_SEALED);
}

static void a_handshake_without_an_answer_switches_nothing(void **state)
{
    (void)state;
    set(ENCRYPTION_ON);
    BOTH(answered, false);
    settle(PAIR_PLAIN);
    sides[0].facts.answered = true; /* it has crossed the tunnel both ways */
    settle(PAIR_SEALED);
}

static void a_knock_counts_only_while_the_peer_is_ready_under_this_setting(void **state)
{
    struct side *s = &sides[0];
    (void)state;
    set(ENCRYPTION_ON);
    BOTH(answered, false);
    assert_false(peer_pair_awaits_answer(&s->pair, &s->facts, NULL));
    settle(PAIR_PLAIN);
    assert_true(peer_pair_awaits_answer(&s->pair, &s->facts, &s->report));
    s->facts.answered = true;

    s->report.ready = false; /* its connection has ended */
    assert_false(peer_pair_awaits_answer(&s->pair, &s->facts, &s->report));
    step(0);
    assert_int_equal(s->pair.stage, PAIR_PLAIN);

    s->report.ready = true;
    set(ENCRYPTION_ON);
    assert_false(peer_pair_awaits_answer(&s->pair, &s->facts, &s->report));
    step(0);
    assert_int_equal(s->pair.stage, PAIR_PLAIN);
}

static void a_new_pair_under_a_strict_setting_is_never_plain(void **state)
{
    (void)state;
    set(ENCRYPTION_ON);
    BOTH(handshake, false);
    BOTH(answered, false);
    BOTH(predates, false);
    step(0);
    assert_int_equal(sides[0].pair.stage, PAIR_SEALED);
}

static void a_node_that_leaves_the_link_under_wan_is_never_plain(void **state)
{
    (void)state;
    set(ENCRYPTION_WAN);
    BOTH(handshake, false);
    BOTH(same_link, true);
    settle(PAIR_PLAIN);
    sides[0].facts.same_link = false;
    step(0);
    assert_int_equal(sides[0].pair.stage, PAIR_SEALED);
    settle(PAIR_SEALED);
}

static void a_switch_from_wan_to_on_waits_for_the_handshake(void **state)
{
    (void)state;
    set(ENCRYPTION_WAN);
    BOTH(handshake, false);
    BOTH(same_link, true);
    settle(PAIR_PLAIN);
    set(ENCRYPTION_ON);
    settle(PAIR_PLAIN);
}

static void an_encrypted_pair_falls_back_only_when_told_to(void **state)
{
    (void)state;
    set(ENCRYPTION_AUTO);
    BOTH(kernels, true);
    settle(PAIR_SEALED);
    BOTH(kernels, false);
    BOTH(handshake, false);
    settle(PAIR_SEALED);
    BOTH(known, false); /* a restart without the state */
    settle(PAIR_SEALED);
    BOTH(known, true);
    set(ENCRYPTION_WAN);
    settle(PAIR_SEALED);
    BOTH(same_link, true);
    settle(PAIR_SEALED);
    set(ENCRYPTION_AUTO);
    settle(PAIR_SEALED);
    set(ENCRYPTION_WAN);
    settle(PAIR_PLAIN);
}

static void a_node_that_lost_its_file_follows_its_peer(void **state)
{
    (void)state;
    set(ENCRYPTION_ON);
    settle(PAIR_SEALED);
    set(ENCRYPTION_AUTO);
    settle(PAIR_SEALED);
    sides[0].pair = (struct pair_state){0};
    sides[0].facts.handshake = sides[0].facts.answered = false;
    settle(PAIR_SEALED);
}

static void a_tunnel_that_is_no_longer_needed_goes_under_off(void **state)
{
    (void)state;
    set(ENCRYPTION_OFF);
    BOTH(needed, true);
    settle(PAIR_SEALED);
    BOTH(needed, false);
    settle(PAIR_PLAIN);
}

static void a_witness_has_nothing_to_encrypt(void **state)
{
    (void)state;
    set(ENCRYPTION_ON);
    BOTH(witness, true);
    BOTH(predates, false);
    settle(PAIR_PLAIN);
}

/* Settings reach the nodes at different times, and reports are late. */
static void no_order_of_events_makes_a_node_refuse_what_the_other_sends(void **state)
{
    static const enum encryption settings[] = {ENCRYPTION_OFF, ENCRYPTION_ON,  ENCRYPTION_AUTO,
                                               ENCRYPTION_OFF, ENCRYPTION_WAN, ENCRYPTION_ON};
    for (unsigned seed = 1; seed <= 2000; seed++) {
        unsigned random = seed;
        reset(state);
        BOTH(same_link, seed % 2);
        for (int event = 0; event < 400; event++) {
            const int roll = rand_r(&random) >> 4, i = roll % 2, what = roll / 2 % 40;
            struct pair_facts *facts = &sides[i].facts;
            if (what == 0)
                facts->setting = settings[(size_t)++facts->setting_ms % 6];
            else if (what < 18)
                step(i);
            else
                deliver(i);
            assert_nothing_is_refused();
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_setting_encrypts_the_pairs_that_it_names),
        cmocka_unit_test_setup(a_working_pair_waits_for_its_handshake, reset),
        cmocka_unit_test_setup(a_handshake_without_an_answer_switches_nothing, reset),
        cmocka_unit_test_setup(a_knock_counts_only_while_the_peer_is_ready_under_this_setting,
                               reset),
        cmocka_unit_test_setup(a_new_pair_under_a_strict_setting_is_never_plain, reset),
        cmocka_unit_test_setup(a_node_that_leaves_the_link_under_wan_is_never_plain, reset),
        cmocka_unit_test_setup(a_switch_from_wan_to_on_waits_for_the_handshake, reset),
        cmocka_unit_test_setup(an_encrypted_pair_falls_back_only_when_told_to, reset),
        cmocka_unit_test_setup(a_node_that_lost_its_file_follows_its_peer, reset),
        cmocka_unit_test_setup(a_tunnel_that_is_no_longer_needed_goes_under_off, reset),
        cmocka_unit_test_setup(a_witness_has_nothing_to_encrypt, reset),
        cmocka_unit_test(no_order_of_events_makes_a_node_refuse_what_the_other_sends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
