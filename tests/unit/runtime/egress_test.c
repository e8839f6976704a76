/* SPDX-License-Identifier: Apache-2.0 */
/* Egress rules as text, and the DNS answers that a node keeps for them. */
#include "base/base.h"
#include "runtime/net/egress/egress_answers.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct egress_rule rule_of(char *entry)
{
    struct egress_rule rule;
    struct err err;
    if (egress_rule_parse(&entry, 1, &rule, &err) < 0)
        fail_msg("%s", err.msg);
    return rule;
}

static void entries_are_parsed(void **state)
{
    static const struct {
        char *text;
        enum egress_kind kind;
        int protocol, first, last;
    } cases[] = {
        {"API.Example.com.:443", EGRESS_NAME, IPPROTO_TCP, 443, 443},
        {"*.example.com", EGRESS_NAME, 0, 0, 0},
        {"10.0.5.0/24:1-1024/udp", EGRESS_SUBNET, IPPROTO_UDP, 1, 1024},
        {"10.0.5.1/udp", EGRESS_SUBNET, IPPROTO_UDP, 0, 0},
        {"2001:db8::443", EGRESS_SUBNET, 0, 0, 0},
        {"[2001:db8::/32]:443", EGRESS_SUBNET, IPPROTO_TCP, 443, 443},
        {"::/0", EGRESS_SUBNET, 0, 0, 0},
        {"internet:443", EGRESS_INTERNET, IPPROTO_TCP, 443, 443},
        {"any:53/udp", EGRESS_ANY, IPPROTO_UDP, 53, 53},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_egress_rule struct egress_rule rule = rule_of(cases[i].text);
        assert_true(rule.restricts);
        assert_int_equal(rule.entries->kind, cases[i].kind);
        assert_int_equal(rule.entries->protocol, cases[i].protocol);
        assert_int_equal(rule.entries->first_port, cases[i].first);
        assert_int_equal(rule.entries->last_port, cases[i].last);
    }
    cleanup_egress_rule struct egress_rule any = rule_of("any"), none = rule_of("none");
    assert_false(any.restricts);
    assert_true(none.restricts && none.entries_n == 0);
}

static void an_invalid_rule_allows_nothing(void **state)
{
    static char *const bad[] = {
        "",           "internt",     "*",           "a.*.com", "a..com",        "10.0.5.1/24",
        "10.0.5",     "10.0.5.0/33", "a.com:0",     "a.com:",  "a.com:65536",   "a.com:9-1",
        "a.com/sctp", "[::1",        "[fd00::1]80", "a b.com", "https://a.com", "none"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
        cleanup_egress_rule struct egress_rule rule;
        struct err err;
        if (egress_rule_parse((char *[]){"any", bad[i]}, 2, &rule, &err) != ERR_INVALID)
            fail_msg("'%s' was accepted", bad[i]);
        assert_true(rule.restricts && rule.entries_n == 0);
    }
}

static void only_allowed_names_resolve(void **state)
{
    cleanup_egress_rule struct egress_rule wild = rule_of("*.example.com:443");
    cleanup_egress_rule struct egress_rule subnet = rule_of("10.0.5.0/24");
    cleanup_egress_rule struct egress_rule internet = rule_of("internet:443");
    (void)state;
    assert_true(egress_rule_resolves(&wild, "a.b.example.com"));
    assert_false(egress_rule_resolves(&wild, "example.com"));
    assert_false(egress_rule_resolves(&wild, "badexample.com"));
    assert_false(egress_rule_resolves(&subnet, "example.com"));
    assert_true(egress_rule_resolves(&internet, "example.com"));
}

static void a_rule_covers_narrower_entries(void **state)
{
    static const struct {
        char *wide, *entry;
        bool covers;
    } cases[] = {
        {"internet", "a.com:443", true},
        {"internet", "203.0.113.0/24", true},
        {"internet", "10.0.5.0/24", false},
        {"internet", "8.0.0.0/5", false},
        {"internet", "fd00::1", false},
        {"internet", "2001:db8::1", true},
        {"internet", "any", false},
        {"internet:443", "internet", false},
        {"10.0.0.0/8", "10.0.5.0/24:80", true},
        {"10.0.5.0/24", "10.0.0.0/8", false},
        {"::/0", "10.0.0.1", false},
        {"*.a.com", "*.b.a.com", true},
        {"b.a.com", "*.a.com", false},
        {"a.com:1-99", "a.com:80", true},
        {"a.com:80", "a.com:80/udp", false},
        {"a.com:80", "a.com/tcp", false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        cleanup_egress_rule struct egress_rule wide = rule_of(cases[i].wide);
        cleanup_egress_rule struct egress_rule one = rule_of(cases[i].entry);
        if (egress_rule_covers(&wide, one.entries) != cases[i].covers)
            fail_msg("%s over %s", cases[i].wide, cases[i].entry);
    }
}

static struct in6_addr address_of(uint32_t n)
{
    struct in6_addr first;
    assert_true(netip_parse("11.0.0.0", &first));
    return netip_plus(&first, n);
}

static bool add(struct egress_answers *all, char *name, uint32_t n, int64_t now_ms)
{
    return egress_answers_add(all, 7, &(struct egress_answer){name, address_of(n), now_ms, true});
}

static bool has(const struct egress_answers *all, uint32_t n)
{
    const struct in6_addr address = address_of(n);
    return egress_answers_name(all, 7, &address) != NULL;
}

static void an_address_goes_only_after_its_name_has_another(void **state)
{
    struct egress_answers all = {0};
    (void)state;
    add(&all, "a.com", 1, 0);
    add(&all, "b.com", 2, 0);
    add(&all, "a.com", 3, EGRESS_ANSWER_KEEP_MS);
    assert_true(has(&all, 1));
    add(&all, "a.com", 3, EGRESS_ANSWER_KEEP_MS + 1);
    assert_true(!has(&all, 1) && has(&all, 2) && has(&all, 3));
    egress_answers_release(&all);
}

static void answers_are_limited_in_number_and_rate(void **state)
{
    struct egress_answers all = {0};
    (void)state;
    add(&all, "quiet.com", 0, 0);
    for (uint32_t i = 1; i < EGRESS_BURST_MAX; i++)
        assert_true(add(&all, "busy.com", i, i));
    assert_false(add(&all, "busy.com", 9999, EGRESS_BURST_MAX));
    assert_true(add(&all, "busy.com", EGRESS_BURST_MAX - 1, EGRESS_BURST_MAX));
    assert_true(has(&all, 0) && !has(&all, 1));
    for (uint32_t i = 0; i < EGRESS_ANSWERS_MAX; i++) {
        cleanup_free char *name = str_printf("n%u.com", i);
        assert_true(add(&all, name, i, EGRESS_BURST_MS * (int64_t)(i + 2)));
    }
    assert_int_equal(egress_answers_of(&all, 7)->answers_n, EGRESS_ANSWERS_MAX);
    egress_answers_release(&all);
}

static void answers_survive_as_text(void **state)
{
    struct egress_answers all = {0}, again = {0};
    cleanup_buf struct buf text = BUF_INIT;
    (void)state;
    egress_answers_add(&all, 7, &(struct egress_answer){"a.com", address_of(1), 5, false});
    egress_answers_format(&all, &text);
    buf_puts(&text, "7 5 1 torn");
    egress_answers_parse(&again, text.data);
    const struct egress_history *history = egress_answers_of(&again, 7);
    assert_int_equal(history->answers_n, 1);
    assert_string_equal(history->answers->name, "a.com");
    assert_true(has(&again, 1) && !history->answers->trusted && history->answers->seen_ms == 5);
    egress_answers_prune(&again, &(struct egress_state){0});
    assert_false(has(&again, 1));
    egress_answers_release(&all);
    egress_answers_release(&again);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_parsed),
        cmocka_unit_test(an_invalid_rule_allows_nothing),
        cmocka_unit_test(only_allowed_names_resolve),
        cmocka_unit_test(a_rule_covers_narrower_entries),
        cmocka_unit_test(an_address_goes_only_after_its_name_has_another),
        cmocka_unit_test(answers_are_limited_in_number_and_rate),
        cmocka_unit_test(answers_survive_as_text),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
