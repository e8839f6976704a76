/* SPDX-License-Identifier: Apache-2.0 */
/* The screen of `wherry status`. */
#include "cli/cluster/status_text.h"

#include "base/buf.h"
#include "base/cleanup.h"
#include "base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define NOW 1790000000000

static struct status_reply well(void)
{
    return (struct status_reply){.cluster = "f1aae353",
                                 .version = "0.8.0",
                                 .node = "n1",
                                 .leader = "n1",
                                 .level = 8,
                                 .voters = 3,
                                 .voters_up = 3,
                                 .quorum = 2,
                                 .losable = 1,
                                 .nodes = 3,
                                 .nodes_up = 3,
                                 .services = 2,
                                 .tasks_running = 5};
}

static void assert_text(const struct status_reply *status, const struct health_reply *health,
                        size_t width, const char *expected)
{
    cleanup_buf struct buf out = BUF_INIT;
    status_text(status, health, NOW, width, &out);
    assert_string_equal(str_or_empty(out.data), expected);
}

static void test_well(void **state)
{
    struct status_reply status = well();
    struct health_member members[] = {{.name = "n1",
                                       .status = "up",
                                       .availability = "active",
                                       .role = "voter",
                                       .leader = true,
                                       .since_ms = NOW - 7200000,
                                       .tasks = 3,
                                       .disk_free_bytes = 41000000000},
                                      {.name = "n2",
                                       .status = "up",
                                       .availability = "drain",
                                       .role = "voter",
                                       .since_ms = NOW - 120000,
                                       .silence = "it does not answer in time"}};
    struct health_reply health = {.health = "well",
                                  .members = members,
                                  .members_n = 2,
                                  .services_wanted = 2,
                                  .services_well = 2};
    (void)state;
    assert_text(&status, &health, 0,
                "All is well.\n\n"
                "cluster      f1aae353, feature level 8\n"
                "leader       n1\n"
                "voters       3: survives the loss of any one\n"
                "services     2 healthy, 5 tasks running\n"
                "reported by  n1, version 0.8.0\n\n"
                "NODE  STATUS           ROLE    SINCE   TASKS  DISK FREE\n"
                "n1    up               leader  2h ago  3      41 GB\n"
                "n2    silent, drained  voter   2m ago  -      -\n");
}

/* The worst on top; a narrow terminal breaks lines between words, and below their beginning. */
static void test_findings(void **state)
{
    struct health_finding findings[] = {
        {.level = "broken",
         .about = "",
         .text = "no leader, so no changes",
         .advice = "bring the others back"},
        {.level = "warning", .about = "shop.web", .text = "1 of 2 tasks runs: \033[1mexited"},
        {.level = "note", .about = "n3", .text = "drained", .advice = "'wherry node activate n3'"}};
    struct health_reply health = {.health = "broken", .findings = findings, .findings_n = 3};
    cleanup_buf struct buf out = BUF_INIT;
    (void)state;
    status_text_findings(&health, 30, &out);
    assert_string_equal(out.data, "Broken:\n"
                                  "  cluster   no leader, so no\n"
                                  "            changes\n"
                                  "            -> bring the\n"
                                  "               others back\n"
                                  "Needs attention:\n"
                                  "  shop.web  1 of 2 tasks runs:\n"
                                  "            ?[1mexited\n");
    buf_reset(&out);
    status_text_findings(&(struct health_reply){.health = "well"}, 0, &out);
    assert_int_equal(out.len, 0);
}

static void assert_voters(int64_t voters, int64_t up, const char *leader, const char *expected)
{
    cleanup_buf struct buf out = BUF_INIT;
    struct status_reply s = {.leader = (char *)(uintptr_t)leader,
                             .voters = voters,
                             .voters_up = up,
                             .quorum = voters / 2 + 1};
    s.losable = up > s.quorum ? up - s.quorum : 0;
    status_text_voters(&s, &out);
    assert_string_equal(out.data, expected);
}

static void test_voters(void **state)
{
    (void)state;
    assert_voters(1, 1, "n1", "1: no fault tolerance");
    assert_voters(3, 3, "n1", "3: survives the loss of any one");
    assert_voters(3, 2, "n1", "2 of 3 up: one more failure loses quorum");
    assert_voters(5, 5, "n1", "5: survives the loss of any two");
    assert_voters(5, 4, "n1", "4 of 5 up: survives the loss of one more");
    assert_voters(3, 1, "n1", "1 of 3 up: no quorum, 2 required");
    assert_voters(3, 1, "", "3 (quorum is 2)");
}

static void test_voters_behind_a_relay(void **state)
{
    struct status_reply status = well();
    struct health_finding note = {
        .level = "note", .about = "n2, n3", .text = "relayed", .reason = "tunnel_relayed"};
    struct health_reply health = {.health = "well", .findings = &note, .findings_n = 1};
    cleanup_buf struct buf out = BUF_INIT;
    (void)state;
    status_text(&status, &health, NOW, 0, &out);
    assert_non_null(strstr(out.data, "the loss of any one, as long as a relay remains\n"));
}

static void test_elsewhere(void **state)
{
    struct status_reply none = {.node = "a", .version = "0.8.0"};
    struct status_reply cut = well();
    struct health_finding finding = {.level = "warning", .about = "n1", .text = "no leader"};
    struct health_member member = {.name = "n1", .status = "up", .role = "voter", .since_ms = NOW};
    struct health_reply health = {.health = "warning",
                                  .findings = &finding,
                                  .findings_n = 1,
                                  .members = &member,
                                  .members_n = 1};
    (void)state;
    assert_text(
        &none, &health, 0,
        "This machine is not in a cluster. Run 'wherry cluster init' to create one, or 'wherry "
        "node join' to join one.\n\nreported by  a, version 0.8.0\n");
    cut.leader = "";
    cut.contact_ms = 90000;
    assert_text(&cut, &health, 0,
                "Needs attention:\n"
                "  n1  no leader\n\n"
                "cluster      f1aae353, feature level 8\n"
                "leader       none\n"
                "voters       3 (quorum is 2)\n"
                "services     2, 5 tasks running\n"
                "reported by  n1, version 0.8.0\n"
                "local state  no contact with a leader for 1m30s; may be out of date\n\n"
                "NODE  STATUS  ROLE   SINCE  TASKS  DISK FREE\n"
                "n1    up      voter  now    0      -\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_well),      cmocka_unit_test(test_findings),
        cmocka_unit_test(test_voters),    cmocka_unit_test(test_voters_behind_a_relay),
        cmocka_unit_test(test_elsewhere),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
