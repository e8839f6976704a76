/* SPDX-License-Identifier: Apache-2.0 */
/* Services in the network of another: their tasks are beside its tasks, and go where they go. */
#include "world.h"

#define S(text) ((char *)(uintptr_t)(text))

/* A service "vpn" and its companion "app", of @replicas each, that run. */
static struct world *world_of(int nodes, int64_t replicas)
{
    struct world *w = world_new();
    for (int i = 0; i < nodes; i++)
        world_node(w, 4000, 1000);
    world_service(w, "vpn", MODE_REPLICATED, replicas);
    world_service(w, "app", MODE_REPLICATED, replicas)->spec.network_of = S("vpn");
    world_settle(w);
    return w;
}

/* Each task of the companion is beside its host, which is to run. */
static void assert_together(struct world *w, int64_t replicas)
{
    for (int64_t slot = 1; slot <= replicas; slot++) {
        const struct task *host = running(w, &w->services[0], slot);
        const struct task *task = running(w, &w->services[1], slot);
        assert_int_equal(task_beside(task), host->id);
        assert_int_equal(task->node_id, host->node_id);
    }
}

static void it_is_placed_beside_what_runs(void **state)
{
    (void)state;
    struct world *w = world_new();
    world_node(w, 4000, 1000);
    world_node(w, 4000, 1000);
    world_service(w, "vpn", MODE_REPLICATED, 2);
    world_service(w, "app", MODE_REPLICATED, 3)->spec.network_of = S("vpn");
    assert_waits(w, &w->services[1], 1, "waits for app.vpn.1, whose network it shares, to run");
    world_settle(w);
    assert_together(w, 2);
    assert_waits(w, &w->services[1], 3, "waits for app.vpn.3, whose network it shares, to run");
    world_free(w);
}

static void one_with_its_own_network_follows_too(void **state)
{
    (void)state;
    struct world *w = world_new();
    for (int i = 0; i < 3; i++)
        world_node(w, 4000, 1000);
    world_service(w, "db", MODE_REPLICATED, 2);
    world_service(w, "debug", MODE_REPLICATED, 2)->spec.partner = S("db");
    assert_waits(w, &w->services[1], 1, "waits for app.db.1, whose namespace it shares, to run");
    world_settle(w);
    assert_together(w, 2);
    w->nodes[running(w, &w->services[0], 2)->node_id - 1].status = NODE_DOWN;
    world_settle(w);
    assert_together(w, 2);
    world_free(w);
}

static void rebalancing_counts_those_that_would_follow(void **state)
{
    (void)state;
    struct world *w = world_of(2, 1);
    world_service(w, "debug", MODE_REPLICATED, 1)->spec.partner = S("vpn");
    for (size_t i = 0; i < w->services_n; i++)
        w->services[i].spec.wants_rebalance = true;
    const int64_t first = running(w, &w->services[0], 1)->id;
    world_settle(w);
    w->now_ms += 3600000;
    world_settle(w);
    assert_int_equal(running(w, &w->services[0], 1)->id, first);
    /* With one more task beside the three, their move does make the nodes more even. */
    const int64_t node = running(w, &w->services[0], 1)->node_id;
    w->nodes[2 - node].status = NODE_DOWN;
    world_service(w, "fixed", MODE_REPLICATED, 1)->spec.no_rebalance = true;
    world_settle(w);
    w->nodes[2 - node].status = NODE_UP;
    world_settle(w);
    assert_int_equal(running(w, &w->services[0], 1)->node_id, 3 - node);
    assert_together(w, 1);
    world_free(w);
}

static void a_lost_node_takes_both(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    w->nodes[running(w, &w->services[0], 2)->node_id - 1].status = NODE_DOWN;
    world_settle(w);
    assert_together(w, 3);
    world_free(w);
}

static void it_follows_when_the_other_is_replaced_or_moved(void **state)
{
    (void)state;
    struct world *w = world_of(2, 2);
    world_revise(w, &w->services[0]);
    w->services[0].spec.update.order = ORDER_START_FIRST;
    world_settle(w);
    assert_together(w, 2);
    assert_int_equal(running(w, &w->services[0], 1)->revision, 2);
    running(w, &w->services[0], 1)->move_to = -1;
    world_settle(w);
    assert_together(w, 2);
    w->nodes[0].availability = AVAILABLE_DRAIN;
    world_settle(w);
    assert_together(w, 2);
    assert_int_equal(count_on(w, &w->services[1], 1), 0);
    world_free(w);
}

/* The companions of service 1 that are to run, once a new host has run for a while without ever
 * becoming healthy. */
static int companions_beside_two_hosts(struct world *w)
{
    static char *test[] = {S("true")};
    int n = 0;
    world_revise(w, &w->services[0]);
    w->services[0].spec.update.order = ORDER_START_FIRST;
    w->services[0].spec.health = (struct health_spec){.test = test, .test_n = 1};
    for (int round = 0; round < 10; round++) {
        world_round(w);
        for (size_t i = 0; i < w->tasks_n; i++)
            if (w->tasks[i].revision == 2 && w->tasks[i].health == HEALTH_HEALTHY)
                w->tasks[i].health = HEALTH_STARTING;
    }
    for (size_t i = 0; i < w->tasks_n; i++)
        n += w->tasks[i].service_id == w->services[1].id && w->tasks[i].state == TASK_RUNNING;
    world_settle(w);
    assert_together(w, 1);
    return n;
}

static void a_new_host_gets_its_own_unless_both_would_write(void **state)
{
    struct mount_spec volume = {.kind = MOUNT_VOLUME, .source = S("data"), .target = S("/data")};
    (void)state;
    for (size_t writes = 0; writes <= 1; writes++) {
        struct world *w = world_of(1, 1);
        w->services[1].spec.mounts = &volume;
        w->services[1].spec.mounts_n = writes;
        assert_int_equal(companions_beside_two_hosts(w), writes ? 1 : 2);
        world_free(w);
    }
}

static void it_joins_a_host_that_keeps_exiting_but_not_one_whose_step_fails(void **state)
{
    static const char *const reasons[] = {"pre_start_failed", "exited"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(reasons); i++) {
        struct world *w = world_of(1, 1);
        struct plan plan;
        world_service(w, "late", MODE_REPLICATED, 1)->spec.network_of = S("vpn");
        running(w, &w->services[0], 1)->state = TASK_WAITING;
        running(w, &w->services[0], 1)->reason = S(reasons[i]);
        world_plan(w, &plan);
        world_apply(w, &plan);
        plan_release(&plan);
        assert_int_equal(count_on(w, &w->services[2], 1), i);
        world_free(w);
    }
}

static void its_own_update_stays_beside(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    world_revise(w, &w->services[1]);
    world_settle(w);
    assert_together(w, 3);
    assert_int_equal(running(w, &w->services[1], 3)->revision, 2);
    world_free(w);
}

static void an_update_waits_while_the_other_does_not_run(void **state)
{
    (void)state;
    struct world *w = world_of(1, 1);
    world_revise(w, &w->services[1]);
    struct task *host = running(w, &w->services[0], 1);
    host->state = TASK_WAITING; /* between two runs */
    host->run = 2;
    assert_waits(w, &w->services[1], 1, "waits for app.vpn.1, whose network it shares, to run");
    host->state = TASK_RUNNING;
    world_settle(w);
    assert_together(w, 1);
    world_free(w);
}

static void where_its_volume_is_the_other_goes(void **state)
{
    (void)state;
    static struct mount_spec mounts[] = {{.source = S("app_a"), .target = S("/a")}};
    struct world *w = world_new();
    world_node(w, 4000, 1000);
    world_node(w, 4000, 1000);
    w->volumes[0] = (struct volume){.id = 1, .name = S("app_a"), .home_node_id = 2};
    w->volumes_n = 1;
    world_service(w, "vpn", MODE_REPLICATED, 1);
    struct service *app = world_service(w, "app", MODE_REPLICATED, 1);
    app->spec.network_of = S("vpn");
    app->spec.mounts = mounts;
    app->spec.mounts_n = 1;
    world_settle(w);
    assert_together(w, 1);
    assert_int_equal(running(w, &w->services[0], 1)->node_id, 2);
    world_free(w);
}

static void volumes_that_are_mounted_together_get_one_home(void **state)
{
    (void)state;
    static struct mount_spec mounts[] = {{.source = S("app_a"), .target = S("/a")},
                                         {.source = S("app_b"), .target = S("/b")}};
    struct world *w = world_new();
    world_node(w, 4000, 1000);
    world_node(w, 4000, 1000);
    w->volumes[0] = (struct volume){.id = 1, .name = S("app_a")};
    w->volumes[1] = (struct volume){.id = 2, .name = S("app_b"), .home_node_id = 2};
    w->volumes_n = 2;
    for (size_t i = 0; i < 2; i++) {
        struct service *service = world_service(w, i ? "web" : "cron", MODE_REPLICATED, 1);
        service->spec.mounts = mounts;
        service->spec.mounts_n = i + 1;
    }
    world_settle(w);
    assert_int_equal(running(w, &w->services[0], 1)->node_id, 2);
    assert_int_equal(running(w, &w->services[1], 1)->node_id, 2);
    world_free(w);
}

static void one_that_shares_no_more_is_replaced_in_its_turn(void **state)
{
    (void)state;
    struct world *w = world_of(2, 2);
    world_revise(w, &w->services[1]);
    w->services[1].spec.network_of = NULL;
    world_settle(w);
    assert_int_equal(running(w, &w->services[1], 1)->network_task, 0);
    assert_int_equal(running(w, &w->services[1], 2)->network_task, 0);
    world_revise(w, &w->services[1]);
    w->services[1].spec.network_of = S("vpn");
    world_settle(w);
    assert_together(w, 2);
    world_free(w);
}

static void a_global_one_is_beside_its_node_s(void **state)
{
    (void)state;
    struct world *w = world_new();
    world_node(w, 4000, 1000);
    world_node(w, 4000, 1000);
    world_service(w, "vpn", MODE_GLOBAL, 0);
    world_service(w, "app", MODE_GLOBAL, 0)->spec.network_of = S("vpn");
    assert_waits(w, &w->services[1], 2, "waits for app.vpn on n2, whose network it shares, to run");
    world_settle(w);
    for (int64_t node = 1; node <= 2; node++)
        assert_int_equal(running(w, &w->services[1], node)->network_task,
                         running(w, &w->services[0], node)->id);
    world_free(w);
}

static void a_host_that_has_exited_keeps_its_row_while_its_network_is_used(void **state)
{
    (void)state;
    struct world *w = world_of(1, 1);
    struct task *host = running(w, &w->services[0], 1);
    const int64_t id = host->id;
    struct plan plan = {0};
    host->state = TASK_FAILED;
    host->desired = DESIRED_END;
    world_plan(w, &plan);
    assert_true(plan.steps_n > 0);
    for (size_t i = 0; i < plan.steps_n; i++)
        assert_int_not_equal(plan.steps[i].kind, STEP_REMOVE);
    plan_release(&plan);
    world_settle(w);
    assert_null(find_task(w, id));
    assert_together(w, 1);
    world_free(w);
}

static void a_drain_stops_it_beside_a_host_that_has_exited_for_good(void **state)
{
    (void)state;
    for (int has_failed = 0; has_failed <= 1; has_failed++) {
        struct world *w = world_of(2, 1);
        struct task *host = running(w, &w->services[0], 1);
        const int64_t node = host->node_id;
        host->state = has_failed ? TASK_FAILED : TASK_COMPLETE;
        world_settle(w);
        assert_int_equal(count_on(w, &w->services[1], node), 1);
        w->nodes[node - 1].availability = AVAILABLE_DRAIN;
        world_settle(w);
        assert_int_equal(count_on(w, &w->services[1], node), 0);
        assert_waits(w, &w->services[1], 1, "waits for app.vpn.1, whose network it shares, to run");
        world_free(w);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(it_is_placed_beside_what_runs),
        cmocka_unit_test(one_with_its_own_network_follows_too),
        cmocka_unit_test(rebalancing_counts_those_that_would_follow),
        cmocka_unit_test(a_lost_node_takes_both),
        cmocka_unit_test(it_follows_when_the_other_is_replaced_or_moved),
        cmocka_unit_test(a_new_host_gets_its_own_unless_both_would_write),
        cmocka_unit_test(it_joins_a_host_that_keeps_exiting_but_not_one_whose_step_fails),
        cmocka_unit_test(its_own_update_stays_beside),
        cmocka_unit_test(an_update_waits_while_the_other_does_not_run),
        cmocka_unit_test(where_its_volume_is_the_other_goes),
        cmocka_unit_test(volumes_that_are_mounted_together_get_one_home),
        cmocka_unit_test(one_that_shares_no_more_is_replaced_in_its_turn),
        cmocka_unit_test(a_global_one_is_beside_its_node_s),
        cmocka_unit_test(a_host_that_has_exited_keeps_its_row_while_its_network_is_used),
        cmocka_unit_test(a_drain_stops_it_beside_a_host_that_has_exited_for_good),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
