/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks that may sleep count at a part of their reservations, and prefer nodes with swap. */
#include "world.h"

#include "scheduler/explain/why.h"
#include "scheduler/placement/sleep_share.h"

#define MIB (INT64_C(1) << 20)

static struct node *node_with(struct world *w, int64_t memory_mib, int64_t swap_mib)
{
    struct node *node = world_node(w, 1000, memory_mib * MIB);
    node->swap.bytes = swap_mib * MIB;
    return node;
}

static struct service *sleeper(struct world *w, enum sleep_mode mode, int64_t replicas,
                               int64_t memory_mib)
{
    struct service *service = world_service(w, "web", MODE_REPLICATED, replicas);
    service->spec.sleep = (struct sleep_spec){.after_ms = 60000, .mode = mode};
    service->spec.reservations.memory_bytes = memory_mib * MIB;
    return service;
}

static struct view view_of(const struct world *w, int64_t setting)
{
    return (struct view){.now_ms = w->now_ms,
                         .sleep_reservation = setting,
                         .nodes = w->nodes,
                         .nodes_n = w->nodes_n,
                         .services = w->services,
                         .services_n = w->services_n,
                         .tasks = w->tasks,
                         .tasks_n = w->tasks_n};
}

/* Place what fits, without world.h's check that full reservations fit in memory. Returns how many
 * tasks that were. */
static size_t place(struct world *w, int64_t setting)
{
    const struct view view = view_of(w, setting);
    struct plan plan = {0};
    size_t before = w->tasks_n;
    scheduler_plan(&view, &plan);
    for (size_t i = 0; i < plan.steps_n; i++)
        if (plan.steps[i].kind == STEP_CREATE)
            w->tasks[w->tasks_n++] = (struct task){.id = w->next_id++,
                                                   .service_id = plan.steps[i].service_id,
                                                   .slot = plan.steps[i].slot,
                                                   .node_id = plan.steps[i].node_id,
                                                   .revision = 1,
                                                   .state = TASK_RUNNING,
                                                   .run = 1};
    plan_release(&plan);
    return w->tasks_n - before;
}

static void assert_why(const struct world *w, const struct service *service, int64_t setting,
                       const char *expected)
{
    cleanup_buf struct buf text = BUF_INIT;
    const struct view view = view_of(w, setting);
    scheduler_why(&view, service, &w->nodes[0], &text);
    assert_string_equal(text.data, expected);
}

static void a_node_takes_as_many_as_memory_and_swap_allow(void **state)
{
    static const struct {
        int64_t swap_mib;
        enum sleep_mode mode;
        int64_t setting;
        size_t placed;
        const char *why;
    } cases[] = {
        {0, SLEEP_FREEZE, 0, 10,
         "0 MiB of memory unreserved, 100 MiB requested; with swap, it would count at 20% because "
         "it sleeps"},
        {8000, SLEEP_FREEZE, 0, 50,
         "0 MiB of memory unreserved, 20 MiB requested (20% of its reservation, because it "
         "sleeps)"},
        {1050, SLEEP_FREEZE, 0, 20,
         "50 MiB of memory and swap together unreserved, 100 MiB requested: add swap with 'wherry "
         "node run --swap'"},
        {0, SLEEP_STOP, 50, 20,
         "0 MiB of memory unreserved, 50 MiB requested (50% of its reservation, because it "
         "sleeps)"},
        {8000, SLEEP_FREEZE, 100, 10, "0 MiB of memory unreserved, 100 MiB requested"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct world *w = world_new();
        node_with(w, 1000, cases[i].swap_mib);
        const struct service *web = sleeper(w, cases[i].mode, 60, 100);
        assert_int_equal(place(w, cases[i].setting), cases[i].placed);
        assert_int_equal(place(w, cases[i].setting), 0);
        assert_why(w, web, cases[i].setting, cases[i].why);
        world_free(w);
    }
}

static void zram_counts_half_and_unusable_swap_not_at_all(void **state)
{
    struct world *w = world_new();
    (void)state;
    node_with(w, 1000, 1000)->swap.zram_bytes = 1000 * MIB;
    node_with(w, 1000, 8000)->swap.unusable = (char *)(uintptr_t) "too old";
    const struct service *web = sleeper(w, SLEEP_FREEZE, 60, 100);
    place(w, 0);
    assert_int_equal(count_on(w, web, 1), 15);
    assert_int_equal(count_on(w, web, 2), 10);
    world_free(w);
}

static void cpu_counts_at_the_same_part(void **state)
{
    struct world *w = world_new();
    (void)state;
    node_with(w, 1000, 1000);
    sleeper(w, SLEEP_FREEZE, 60, 0)->spec.reservations.cpu_milli = 251;
    assert_int_equal(place(w, 0), 1000 / 51);
    world_free(w);
}

static void a_sleeper_must_fit_when_it_is_awake(void **state)
{
    struct world *w = world_new();
    (void)state;
    node_with(w, 1000, 8000);
    struct service *web = sleeper(w, SLEEP_FREEZE, 1, 1001);
    assert_int_equal(place(w, 0), 0);
    assert_why(w, web, 0, "has 1000 MiB of memory, but the task needs 1001 MiB awake");
    web->spec.reservations = (struct resources){.cpu_milli = 1001};
    assert_int_equal(place(w, 0), 0);
    assert_why(w, web, 0, "has 1000 millicores of CPU, but the task needs 1001 awake");
    world_free(w);
}

static void other_tasks_leave_room_for_what_swap_cannot_hold(void **state)
{
    struct world *w = world_new();
    (void)state;
    node_with(w, 1000, 500);
    sleeper(w, SLEEP_FREEZE, 10, 100);
    assert_int_equal(place(w, 0), 10);
    world_service(w, "db", MODE_REPLICATED, 10)->spec.reservations.memory_bytes = 100 * MIB;
    assert_int_equal(place(w, 0), 5);
    world_free(w);
}

static void nodes_with_swap_come_first_but_replicas_are_spread(void **state)
{
    struct world *w = world_new();
    (void)state;
    node_with(w, 1000, 0);
    node_with(w, 1000, 1000);
    for (int i = 0; i < 12; i++)
        sleeper(w, SLEEP_FREEZE, 1, 0);
    world_settle(w);
    w->now_ms += 3600000; /* rebalancing leaves them there */
    world_settle(w);
    assert_int_equal(count_on(w, NULL, 2), 12);
    const struct service *pair = sleeper(w, SLEEP_FREEZE, 2, 0);
    const struct service *stops = sleeper(w, SLEEP_STOP, 1, 0);
    world_settle(w);
    assert_int_equal(count_on(w, pair, 1), 1);
    assert_int_equal(count_on(w, stops, 1), 1);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_takes_as_many_as_memory_and_swap_allow),
        cmocka_unit_test(zram_counts_half_and_unusable_swap_not_at_all),
        cmocka_unit_test(cpu_counts_at_the_same_part),
        cmocka_unit_test(a_sleeper_must_fit_when_it_is_awake),
        cmocka_unit_test(other_tasks_leave_room_for_what_swap_cannot_hold),
        cmocka_unit_test(nodes_with_swap_come_first_but_replicas_are_spread),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
