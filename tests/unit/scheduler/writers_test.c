/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks whose volume has got another home since they were placed. */
#include "world.h"

#include "base/reason.h"
#include "node/monitor/status/diagnose.h"

static struct mount_spec data = {.kind = MOUNT_VOLUME, .source = "app_data", .target = "/data"};

static struct service *run_on_first_of_two(struct world *w)
{
    world_node(w, 4000, 8000);
    world_node(w, 4000, 8000);
    w->volumes[w->volumes_n++] = (struct volume){.id = 900, .name = "app_data", .home_node_id = 1};
    struct service *db = world_service(w, "db", MODE_REPLICATED, 1);
    db->spec.mounts = &data;
    db->spec.mounts_n = 1;
    world_settle(w);
    assert_int_equal(running(w, db, 1)->node_id, 1);
    return db;
}

static void a_held_task_is_not_released_on_the_former_home(void **state)
{
    struct world *w = world_new();
    struct service *db = run_on_first_of_two(w);
    (void)state;
    world_revise(w, db);
    world_round(w);
    assert_int_equal(w->tasks[1].desired, DESIRED_READY);
    w->tasks[0].desired = DESIRED_END;
    w->tasks[0].state = TASK_ENDED;
    w->volumes[0].home_node_id = 2;
    world_round(w);
    assert_int_equal(count_on(w, db, 1), 0);
    world_settle(w);
    assert_int_equal(running(w, db, 1)->node_id, 2);
    world_free(w);
}

static void a_task_that_has_written_elsewhere_stays_and_is_reported(void **state)
{
    struct world *w = world_new();
    struct service *db = run_on_first_of_two(w);
    cleanup_of(health_reply) struct health_reply health = {0};
    struct plan plan;
    (void)state;
    running(w, db, 1)->run = 1;
    w->volumes[0].home_node_id = 2;
    world_plan(w, &plan);
    assert_int_equal(plan.steps_n, 0);
    const struct view view = {.nodes = w->nodes,
                              .nodes_n = 2,
                              .services = db,
                              .services_n = 1,
                              .tasks = w->tasks,
                              .tasks_n = 1};
    diagnose_service(&view, &plan, db, &health);
    assert_int_equal(health.findings_n, 1);
    assert_int_equal(reason_parse(health.findings[0].reason), REASON_STARTED_WITHOUT_DATA);
    plan_release(&plan);
    world_revise(w, db); /* the restart that status advises */
    world_settle(w);
    assert_int_equal(running(w, db, 1)->node_id, 2);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_held_task_is_not_released_on_the_former_home),
        cmocka_unit_test(a_task_that_has_written_elsewhere_stays_and_is_reported),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
