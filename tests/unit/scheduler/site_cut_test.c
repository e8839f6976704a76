/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include "scheduler/failover/site_cut.h"

#define TEXT(s) ((char *)(uintptr_t)(s))

static struct pair main_site = {.key = TEXT("site"), .value = TEXT("main")};
static struct pair edge_site = {.key = TEXT("site"), .value = TEXT("edge")};

/* n1 and n2 are at the main site, n3 and n4 far away at the edge. Each has one task. */
static struct world *two_sites(bool prefer_site)
{
    struct world *w = world_new();
    for (int i = 0; i < 4; i++) {
        struct node *node = world_node(w, 4000, 1 << 30);
        node->labels = i < 2 ? &main_site : &edge_site;
        node->labels_n = 1;
        if (i >= 2)
            w->far_nodes[w->far_nodes_n++] = node->id;
    }
    world_service(w, "web", MODE_REPLICATED, 4)->spec.prefer_site = prefer_site;
    world_settle(w);
    return w;
}

static void set_status(struct world *w, int64_t id, enum node_status status)
{
    w->nodes[id - 1].status = status;
    w->nodes[id - 1].status_ms = w->now_ms;
}

/* True if the scheduler does something @ms from now. */
static bool acts_after(struct world *w, int64_t ms)
{
    struct plan plan = {0};
    w->now_ms += ms;
    world_plan(w, &plan);
    bool acts = plan.steps_n > 0;
    plan_release(&plan);
    return acts;
}

static void a_near_node_is_not_waited_for(void **state)
{
    (void)state;
    struct world *w = two_sites(true);
    set_status(w, 2, NODE_DOWN);
    assert_true(acts_after(w, 0));
    world_free(w);
}

static void a_far_node_waits_for_news_of_its_neighbor(void **state)
{
    (void)state;
    struct world *w = two_sites(false);
    set_status(w, 3, NODE_DOWN);
    assert_false(acts_after(w, SITE_CUT_DOWN_MS - 1));
    assert_true(acts_after(w, 1));
    set_status(w, 3, NODE_DOWN);
    set_status(w, 4, NODE_DOWN);
    assert_true(acts_after(w, 0));
    world_free(w);
}

static void tasks_that_prefer_their_site_wait_for_it(void **state)
{
    (void)state;
    struct world *w = two_sites(true);
    set_status(w, 3, NODE_DOWN);
    set_status(w, 4, NODE_DOWN);
    assert_false(acts_after(w, 86400000));
    set_status(w, 3, NODE_UP);
    assert_false(acts_after(w, SITE_CUT_UP_MS - 1));
    assert_true(acts_after(w, 1));
    world_free(w);
}

static void they_do_not_wait_if_told_so_or_if_nothing_else_serves(void **state)
{
    (void)state;
    struct world *w = two_sites(true);
    set_status(w, 3, NODE_DOWN);
    set_status(w, 4, NODE_DOWN);
    w->services[0].spec.failover_ms = 1000;
    assert_true(acts_after(w, 1000));
    w->services[0].spec.failover_ms = 0;
    const struct view view = {
        .nodes = w->nodes, .nodes_n = w->nodes_n, .tasks = w->tasks, .tasks_n = w->tasks_n};
    assert_true(site_cut_waits_until_ms(&view, &w->services[0], &w->nodes[2]) == INT64_MAX);
    for (size_t i = 0; i < w->tasks_n; i++)
        if (w->tasks[i].node_id <= 2)
            w->tasks[i].state = TASK_STARTING;
    assert_int_equal(site_cut_waits_until_ms(&view, &w->services[0], &w->nodes[2]), 0);
    world_free(w);
}

static void tasks_move_back_once_the_link_has_held(void **state)
{
    (void)state;
    struct world *w = two_sites(false);
    set_status(w, 3, NODE_DOWN);
    set_status(w, 4, NODE_DOWN);
    world_settle(w);
    set_status(w, 3, NODE_UP);
    set_status(w, 4, NODE_UP);
    const int64_t back_ms = w->now_ms;
    world_settle(w);
    int moved = 0;
    for (size_t i = 0; i < w->tasks_n; i++) {
        if (w->tasks[i].node_id <= 2)
            continue;
        moved++;
        assert_true(w->tasks[i].created_ms >= back_ms + SITE_CUT_STEADY_MS);
    }
    assert_int_equal(moved, 2);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_near_node_is_not_waited_for),
        cmocka_unit_test(a_far_node_waits_for_news_of_its_neighbor),
        cmocka_unit_test(tasks_that_prefer_their_site_wait_for_it),
        cmocka_unit_test(they_do_not_wait_if_told_so_or_if_nothing_else_serves),
        cmocka_unit_test(tasks_move_back_once_the_link_has_held),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
