/* SPDX-License-Identifier: Apache-2.0 */
/* What the results of probes mean, and the readers that they depend on. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "cluster/api/api_health.h"
#include "node/network/probe/survey_report.h"
#include "runtime/net/probe/rule_text.h"

#include <arpa/inet.h>

static void note_at(struct survey_path *path, enum path_verdict verdict, int64_t ms)
{
    const struct path_result result = {.verdict = verdict, .link = "eth0", .cause = "rule 7"};
    survey_report_note(&path->history, &result, ms, ms + 500);
}

static void only_a_failure_that_lasts_is_confirmed(void **state)
{
    struct survey_path path = {0};
    (void)state;
    note_at(&path, PATH_BROKEN, 10000);
    note_at(&path, PATH_BROKEN, 10000 + SURVEY_CONFIRM_MS);
    assert_false(path.history.is_confirmed);
    note_at(&path, PATH_OPEN, 20000);
    note_at(&path, PATH_BROKEN, 30000);
    assert_false(path.history.is_confirmed);
    note_at(&path, PATH_CLOSED, 30500 + SURVEY_CONFIRM_MS);
    assert_true(path.history.is_confirmed);
}

static void what_may_be_closed_on_purpose_becomes_a_note(void **state)
{
    const struct {
        enum path_verdict verdict;
        bool was_open, is_optional;
        enum path_severity at_first, later;
    } rows[] = {
        {PATH_SOME_CLIENTS, true, false, SEVERITY_NOTE, SEVERITY_NOTE},
        {PATH_OTHER_LINKS, false, false, SEVERITY_NOTE, SEVERITY_NOTE},
        {PATH_OTHER_LINKS, true, false, SEVERITY_WARNING, SEVERITY_NOTE},
        {PATH_CLOSED, true, true, SEVERITY_WARNING, SEVERITY_NOTE},
        {PATH_CLOSED, false, false, SEVERITY_WARNING, SEVERITY_WARNING},
        {PATH_BROKEN, false, true, SEVERITY_BROKEN, SEVERITY_BROKEN},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(rows); i++) {
        const struct survey_path path = {
            .is_optional = rows[i].is_optional,
            .history.last = {.verdict = rows[i].verdict, .was_open = rows[i].was_open}};
        assert_int_equal(survey_report_severity(&path, 1), rows[i].at_first);
        assert_int_equal(survey_report_severity(&path, SURVEY_RECENT_MS), rows[i].later);
    }
}

static void a_tenant_learns_no_names_and_no_rules(void **state)
{
    char title[] = "bank.db";
    struct survey_path path = {.title = title};
    const struct survey survey = {.paths = &path, .paths_n = 1};
    cleanup_of(health_reply) struct health_reply reply = {0};
    (void)state;
    note_at(&path, PATH_BROKEN, 10000);
    note_at(&path, PATH_BROKEN, 20000);
    survey_report_add(&survey, "n1", true, 30000, &reply);
    survey_report_add(&survey, "n1", false, 30000, &reply);
    assert_int_equal(reply.findings_n, 2);
    assert_string_equal(reply.findings[0].text, "bank.db: rule 7");
    assert_string_equal(reply.findings[1].text, "some connections through this node fail");
}

static void addresses_that_a_firewall_may_admit_are_found(void **state)
{
    struct rule_addresses found = {0};
    cleanup_buf struct buf text = BUF_INIT;
    (void)state;
    rule_text_parse_addresses("-A f2b-sshd -s 203.0.113.1/32 -j REJECT\n"
                              "-A DOCKER-USER ! -s 203.0.113.2/32 -i eth0 -j DROP\n"
                              "-A INPUT -s 198.51.100.0/24 -j ACCEPT\n"
                              "create bans hash:ip\nadd bans 10.0.0.1\nadd bans 10.0.0.2\n"
                              "add bans 10.0.0.3\nadd bans 10.0.0.4\nadd bans 10.0.0.5\n"
                              "table inet wherry {\n\t\telements = { 10.192.16.1 }\n}\n"
                              "table inet own {\n\t\telements = { 203.0.113.2, 10.1.0.7-10.1.0.9 }",
                              &found);
    for (size_t i = 0; i < found.n; i++)
        buf_printf(&text, "%s ", inet_ntoa(netip_to4(&found.list[i])));
    assert_string_equal(text.data, "203.0.113.2 198.51.100.2 10.0.0.1 10.0.0.2 10.0.0.3 10.0.0.4 "
                                   "10.1.0.7 10.1.0.9 ");
}

static void a_short_or_foreign_packet_is_no_probe(void **state)
{
    const struct syn syn = {.origin = SYN_OUTSIDE, .from_port = SYN_FIRST_PORT, .to_port = 80};
    const struct syn other = {.origin = SYN_TUNNEL, .from_port = SYN_FIRST_PORT, .to_port = 80};
    uint8_t packet[SYN_BYTES_MAX];
    const size_t len = syn_write(&syn, false, packet);
    (void)state;
    assert_int_equal(syn_read(&other, packet, len).event, SYN_UNRELATED);
    for (size_t n = 1; n <= len; n++) {
        cleanup_free uint8_t *part = mem_copy(packet, n);
        assert_int_equal(syn_read(&syn, part, n).event, n < len - 4 ? SYN_UNRELATED : SYN_SENT);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_a_failure_that_lasts_is_confirmed),
        cmocka_unit_test(what_may_be_closed_on_purpose_becomes_a_note),
        cmocka_unit_test(a_tenant_learns_no_names_and_no_rules),
        cmocka_unit_test(addresses_that_a_firewall_may_admit_are_found),
        cmocka_unit_test(a_short_or_foreign_packet_is_no_probe),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
