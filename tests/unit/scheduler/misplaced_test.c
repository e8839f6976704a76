/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks whose node no longer meets their constraints. */
#include "world.h"

static struct pair ssd = {.key = "disk", .value = "ssd"};
static struct constraint on_ssd = {.key = "node.labels.disk", .value = "ssd"};

static void set_ssd(struct node *node, bool has)
{
    node->labels = has ? &ssd : NULL;
    node->labels_n = has;
}

/* Two nodes, and three tasks on the first, which has just lost its label. */
static struct world *world_of(struct mount_spec *mount)
{
    struct world *w = world_new();
    set_ssd(world_node(w, 4000, 1000), true);
    world_node(w, 4000, 1000);
    struct service *s = world_service(w, "web", MODE_REPLICATED, 3);
    s->spec.constraints = &on_ssd;
    s->spec.constraints_n = 1;
    s->spec.no_rebalance = true;
    world_settle(w);
    s->spec.mounts = mount;
    s->spec.mounts_n = mount != NULL;
    set_ssd(&w->nodes[0], false);
    return w;
}

static int serving(const struct world *w)
{
    int n = 0;
    for (size_t i = 0; i < w->tasks_n; i++)
        n += w->tasks[i].desired == DESIRED_RUN && task_is_healthy(&w->tasks[i]);
    return n;
}

static void assert_no_step(const struct world *w)
{
    struct plan plan;
    world_plan(w, &plan);
    assert_int_equal(plan.steps_n, 0);
    plan_release(&plan);
}

static void they_move_without_a_gap_once_another_node_fits(void **state)
{
    struct world *w = world_of(NULL);
    (void)state;
    assert_no_step(w);
    set_ssd(&w->nodes[1], true);
    for (int i = 0; i < WORLD_ROUNDS && world_round(w); i++)
        assert_in_range(serving(w), 3, 4);
    assert_int_equal(count_on(w, &w->services[0], 2), 3);
    assert_int_equal(w->tasks_n, 3);
    world_free(w);
}

static void a_task_with_a_volume_stays(void **state)
{
    struct world *w =
        world_of(&(struct mount_spec){.kind = MOUNT_VOLUME, .source = "data", .target = "/data"});
    (void)state;
    set_ssd(&w->nodes[1], true);
    assert_no_step(w);
    world_free(w);
}

static void a_paused_node_keeps_its_tasks(void **state)
{
    struct world *w = world_of(NULL);
    (void)state;
    set_ssd(&w->nodes[1], true);
    w->nodes[0].availability = AVAILABLE_PAUSE;
    assert_no_step(w);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(they_move_without_a_gap_once_another_node_fits),
        cmocka_unit_test(a_task_with_a_volume_stays),
        cmocka_unit_test(a_paused_node_keeps_its_tasks),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
