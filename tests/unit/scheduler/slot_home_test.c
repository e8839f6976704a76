/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks stay with their slot volumes. */
#include "world.h"

#include "scheduler/failover/patience.h"
#include "store/storage/slot_data.h"

#define S(text) ((char *)(uintptr_t)(text))

static char *targets[] = {S("/data")};
static struct slot_data rows[2];

/* Three nodes and a service whose two slots have their data on n3. */
static struct world *world_with_data(void)
{
    struct world *w = world_new();
    for (int i = 0; i < 3; i++)
        world_node(w, 4000, 1000);
    world_service(w, "db", MODE_REPLICATED, 2);
    for (size_t i = 0; i < 2; i++)
        rows[i] =
            (struct slot_data){.name = i == 0 ? S("app.db.1") : S("app.db.2"),
                               .current = {.node = S("n3"), .targets = targets, .targets_n = 1}};
    w->slot_data = rows;
    w->slot_data_n = 2;
    return w;
}

static void rounds(struct world *w, int n)
{
    for (int i = 0; i < n; i++)
        world_round(w);
}

static void tasks_go_to_their_data_and_are_not_rebalanced(void **state)
{
    (void)state;
    struct world *w = world_with_data();
    world_settle(w);
    assert_int_equal(count_on(w, &w->services[0], 3), 2);
    assert_int_equal(running(w, &w->services[0], 2)->id, 102);
    world_free(w);
}

static void a_start_first_update_stays_with_the_data_and_never_overlaps(void **state)
{
    (void)state;
    struct world *w = world_with_data();
    struct service *service = &w->services[0];
    world_settle(w);
    world_revise(w, service);
    service->spec.update.order = ORDER_START_FIRST;
    for (int i = 0; i < 60; i++) {
        world_round(w);
        assert_in_range(count_on(w, service, 0), 0, 2);
    }
    assert_int_equal(service->rollout, ROLLOUT_DONE);
    assert_int_equal(count_on(w, service, 3), 2);
    world_free(w);
}

static void a_crash_loop_does_not_leave_the_data(void **state)
{
    (void)state;
    struct world *w = world_with_data();
    w->broken_nodes = 1U << 3;
    rounds(w, 60);
    assert_int_equal(count_on(w, &w->services[0], 3), 2);
    assert_int_equal(running(w, &w->services[0], 1)->id, 101);
    world_free(w);
}

static void tasks_fail_over_when_the_node_with_the_data_is_down(void **state)
{
    (void)state;
    struct world *w = world_with_data();
    world_settle(w);
    w->nodes[2].status = NODE_DOWN;
    rounds(w, 20);
    assert_int_equal(count_on(w, &w->services[0], 1) + count_on(w, &w->services[0], 2), 2);
    world_free(w);
}

/* The number of tasks that are created elsewhere in the next plan, @ms after n3 went down. */
static size_t failovers_after(struct world *w, int64_t ms)
{
    struct plan plan;
    size_t n = 0;
    w->nodes[2].status = NODE_DOWN;
    w->nodes[2].status_ms = w->now_ms - ms;
    world_plan(w, &plan);
    for (size_t i = 0; i < plan.steps_n; i++)
        n += plan.steps[i].kind == STEP_CREATE;
    plan_release(&plan);
    return n;
}

static void only_tasks_with_data_wait_for_a_daemon_that_stopped_on_purpose(void **state)
{
    (void)state;
    struct world *w = world_with_data();
    world_settle(w);
    assert_int_equal(failovers_after(w, 0), 2);
    w->nodes[2].planned_stop = true;
    assert_int_equal(failovers_after(w, PATIENCE_REBOOT_MS - 1), 0);
    assert_int_equal(failovers_after(w, PATIENCE_REBOOT_MS), 2);
    rows[0].unused = true;
    assert_int_equal(failovers_after(w, 0), 1);
    world_free(w);
}

static void the_time_that_the_cluster_was_off_does_not_count_against_a_stopped_node(void **state)
{
    (void)state;
    const int64_t night_ms = (int64_t)8 * 3600000;
    struct world *w = world_with_data();
    world_settle(w);
    w->now_ms += night_ms;
    w->nodes[2].planned_stop = true;
    w->outages[w->outages_n++] = (struct outage){3, w->now_ms - PATIENCE_REBOOT_MS + 1};
    assert_int_equal(failovers_after(w, night_ms), 0);
    w->outages[0].since_ms--;
    assert_int_equal(failovers_after(w, night_ms), 2);
    world_free(w);
}

static void during_an_upgrade_all_tasks_wait_and_host_path_writers_without_a_limit(void **state)
{
    (void)state;
    struct mount_spec mount = {.kind = MOUNT_BIND, .source = S("/srv/db"), .target = S("/data")};
    struct world *w = world_with_data();
    world_settle(w);
    w->slot_data_n = 0;
    w->upgrading = true;
    assert_int_equal(failovers_after(w, SLOT_RESTART_WAIT_MS - 1), 0);
    assert_int_equal(failovers_after(w, SLOT_RESTART_WAIT_MS), 2);
    w->services[0].spec.mounts = &mount;
    w->services[0].spec.mounts_n = 1;
    assert_int_equal(failovers_after(w, (int64_t)1000 * SLOT_RESTART_WAIT_MS), 0);
    w->services[0].spec.mounts = NULL;
    w->services[0].spec.mounts_n = 0;
    world_free(w);
}

static void data_that_is_no_longer_mounted_binds_nobody(void **state)
{
    (void)state;
    struct world *w = world_with_data();
    rows[0].unused = rows[1].unused = true;
    world_settle(w);
    assert_int_equal(count_on(w, &w->services[0], 3), 0);
    world_free(w);
}

/* Return how many steps the plan has when a live move has been in @phase for @minutes. */
static size_t count_steps_after(enum live_phase phase, int64_t minutes)
{
    struct world *w = world_with_data();
    struct plan plan;
    world_settle(w);
    struct task *old = running(w, &w->services[0], 1), *next = &w->tasks[w->tasks_n];
    old->move_to = 1;
    old->move_is_live = true;
    world_round(w);
    assert_int_equal(next->desired, DESIRED_READY);
    old->live = next->live = (struct live_move){.phase = phase, .index = 1, .began_ms = w->now_ms};
    w->now_ms += minutes * 60000;
    world_plan(w, &plan);
    const size_t n = plan.steps_n;
    assert_true(n == 0 || (plan.steps[0].kind == STEP_END && plan.steps[0].task_id == next->id));
    plan_release(&plan);
    world_free(w);
    return n;
}

static void a_live_move_is_given_up_after_ten_minutes_unless_its_copy_may_run(void **state)
{
    (void)state;
    assert_int_equal(count_steps_after(LIVE_COPYING, 9), 0);
    assert_int_equal(count_steps_after(LIVE_COPYING, 10), 1);
    assert_int_equal(count_steps_after(LIVE_RESTORING, 60), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tasks_go_to_their_data_and_are_not_rebalanced),
        cmocka_unit_test(a_start_first_update_stays_with_the_data_and_never_overlaps),
        cmocka_unit_test(a_crash_loop_does_not_leave_the_data),
        cmocka_unit_test(tasks_fail_over_when_the_node_with_the_data_is_down),
        cmocka_unit_test(only_tasks_with_data_wait_for_a_daemon_that_stopped_on_purpose),
        cmocka_unit_test(the_time_that_the_cluster_was_off_does_not_count_against_a_stopped_node),
        cmocka_unit_test(during_an_upgrade_all_tasks_wait_and_host_path_writers_without_a_limit),
        cmocka_unit_test(data_that_is_no_longer_mounted_binds_nobody),
        cmocka_unit_test(a_live_move_is_given_up_after_ten_minutes_unless_its_copy_may_run),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
