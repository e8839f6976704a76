/* SPDX-License-Identifier: Apache-2.0 */
/* Reasons of errors, and of the messages that releases 0.8.0 and 0.9.0 send. Those are frozen. */
#include "base/reason.h"

#include "base/base.h"
#include "base/legacy_reason.h"

#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static void test_every_reason_has_its_own_name(void **state)
{
    (void)state;
    for (int reason = 0; reason < REASON_COUNT; reason++)
        assert_int_equal(reason_parse(reason_name(reason)), reason);
}

static void test_wrapping_keeps_reason_and_object_and_setting_clears_them(void **state)
{
    struct err err;
    (void)state;
    err_set_reason(&err, ERR_NOTFOUND, REASON_NO_SUCH_VOLUME, "data", "inner");
    err_wrap(&err, "middle");
    err_wrap(&err, "outer");
    assert_int_equal(reason_of_err(&err), REASON_NO_SUCH_VOLUME);
    assert_string_equal(err.object, "data");
    assert_string_equal(err.msg + err.prefix_len, "inner");
    err_set(&err, ERR_TIMEOUT, "other");
    assert_int_equal(reason_of_err(&err), REASON_TIMEOUT);
    assert_string_equal(err.object, "");
    err_errno(&err, ENOTDIR, "path");
    assert_int_equal(reason_of_err(&err), REASON_NOT_A_DIRECTORY);
}

static void test_a_name_that_does_not_fit_is_left_out(void **state)
{
    struct err err;
    cleanup_free char *name = str_printf("%0*d", (int)sizeof(err.object), 0);
    (void)state;
    err_set_reason(&err, ERR_NOTFOUND, REASON_NO_SUCH_IMAGE, name, "text");
    assert_string_equal(err.object, "");
    err_set_reason(&err, ERR_NOTFOUND, REASON_NO_SUCH_IMAGE, name + 1, "text");
    assert_string_equal(err.object, name + 1);
}

static void test_the_message_is_ignored_when_a_peer_sends_a_reason(void **state)
{
    struct err err;
    (void)state;
    err_from_peer(&err, -ERR_FAILED, "not found", "failed", NULL);
    assert_int_equal(reason_of_err(&err), REASON_FAILED);
    err_from_peer(&err, -ERR_FAILED, "not found", "of_a_later_release", NULL);
    assert_int_equal(reason_of_err(&err), REASON_FAILED);
}

static void test_released_errors_get_reason_and_object(void **state)
{
    static const struct {
        int code;
        const char *message, *reason, *object;
    } cases[] = {
        {ERR_NOTFOUND, "there is no service 'app.wbe' ('wherry ls' lists them)", "no_such_service",
         "app.wbe"},
        {ERR_NOTFOUND, "stack shop does not exist", "no_such_stack", "shop"},
        {ERR_NOTFOUND, "there is no member 'n9'", "no_such_node", "n9"},
        {ERR_NOTFOUND, "there is no secret key; make it with 'wherry secret create key FILE'",
         "no_such_secret", "key"},
        {ERR_NOTFOUND, "there is no volume 'db' on n1: it is on n2, so add --node n2",
         "volume_on_other_node", "db"},
        {ERR_NOTFOUND, "image web:1 is not on this machine", "no_such_image", "web:1"},
        {ERR_NOTFOUND, "service app.web is being removed", "not_found", ""},
        {ERR_CORRUPT, "the request of image.load: image_load_request: has an unknown field",
         "unknown_field", ""},
        {ERR_INVALID, "'my_db' is no name for a container: at most 30 of a-z, 0-9 and -",
         "invalid_container_name", "my_db"},
        {ERR_INVALID, "n1 is the last member of the cluster", "last_node", "n1"},
        {ERR_INVALID, "service a.b: revision 2 is what it has now", "revision_is_current", ""},
        {ERR_UNAVAILABLE, "no member answers at 10.0.0.1:7400: connection refused",
         "connection_refused", ""},
        {ERR_UNAVAILABLE, "no leader; --stale shows what this member has", "state_not_current", ""},
        {ERR_FAILED, "executable file `bsh` not found in $PATH: No such file or directory",
         "command_not_found", ""},
        {ERR_FAILED, "open executable: Permission denied", "command_not_executable", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct err err;
        assert_int_equal(err_from_peer(&err, -cases[i].code, cases[i].message, NULL, NULL),
                         cases[i].code);
        assert_string_equal(reason_name(reason_of_err(&err)), cases[i].reason);
        assert_string_equal(err.object, cases[i].object);
        assert_null(strstr(err.msg, "--stale"));
    }
}

static void test_released_task_messages_get_a_reason(void **state)
{
    (void)state;
    assert_int_equal(legacy_reason_of_task(NULL, "ready; waits for its turn"), REASON_READY);
    assert_int_equal(legacy_reason_of_task("", "cannot start: `x` not found in $PATH"),
                     REASON_COMMAND_NOT_FOUND);
    assert_int_equal(legacy_reason_of_task(NULL, "cannot start: its shim does not answer"),
                     REASON_START_FAILED);
    assert_int_equal(legacy_reason_of_task(NULL, NULL), REASON_NONE);
    assert_int_equal(legacy_reason_of_task("exited", "ready"), REASON_EXITED);
    assert_int_equal(legacy_reason_of_slot(NULL, "waits for its successor to be ready"),
                     REASON_WAITING_FOR_SUCCESSOR);
    assert_int_equal(legacy_reason_of_slot(NULL, "waits for app.db to be healthy"),
                     REASON_WAITING_FOR_DEPENDENCY);
    assert_int_equal(legacy_reason_of_slot(NULL, "0 of 3 nodes fit"), REASON_UNSCHEDULABLE);
}

static void test_released_findings_and_host_checks_get_a_reason(void **state)
{
    static const char *const findings[][3] = {
        {"member", "down for 5 s", "node_down"},
        {"member", "its disk is full: 1 MiB are free in /d, 64 are needed", "disk_full"},
        {"member", "n1 hears nothing from it: it cannot be reached", "node_unreachable"},
        {"network", "12 % of the packets between them are lost", "packet_loss"},
        {"service", "1 of 3 tasks runs: a.b.2 on n1 gave up", "tasks_failing"},
        {"service", "its rollout is paused: by hand", "rollout_paused"},
        {"service", "starting", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(findings); i++)
        assert_string_equal(
            reason_name(legacy_reason_of_finding(NULL, findings[i][0], findings[i][1])),
            findings[i][2]);
    assert_int_equal(legacy_reason_of_host_check(
                         "", "firewall: other members cannot connect: ufw allow 7400/tcp"),
                     REASON_FIREWALL_BLOCKS_NODES);
    assert_int_equal(
        legacy_reason_of_host_check("", "firewall: other members cannot connect: nft insert rule"),
        REASON_NFTABLES_BLOCKS_NODES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_reason_has_its_own_name),
        cmocka_unit_test(test_wrapping_keeps_reason_and_object_and_setting_clears_them),
        cmocka_unit_test(test_a_name_that_does_not_fit_is_left_out),
        cmocka_unit_test(test_the_message_is_ignored_when_a_peer_sends_a_reason),
        cmocka_unit_test(test_released_errors_get_reason_and_object),
        cmocka_unit_test(test_released_task_messages_get_a_reason),
        cmocka_unit_test(test_released_findings_and_host_checks_get_a_reason),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
