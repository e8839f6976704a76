/* SPDX-License-Identifier: Apache-2.0 */
/* Which findings are news, and when. */
#include "node/monitor/notify/notification.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/zone.h"
#include "node/monitor/status/diagnose.h"

#include <setjmp.h>

#include <cmocka.h>

/* One look for each letter of @seen, 20 s apart; capitals are in quiet hours, and before 'n' a new
 * member takes over. @sent has '!' where problems are sent, and 'o' where they are over. */
static void play(bool wake, const char *seen, const char *sent)
{
    cleanup_of(notifier) struct notifier notifier = {.rules = {.after_ms = 60000, .wake = wake}};
    cleanup_of(sightings) struct sightings sightings = {0};
    cleanup_buf struct buf got = BUF_INIT;
    for (int64_t i = 0; seen[i]; i++) {
        cleanup_of(health_reply) struct health_reply health = {0};
        cleanup_of(notice) struct notice notice = {0};
        struct delivery open = {0};
        int what = seen[i] | ('a' - 'A');
        struct health_member member = {.name = str_copy("b"),
                                       .silence = str_copy(what == 'd' ? "gone" : "")};
        health.members = mem_copy(&member, sizeof(member));
        health.members_n = 1;
        if (what == 'n')
            record_release(&sightings_type, &sightings);
        else if (what == 'b')
            diagnose_add(&health, REASON_TASKS_FAILING, "broken", "service", "a.web", "",
                         "no task runs: %d", (int)i);
        else if (what == 'w')
            diagnose_add(&health, REASON_TASKS_FAILING, "warning", "service", "a.web", "",
                         "%d of 99 tasks run", (int)i);
        else if (what == 's')
            diagnose_add(&health, REASON_STARTING, "note", "service", "a.web", "", "starting");
        else if (what == 'd')
            diagnose_add(&health, REASON_NODE_DOWN, "warning", "member", "b", "", "down for %d s",
                         (int)i);
        else if (what == 'f')
            diagnose_add(&health, REASON_DISK_FULL, "warning", "member", "b", "",
                         "its disk is full");
        alerts_judge(&notifier, &health, (i + 100) * 20000, what != seen[i], &sightings, &notice,
                     &open);
        record_release(&delivery_type, &notifier.delivery);
        notifier.delivery = open;
        buf_putc(&got, ".!o*"[(notice.problems_n > 0) + 2 * (notice.resolved_n > 0)]);
    }
    assert_string_equal(got.data, sent);
}

static void test_a_problem_is_told_once_and_its_end_once(void **state)
{
    (void)state;
    play(false, "bbbbbb....bbbb", "...!....o....!");
    play(false, "bbb...bbb...", "............");
    play(false, "b.b.b..b.b...", "....!.......o");
    play(false, "bbbbnbbbbn...", "...!........o");
}

static void test_no_good_news_too_soon(void **state)
{
    (void)state;
    play(false, "wwwwbbbbb...", "...!...!...o");
    play(false, "bbbbsssss...", "...!.......o");
    play(false, "ffffdddddfffff...", "...!...!...o....o");
}

/* How many messages a lasting @finding causes when the alert @stored has no reason. */
static size_t messages_after_upgrade(struct alert stored, struct health_finding finding)
{
    struct notifier notifier = {.rules = {.after_ms = 60000},
                                .delivery = {.alerts = &stored, .alerts_n = 1}};
    struct health_reply health = {.findings = &finding, .findings_n = 1};
    cleanup_of(sightings) struct sightings sightings = {0};
    size_t messages = 0;
    for (int64_t now_ms = 100000; now_ms <= 160000; now_ms += 20000) {
        cleanup_of(notice) struct notice notice = {0};
        cleanup_of(delivery) struct delivery open = {0};
        alerts_judge(&notifier, &health, now_ms, false, &sightings, &notice, &open);
        messages += notice.problems_n + notice.resolved_n;
    }
    return messages;
}

static void test_an_open_alert_is_not_sent_again_after_an_upgrade(void **state)
{
    struct alert stored = {"warning", "member", "b", .text = "its disk is full: 1 MiB are free"};
    struct health_finding finding = {"warning", "member", "b", "new words for it: 2 MiB",
                                     .reason = "disk_full"};
    (void)state;
    assert_int_equal(messages_after_upgrade(stored, finding), 0);
    stored.text = "new words for it: 1 MiB"; /* stored before the feature level was raised */
    assert_int_equal(messages_after_upgrade(stored, finding), 0);
    finding.reason = "node_locked";
    finding.text = "another problem";
    assert_int_equal(messages_after_upgrade(stored, finding), 1);
}

static void test_quiet_hours(void **state)
{
    const int64_t hour_ms = 3600000;
    const struct zone east = {.first_s = 7200};
    (void)state;
    play(false, "BBBBBbXXXX.", ".....!....o");
    play(false, "BBBBBXXX..", "..........");
    play(true, "BBBBXXXWWWWw", "...!..o....!");
    assert_int_equal(alerts_is_quiet("22-7:30", &east, 20 * hour_ms - 1), 0);
    assert_int_equal(alerts_is_quiet("22-7:30", &east, 20 * hour_ms), 1);
    assert_int_equal(alerts_is_quiet("22-7:30", &east, 29 * hour_ms), 1);
    assert_int_equal(alerts_is_quiet("01:00-07:00", &east, 29 * hour_ms), 0);
    assert_int_equal(alerts_is_quiet("22:00", &east, 0), ERR_INVALID);
    assert_int_equal(alerts_is_quiet("10-7am", &east, 0), ERR_INVALID);
}

static void test_a_stack_hears_of_its_own_certificates(void **state)
{
    struct notifier notifier = {.rules = {.stacks = (char *[]){"shop"}, .stacks_n = 1}};
    struct health_finding findings[] = {
        {"warning", "certificate", "shop.test", .stack = "blog"},
        {"warning", "certificate", "www.test", .stack = "shop"},
    };
    struct health_reply health = {.findings = findings, .findings_n = ARRAY_SIZE(findings)};
    cleanup_of(sightings) struct sightings sightings = {0};
    cleanup_of(notice) struct notice notice = {0};
    cleanup_of(delivery) struct delivery open = {0};
    (void)state;
    alerts_judge(&notifier, &health, 1, false, &sightings, &notice, &open);
    assert_int_equal(notice.problems_n, 1);
    assert_string_equal(notice.problems[0].about, "www.test");
}

static void test_many_problems_fit_one_chat_message(void **state)
{
    cleanup_of(notice) struct notice notice = {0};
    struct alert alert = {"broken", "service", "a\r\nBcc: x", "no task runs",
                          "look",   0,         NULL,          NULL};
    (void)state;
    for (int i = 0; i < NOTIFIER_ALERTS_MAX; i++)
        alerts_add(&notice.problems, &notice.problems_n, &alert);
    notification_write(&notice, "c", "m", 0);
    assert_string_equal(notice.title, "Wherry: a??Bcc: x is broken (and 499 more)");
    assert_true(strlen(notice.text) < 1800 && strstr(notice.text, "more: see 'wherry status'"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_problem_is_told_once_and_its_end_once),
        cmocka_unit_test(test_no_good_news_too_soon),
        cmocka_unit_test(test_an_open_alert_is_not_sent_again_after_an_upgrade),
        cmocka_unit_test(test_quiet_hours),
        cmocka_unit_test(test_a_stack_hears_of_its_own_certificates),
        cmocka_unit_test(test_many_problems_fit_one_chat_message),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
