/* SPDX-License-Identifier: Apache-2.0 */
/* When crashes and silent ports are reported, and when they are forgotten. */
#include "node/task/agent/agent_problem.h"

#include "base/base.h"
#include "base/net/netip.h"
#include "base/reason.h"
#include "node/task/health/port_check.h"
#include "runtime/net/listeners.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

static struct agent_problem problem;
static int64_t now_ms;

static int set_up(void **state)
{
    (void)state;
    now_ms = 1000000;
    agent_problem_init(&problem, &(struct task){0}, now_ms);
    agent_problem_on_start(&problem, now_ms);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    agent_problem_release(&problem);
    return 0;
}

/* The reason that is reported after the task has run for @ms more. */
static const char *after(int64_t ms)
{
    now_ms += ms;
    agent_problem_update(&problem, true, now_ms);
    return str_or_empty(problem.reported.reason);
}

static void crash_after(int64_t ms, int reason, bool survived)
{
    after(ms);
    agent_problem_on_crash(&problem, reason, "it crashed", survived, now_ms);
    if (!survived)
        agent_problem_on_start(&problem, now_ms);
}

static void a_slow_crash_loop_is_reported_until_a_quiet_time_has_passed(void **state)
{
    (void)state;
    crash_after(60000, REASON_EXITED, false);
    assert_string_equal(after(0), "");
    crash_after(60000, REASON_EXITED, false);
    assert_string_equal(after(179999), "exited");
    assert_int_equal(problem.reported.crashes, 2);
    assert_string_equal(after(1), "");
}

static void quick_crashes_clear_in_seconds_but_are_remembered(void **state)
{
    (void)state;
    crash_after(100, REASON_EXITED, false);
    crash_after(100, REASON_EXITED, false);
    agent_problem_update(&problem, false, now_ms + 60000); /* it waits for its restart */
    assert_string_equal(after(0), "exited");
    assert_string_equal(after(CRASH_QUIET_MIN_MS), "");
    crash_after(300000, REASON_OUT_OF_MEMORY, false);
    assert_string_equal(after(CRASH_MEMORY_MS - 1), "out_of_memory");
    assert_string_equal(after(1), "");
}

static void crashes_far_apart_are_no_loop(void **state)
{
    (void)state;
    for (int i = 0; i < 3; i++) {
        crash_after(CRASH_MEMORY_MS, REASON_EXITED, false);
        assert_string_equal(after(0), "");
    }
}

static void a_killed_process_that_takes_its_task_along_is_one_crash(void **state)
{
    (void)state;
    crash_after(20000, REASON_OUT_OF_MEMORY, true);
    crash_after(50, REASON_EXITED, false);
    assert_string_equal(after(0), "");
}

static void a_new_spec_clears_a_crash_loop(void **state)
{
    (void)state;
    crash_after(20000, REASON_OUT_OF_MEMORY, true);
    crash_after(20000, REASON_OUT_OF_MEMORY, true);
    assert_string_equal(after(0), "out_of_memory");
    assert_true(problem.reported.partial);
    agent_problem_on_new_spec(&problem, now_ms);
    assert_string_equal(after(0), "");
}

static void a_restarted_daemon_continues_a_crash_loop(void **state)
{
    (void)state;
    agent_problem_init(
        &problem,
        &(struct task){.problem = {.reason = "exited", .crashes = 4, .interval_ms = 12000}},
        now_ms);
    assert_false(agent_problem_update(&problem, true, now_ms + 35000));
    crash_after(12000, REASON_EXITED, false);
    after(0);
    assert_int_equal(problem.reported.crashes, 5);
}

static void a_task_restarted_as_unhealthy_fails_until_it_is_healthy(void **state)
{
    (void)state;
    crash_after(20000, REASON_UNHEALTHY, false);
    assert_string_equal(after(CRASH_MEMORY_MS), "unhealthy");
    agent_problem_on_health(&problem, NULL);
    assert_string_equal(after(0), "");
}

/* The message after a check of port 8080 that finds one socket, or none if @address is NULL. */
static const char *check_after(int64_t ms, const char *address, uint16_t port)
{
    struct port_spec published = {.target = 8080};
    struct listener listener = {.port = port};
    struct port_check *ports =
        port_check_new(&(struct spec){.ports = &published, .ports_n = 1}, NULL, 0, "");
    if (address)
        netip_parse(address, &listener.address); /* "::" stays zero */
    port_check_evaluate(ports, &listener, address ? 1 : 0);
    now_ms += ms;
    agent_problem_on_ports(&problem, &ports->problem, ports->listens, now_ms);
    port_check_free(ports);
    after(0);
    return str_or_empty(problem.reported.message);
}

static void a_slow_server_has_time_to_open_its_port(void **state)
{
    (void)state;
    assert_string_equal(check_after(WRONG_PORT_MS, NULL, 0), "");
    assert_string_equal(check_after(SILENT_PORT_MS - WRONG_PORT_MS - 1, NULL, 0), "");
    assert_string_equal(check_after(1, NULL, 0),
                        "nothing listens on port 8080; the task listens on no TCP port");
    assert_string_equal(check_after(1, "::", 8080), "");
    assert_string_equal(check_after(PORTS_AGAIN_MS, NULL, 0), ""); /* a reload */
}

static void a_wrong_port_or_address_is_named(void **state)
{
    (void)state;
    check_after(WRONG_PORT_MS, "::", 80);
    assert_string_equal(check_after(1, "::", 80),
                        "nothing listens on port 8080; the task listens on 80");
    assert_non_null(strstr(check_after(1, "127.0.0.1", 8080), "8080 only on 127.0.0.1"));
    assert_non_null(strstr(check_after(1, "::1", 8080), "8080 only on ::1"));
}

static void a_failure_is_kept_until_the_task_has_recovered(void **state)
{
    (void)state;
    crash_after(100, REASON_OUT_OF_MEMORY, true);
    assert_null(problem.last_failure); /* no run has ended */
    crash_after(60000, REASON_EXITED, false);
    after(CRASH_QUIET_MIN_MS);
    assert_false(agent_problem_on_serving(&problem, now_ms)); /* it is still in a crash loop */
    assert_string_equal(after(180000), "");
    agent_problem_on_start(&problem, now_ms);
    assert_false(agent_problem_on_serving(&problem, now_ms + CRASH_QUIET_MIN_MS - 1));
    assert_string_equal(problem.last_failure, "it crashed");
    assert_true(agent_problem_on_serving(&problem, now_ms + CRASH_QUIET_MIN_MS));
    assert_null(problem.last_failure);
    agent_problem_release(&problem);
    agent_problem_init(&problem, &(struct task){.last_failure = "before"}, now_ms);
    assert_string_equal(problem.last_failure, "before"); /* from an earlier daemon */
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_slow_crash_loop_is_reported_until_a_quiet_time_has_passed),
        TEST(quick_crashes_clear_in_seconds_but_are_remembered),
        TEST(crashes_far_apart_are_no_loop),
        TEST(a_killed_process_that_takes_its_task_along_is_one_crash),
        TEST(a_new_spec_clears_a_crash_loop),
        TEST(a_restarted_daemon_continues_a_crash_loop),
        TEST(a_failure_is_kept_until_the_task_has_recovered),
        TEST(a_task_restarted_as_unhealthy_fails_until_it_is_healthy),
        TEST(a_slow_server_has_time_to_open_its_port),
        TEST(a_wrong_port_or_address_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
