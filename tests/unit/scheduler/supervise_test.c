/* SPDX-License-Identifier: Apache-2.0 */
/* Rollouts: what follows is ready before what it follows stops; and what happens
 * when it is no good. */
#include "scheduler/rollout/supervise.h"
#include "world.h"

#include "scheduler/failover/patience.h"

static struct world *world_of(int nodes, int64_t replicas)
{
    struct world *w = world_new();
    for (int i = 0; i < nodes; i++)
        world_node(w, 4000, 1000);
    world_service(w, "web", MODE_REPLICATED, replicas);
    world_settle(w);
    return w;
}

/* Healthy tasks that are meant to run, of @revision (0: of any). */
static int healthy(const struct world *w, int64_t revision)
{
    int n = 0;
    for (size_t i = 0; i < w->tasks_n; i++)
        n += w->tasks[i].desired == DESIRED_RUN && task_is_healthy(&w->tasks[i]) &&
             (!revision || w->tasks[i].revision == revision);
    return n;
}

struct extremes {
    int fewest;  /* healthy tasks */
    size_t most; /* tasks of any kind */
};

static struct extremes settle(struct world *w)
{
    struct extremes e = {healthy(w, 0), w->tasks_n};
    for (int i = 0; i < WORLD_ROUNDS; i++) {
        bool busy = world_round(w);
        int now = healthy(w, 0);
        e.fewest = now < e.fewest ? now : e.fewest;
        e.most = w->tasks_n > e.most ? w->tasks_n : e.most;
        if (!busy)
            return e;
    }
    fail_msg("still busy after %d rounds", WORLD_ROUNDS);
    return e;
}

static void what_follows_is_ready_before_what_it_follows_stops(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    world_revise(w, &w->services[0]);
    struct plan plan;
    world_plan(w, &plan);
    assert_int_equal(plan.steps_n, 1);
    assert_int_equal(plan.steps[0].kind, STEP_CREATE);
    assert_true(plan.steps[0].hold && plan.steps[0].beside);
    world_apply(w, &plan);
    plan_release(&plan);
    world_plan(w, &plan); /* it is not ready: nothing stops */
    assert_int_equal(plan.steps_n, 0);
    plan_release(&plan);
    assert_waits(w, &w->services[0], 1, "waits for its successor to be ready");
    struct extremes e = settle(w);
    assert_int_equal(e.fewest, 2);
    assert_int_equal(e.most, 4);
    assert_int_equal(healthy(w, 2), 3);
    assert_int_equal(w->tasks_n, 3);
    assert_int_equal(w->services[0].rollout, ROLLOUT_DONE);
    world_free(w);
}

static void tasks_stay_spread(void **state)
{
    (void)state;
    for (int order = ORDER_STOP_FIRST; order <= ORDER_START_FIRST; order++) {
        struct world *w = world_of(3, 3);
        struct service *web = &w->services[0];
        for (int i = 0; i < 4; i++) {
            world_revise(w, web);
            web->spec.update.order = (enum update_order)order;
            settle(w);
            for (int64_t node = 1; node <= 3; node++)
                assert_int_equal(count_on(w, web, node), 1);
        }
        web->spec.max_per_node = 1;
        world_revise(w, web);
        settle(w);
        assert_int_equal(healthy(w, web->revision), 3);
        world_free(w);
    }
}

static void start_first_never_serves_less(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    world_revise(w, &w->services[0]);
    w->services[0].spec.update.order = ORDER_START_FIRST;
    w->services[0].spec.update.parallelism = 3;
    struct extremes e = settle(w);
    assert_int_equal(e.fewest, 3);
    assert_int_equal(healthy(w, 2), 3);
    assert_int_equal(w->services[0].rollout, ROLLOUT_DONE);
    world_free(w);
}

static void what_cannot_run_twice_stops_first(void **state)
{
    (void)state;
    struct world *w = world_of(2, 2);
    world_revise(w, &w->services[0]);
    w->services[0].spec.update.order = ORDER_START_FIRST;
    w->services[0].spec.options.network_host = true;
    struct plan plan;
    world_plan(w, &plan);
    assert_true(plan.steps_n == 1 && plan.steps[0].hold);
    plan_release(&plan);
    assert_int_equal(settle(w).fewest, 1);
    assert_int_equal(healthy(w, 2), 2);
    world_free(w);
}

/* It ran when it was looked at, and had no health check to tell more. */
static void what_ends_soon_takes_over_from_nothing(void **state)
{
    (void)state;
    for (int failure = FAILURE_PAUSE; failure <= FAILURE_ROLLBACK; failure++) {
        struct world *w = world_of(2, 1);
        struct service *web = &w->services[0];
        world_revise(w, web);
        web->spec.update.order = ORDER_START_FIRST;
        web->spec.update.failure = (enum update_failure)failure;
        w->brief_revision = web->revision;
        int fewest = 1;
        for (int i = 0; i < 100; i++) {
            world_round(w);
            fewest = healthy(w, 0) < fewest ? healthy(w, 0) : fewest;
        }
        assert_int_equal(fewest, 1);
        if (failure == FAILURE_PAUSE)
            assert_int_equal(web->rollout, ROLLOUT_PAUSED);
        if (failure == FAILURE_ROLLBACK)
            assert_int_equal(web->rollout, ROLLOUT_ROLLED_BACK);
        world_free(w);
    }
}

/* Its node is lost, or to be emptied, before it could take over. */
static void a_successor_that_goes_ends_nothing_good(void **state)
{
    (void)state;
    for (int lost = 0; lost < 2; lost++) {
        struct world *w = world_of(3, 1);
        struct service *web = &w->services[0];
        int64_t id = running(w, web, 1)->id;
        world_revise(w, web);
        web->spec.max_per_node = 1; /* it is on another node */
        web->spec.update.order = ORDER_START_FIRST;
        while (healthy(w, web->revision) == 0)
            world_round(w);
        struct node *node = &w->nodes[w->tasks[1].node_id - 1];
        node->status = lost ? NODE_DOWN : NODE_UP;
        node->availability = lost ? AVAILABLE_ACTIVE : AVAILABLE_DRAIN;
        world_round(w);
        assert_int_equal(w->tasks[0].id, id);
        assert_int_equal(w->tasks[0].desired, DESIRED_RUN);
        world_settle(w);
        assert_int_equal(healthy(w, web->revision), 1);
        assert_int_not_equal(running(w, web, 1)->node_id, node->id);
        world_free(w);
    }
}

/* The same for a task that moves, by hand or off a node that is emptied. */
static void a_moved_task_is_left_when_its_successor_has_run(void **state)
{
    (void)state;
    struct world *w = world_of(2, 1);
    struct task *old = running(w, &w->services[0], 1);
    w->nodes[old->node_id - 1].availability = AVAILABLE_DRAIN;
    int64_t id = old->id;
    world_round(w);
    while (healthy(w, 0) < 2)
        world_round(w);
    struct plan plan;
    w->now_ms = w->tasks[1].state_ms;
    world_plan(w, &plan);
    assert_int_equal(plan.steps_n, 0);
    assert_true(plan.wake_ms > w->now_ms);
    w->now_ms = plan.wake_ms;
    plan_release(&plan);
    world_plan(w, &plan);
    assert_int_equal(plan.steps_n, 1);
    assert_int_equal(plan.steps[0].kind, STEP_END);
    assert_int_equal(plan.steps[0].task_id, id);
    plan_release(&plan);
    world_free(w);
}

static void a_full_node_is_updated_in_place(void **state)
{
    (void)state;
    struct world *w = world_of(1, 2);
    w->services[0].spec.reservations.memory_bytes = 500;
    world_revise(w, &w->services[0]);
    assert_int_equal(settle(w).fewest, 1);
    assert_int_equal(healthy(w, 2), 2);
    world_free(w);
}

/* Two successors at once, and room on the node for one of them. */
static void successors_take_no_more_than_there_is(void **state)
{
    (void)state;
    struct world *w = world_of(1, 2);
    w->services[0].spec.reservations.memory_bytes = 300;
    w->services[0].spec.update.parallelism = 2;
    world_revise(w, &w->services[0]);
    settle(w); /* the world looks that no node has more reserved than it has */
    world_revise(w, &w->services[0]);
    settle(w);
    assert_int_equal(healthy(w, 3), 2);
    world_free(w);
}

static void an_image_that_is_not_there_costs_nothing(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    struct service *web = &w->services[0];
    world_revise(w, web);
    w->imageless_revision = 2;
    assert_int_equal(settle(w).fewest, 3);
    assert_int_equal(web->rollout, ROLLOUT_PAUSED);
    assert_int_equal(healthy(w, 1), 3);
    world_revise(w, web); /* and the next one is rolled out at once */
    settle(w);
    assert_int_equal(healthy(w, 3), 3);
    assert_int_equal(w->tasks_n, 3);
    assert_int_equal(web->rollout, ROLLOUT_DONE);
    assert_int_equal(web->stable_revision, 1);
    world_free(w);
}

static void a_revision_that_fails_goes_back_by_itself(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    struct service *web = &w->services[0];
    world_revise(w, web);
    web->spec.update.failure = FAILURE_ROLLBACK;
    w->broken_revision = 2;
    struct extremes e = settle(w);
    assert_int_equal(e.fewest, 2);
    assert_int_equal(web->revision, 3);
    assert_int_equal(web->rollout, ROLLOUT_ROLLED_BACK);
    assert_int_equal(healthy(w, 3), 3);
    assert_int_equal(w->tasks_n, 3);
    world_free(w);
}

static void a_rollback_that_fails_pauses(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    struct service *web = &w->services[0];
    world_revise(w, web);
    web->spec.update.failure = FAILURE_ROLLBACK;
    web->spec.update.parallelism = 2;
    w->broken_revision = 2;
    for (int i = 0; i < WORLD_ROUNDS && web->rollout != ROLLOUT_ROLLING_BACK; i++)
        world_round(w);
    w->broken_revision = 3;
    settle(w);
    assert_int_equal(web->rollout, ROLLOUT_ROLLBACK_PAUSED);
    assert_true(healthy(w, 0) >= 1);
    world_free(w);
}

/* Rolled out to the end, though all that is new fails. */
static void failures_may_not_matter(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    struct service *web = &w->services[0];
    world_revise(w, web);
    web->spec.update.failure = FAILURE_CONTINUE;
    w->broken_revision = 2;
    settle(w);
    assert_int_equal(web->rollout, ROLLOUT_DONE);
    for (size_t i = 0; i < w->tasks_n; i++)
        assert_int_equal(w->tasks[i].revision, 2);
    world_free(w);
}

/* Of ten slots one has a task of the new revision that fails: that is a tenth. */
static enum rollout_state with_one_of_ten_failed(int64_t permille)
{
    struct world *w = world_of(3, 10);
    struct service *web = &w->services[0];
    world_revise(w, web);
    web->spec.update.max_failure_permille = permille;
    for (int i = 0; i < WORLD_ROUNDS; i++) {
        bool busy = world_round(w);
        for (size_t k = 0; k < w->tasks_n; k++)
            if (w->tasks[k].slot == 1 && w->tasks[k].revision == 2 && w->tasks[k].run > 0)
                w->tasks[k].state = TASK_FAILED;
        if (!busy)
            break;
    }
    enum rollout_state rollout = web->rollout;
    if (rollout == ROLLOUT_DONE)
        assert_int_equal(healthy(w, 2), 9);
    world_free(w);
    return rollout;
}

static void some_may_fail(void **state)
{
    (void)state;
    assert_int_equal(with_one_of_ten_failed(0), ROLLOUT_PAUSED);
    assert_int_equal(with_one_of_ten_failed(99), ROLLOUT_PAUSED);
    assert_int_equal(with_one_of_ten_failed(100), ROLLOUT_DONE);
}

static void a_paused_rollout_takes_no_step_but_lost_tasks_are_replaced(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    struct service *web = &w->services[0];
    world_revise(w, web);
    web->rollout = ROLLOUT_PAUSED;
    settle(w);
    assert_int_equal(healthy(w, 1), 3);
    w->nodes[0].status = NODE_DOWN;
    settle(w);
    assert_int_equal(healthy(w, 1), 3);
    assert_waits(w, web, 1, "waits for its paused rollout to resume");
    web->rollout = ROLLOUT_UPDATING;
    web->rollout_ms = w->now_ms;
    settle(w);
    assert_int_equal(healthy(w, 2), 3);
    assert_int_equal(web->rollout, ROLLOUT_DONE);
    world_free(w);
}

static void no_progress_has_an_end(void **state)
{
    (void)state;
    struct world *w = world_of(1, 1);
    struct service *web = &w->services[0];
    web->spec.reservations.memory_bytes = 1000;
    settle(w);
    world_revise(w, web);
    web->spec.reservations.memory_bytes = 2000; /* fits nowhere */
    web->spec.rollout_deadline_ms = 30000;
    settle(w);
    assert_int_equal(healthy(w, 1), 1);
    assert_int_equal(web->rollout, ROLLOUT_PAUSED);
    world_free(w);
}

static void a_node_is_lost_with_what_was_to_follow(void **state)
{
    (void)state;
    for (int64_t lost = 1; lost <= 3; lost++)
        for (int rounds = 1; rounds < 12; rounds++) {
            struct world *w = world_of(3, 3);
            world_revise(w, &w->services[0]);
            for (int i = 0; i < rounds; i++)
                world_round(w);
            w->nodes[lost - 1].status = NODE_DOWN;
            settle(w);
            assert_int_equal(healthy(w, 2), 3);
            w->nodes[lost - 1].status = NODE_UP;
            settle(w);
            assert_int_equal(w->tasks_n, 3);
            assert_int_equal(w->services[0].rollout, ROLLOUT_DONE);
            world_free(w);
        }
}

static void global_tasks_follow_on_their_node(void **state)
{
    (void)state;
    struct world *w = world_new();
    for (int i = 0; i < 3; i++)
        world_node(w, 4000, 1000);
    world_service(w, "agent", MODE_GLOBAL, 0);
    world_settle(w);
    world_revise(w, &w->services[0]);
    assert_int_equal(settle(w).fewest, 2);
    assert_int_equal(healthy(w, 2), 3);
    for (int64_t i = 1; i <= 3; i++)
        assert_int_equal(count_on(w, &w->services[0], i), 1);
    world_free(w);
}

static void a_stopped_service_has_no_tasks_until_it_starts(void **state)
{
    (void)state;
    struct world *w = world_of(3, 3);
    struct service *web = &w->services[0];
    web->stopped = true;
    settle(w);
    assert_int_equal(w->tasks_n, 0);
    world_revise(w, web);
    settle(w);
    assert_int_equal(web->rollout, ROLLOUT_DONE);
    web->stopped = false;
    settle(w);
    assert_int_equal(healthy(w, 2), 3);
    world_free(w);
}

static void a_task_goes_where_it_is_told(void **state)
{
    (void)state;
    struct world *w = world_of(3, 2);
    struct service *web = &w->services[0];
    struct task *task = running(w, web, 1);
    assert_int_not_equal(task->node_id, 3);
    task->move_to = 3;
    assert_int_equal(settle(w).fewest, 2);
    assert_int_equal(running(w, web, 1)->node_id, 3);
    assert_int_equal(running(w, web, 1)->move_to, 0);
    assert_int_equal(w->tasks_n, 2);
    int64_t before = running(w, web, 2)->node_id;
    running(w, web, 2)->move_to = -1;
    settle(w);
    assert_int_not_equal(running(w, web, 2)->node_id, before);
    world_free(w);
}

/* In one round: the first and the last slot look for a node, the one between is told to take it. */
static void a_told_move_leaves_no_room_for_another(void **state)
{
    (void)state;
    struct world *w = world_new();
    for (int i = 0; i < 3; i++)
        world_node(w, 4000, 1000);
    struct service *web = world_service(w, "web", MODE_REPLICATED, 3);
    web->spec.max_per_node = 1;
    web->spec.update.parallelism = 3;
    settle(w);
    world_node(w, 4000, 1000);
    world_node(w, 4000, 1000);
    running(w, web, 1)->move_to = -1;
    running(w, web, 2)->move_to = 5;
    running(w, web, 3)->move_to = -1;
    world_round(w);
    assert_int_equal(count_on(w, web, 4), 1);
    assert_int_equal(count_on(w, web, 5), 1);
    world_free(w);
}

static void an_update_does_not_shuffle_tasks(void **state)
{
    (void)state;
    struct world *w = world_of(3, 1);
    int64_t before = running(w, &w->services[0], 1)->node_id;
    world_service(w, "other", MODE_REPLICATED, 3);
    settle(w);
    world_revise(w, &w->services[0]); /* the other two nodes have less to do */
    settle(w);
    assert_int_equal(running(w, &w->services[0], 1)->revision, 2);
    assert_int_equal(running(w, &w->services[0], 1)->node_id, before);
    world_free(w);
}

static void a_task_stays_where_nothing_else_fits(void **state)
{
    (void)state;
    struct world *w = world_of(1, 1);
    struct service *web = &w->services[0];
    int64_t id = running(w, web, 1)->id;
    running(w, web, 1)->move_to = -1;
    settle(w);
    assert_int_equal(running(w, web, 1)->id, id);
    assert_int_equal(running(w, web, 1)->move_to, 0);
    world_node(w, 4000, 1000)->availability = AVAILABLE_PAUSE;
    running(w, web, 1)->move_to = 2;
    settle(w);
    assert_int_equal(running(w, web, 1)->id, id);
    assert_int_equal(running(w, web, 1)->move_to, 0);
    world_free(w);
}

static void tasks_of_a_lost_node_wait_as_long_as_they_are_told(void **state)
{
    (void)state;
    struct world *w = world_of(2, 2);
    struct service *web = &w->services[0];
    int64_t slot = running(w, web, 1)->node_id == 1 ? 1 : 2;
    int64_t id = running(w, web, slot)->id;
    web->spec.failover_ms = 60000;
    w->nodes[0].status = NODE_DOWN;
    w->nodes[0].status_ms = w->now_ms;
    struct plan plan;
    world_plan(w, &plan);
    assert_int_equal(plan.steps_n, 0);
    assert_true(plan.wake_ms > 0 && plan.wake_ms <= w->now_ms + 60000);
    plan_release(&plan);
    assert_waits(w, web, slot, "waits for node n1 to come back (60 s left)");
    w->now_ms += 60000;
    settle(w);
    assert_int_not_equal(running(w, web, slot)->id, id);
    web->spec.failover_ms = -1;
    w->nodes[1].status = NODE_DOWN;
    w->nodes[1].status_ms = w->now_ms;
    w->now_ms += (int64_t)1 << 40;
    w->nodes[0].status = NODE_UP;
    settle(w);
    assert_int_equal(running(w, web, slot)->node_id, 2);
    world_free(w);
}

/* The most and the fewest tasks of @service on the nodes that are up. */
static int skew(struct world *w, const struct service *service)
{
    int most = 0;
    int fewest = INT32_MAX;
    for (size_t i = 0; i < w->nodes_n; i++) {
        int n = count_on(w, service, w->nodes[i].id);
        if (w->nodes[i].status != NODE_UP)
            continue;
        most = n > most ? n : most;
        fewest = n < fewest ? n : fewest;
    }
    return most - fewest;
}

static void a_node_that_joins_gets_its_share(void **state)
{
    (void)state;
    struct world *w = world_of(2, 6);
    struct service *web = &w->services[0];
    world_node(w, 4000, 1000)->joined_ms = w->now_ms;
    assert_int_equal(settle(w).fewest, 6); /* one at a time, and never one less */
    assert_true(skew(w, web) <= 1);
    assert_int_equal(w->tasks_n, 6);
    w->nodes[0].status = NODE_DOWN;
    settle(w);
    w->nodes[0].status = NODE_UP;
    w->nodes[0].status_ms = w->now_ms;
    settle(w);
    assert_true(skew(w, web) <= 1);
    world_free(w);
}

static void nothing_moves_where_it_is_not_wanted(void **state)
{
    (void)state;
    struct world *w = world_of(2, 6);
    struct service *web = &w->services[0];
    web->spec.no_rebalance = true;
    world_node(w, 4000, 1000);
    settle(w);
    assert_int_equal(count_on(w, web, 3), 0);
    web->spec.no_rebalance = false;
    web->rollout = ROLLOUT_UPDATING; /* nor while a rollout has its say */
    web->rollout_ms = w->now_ms;
    struct plan plan;
    world_plan(w, &plan);
    for (size_t i = 0; i < plan.steps_n; i++)
        assert_int_not_equal(plan.steps[i].kind, STEP_MOVE);
    plan_release(&plan);
    world_free(w);
}

static void a_task_that_may_write_to_a_project_file_is_not_rebalanced(void **state)
{
    (void)state;
    struct world *w = world_of(2, 6);
    struct service *web = &w->services[0];
    struct mount_spec file = {
        .kind = MOUNT_BIND,
        .source = "./config.json",
        .target = "/config.json",
        .digest = "sha256:0000000000000000000000000000000000000000000000000000000000000000"};
    web->spec.mounts = &file;
    web->spec.mounts_n = 1;
    world_node(w, 4000, 1000);
    settle(w);
    assert_int_equal(count_on(w, web, 3), 0);
    file.read_only = true;
    settle(w);
    assert_int_equal(count_on(w, web, 3), 2);
    web->spec.mounts = NULL;
    web->spec.mounts_n = 0;
    world_free(w);
}

static void single_tasks_of_many_services_are_shared_out(void **state)
{
    (void)state;
    struct world *w = world_new();
    world_node(w, 4000, 1000);
    for (int i = 0; i < 8; i++) {
        char name[8];
        snprintf(name, sizeof(name), "s%d", i);
        world_service(w, name, MODE_REPLICATED, 1)->spec.wants_rebalance = true;
    }
    settle(w);
    world_node(w, 4000, 1000);
    settle(w);
    int on_first = count_on(w, NULL, 1);
    assert_true(on_first >= 3 && on_first <= 5);
    world_free(w);
}

static void a_task_that_waits_for_a_backup_does_not_fail_its_rollout(void **state)
{
    (void)state;
    struct task task = {
        .state = TASK_WAITING, .run = 1, .state_ms = 5, .reason = "held_for_backup"};
    struct rollout_tally tally = {0};
    supervise_count(&tally, &task, 1000);
    assert_int_equal(tally.failed, 0);
    assert_int_equal(tally.unsettled, 1);
    assert_int_equal(tally.newest_ms, 1000);
}

static void a_node_that_is_held_keeps_only_tasks_with_data(void **state)
{
    static const struct {
        char *type;
        bool read_only, waits;
    } cases[] = {
        {"nfs", false, true}, {"nfs", true, false}, {"tmpfs", false, false}, {"", true, true}};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct node node = {.id = 1, .name = "n1", .status = NODE_DOWN, .hold_until_ms = 1};
        struct mount_spec mount = {.source = "data", .read_only = cases[i].read_only};
        struct volume volume = {
            .name = "data", .options = &(struct pair){"type", cases[i].type}, .options_n = 1};
        struct service web = {
            .stack = "app", .name = "web", .spec = {.mounts = &mount, .mounts_n = 1}};
        struct view view = {.nodes = &node, .nodes_n = 1, .volumes = &volume, .volumes_n = 1};
        struct lookup lookup;
        lookup_init(&lookup, &view);
        assert_int_equal(patience_of(&lookup, &web, &(struct task){.slot = 1}, &node),
                         cases[i].waits ? -1 : 0);
        lookup_release(&lookup);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_task_that_waits_for_a_backup_does_not_fail_its_rollout),
        cmocka_unit_test(what_follows_is_ready_before_what_it_follows_stops),
        cmocka_unit_test(tasks_stay_spread),
        cmocka_unit_test(start_first_never_serves_less),
        cmocka_unit_test(what_cannot_run_twice_stops_first),
        cmocka_unit_test(what_ends_soon_takes_over_from_nothing),
        cmocka_unit_test(a_successor_that_goes_ends_nothing_good),
        cmocka_unit_test(a_moved_task_is_left_when_its_successor_has_run),
        cmocka_unit_test(a_full_node_is_updated_in_place),
        cmocka_unit_test(successors_take_no_more_than_there_is),
        cmocka_unit_test(an_image_that_is_not_there_costs_nothing),
        cmocka_unit_test(a_revision_that_fails_goes_back_by_itself),
        cmocka_unit_test(a_rollback_that_fails_pauses),
        cmocka_unit_test(failures_may_not_matter),
        cmocka_unit_test(some_may_fail),
        cmocka_unit_test(a_paused_rollout_takes_no_step_but_lost_tasks_are_replaced),
        cmocka_unit_test(no_progress_has_an_end),
        cmocka_unit_test(a_node_is_lost_with_what_was_to_follow),
        cmocka_unit_test(global_tasks_follow_on_their_node),
        cmocka_unit_test(a_stopped_service_has_no_tasks_until_it_starts),
        cmocka_unit_test(a_task_goes_where_it_is_told),
        cmocka_unit_test(a_told_move_leaves_no_room_for_another),
        cmocka_unit_test(an_update_does_not_shuffle_tasks),
        cmocka_unit_test(a_task_stays_where_nothing_else_fits),
        cmocka_unit_test(tasks_of_a_lost_node_wait_as_long_as_they_are_told),
        cmocka_unit_test(a_node_that_joins_gets_its_share),
        cmocka_unit_test(nothing_moves_where_it_is_not_wanted),
        cmocka_unit_test(a_task_that_may_write_to_a_project_file_is_not_rebalanced),
        cmocka_unit_test(single_tasks_of_many_services_are_shared_out),
        cmocka_unit_test(a_node_that_is_held_keeps_only_tasks_with_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
