/* SPDX-License-Identifier: Apache-2.0 */
/* Nodes that are lost in the middle of a rollout, and nodes that are away when one begins. */
#include "stage.h"

#include <sys/param.h>

enum {
    NODE_COUNT = 3,
    REPLICAS = 6,
    SHARE = REPLICAS / NODE_COUNT,
};

static int fewest_allowed;

static void write_web(int release, const char *order)
{
    compose("app",
            "services:\n"
            "  web:\n"
            "    image: web\n"
            "    environment: {SERVICE: web, RELEASE: %d, STARTS_MS: 300}\n"
            "    healthcheck: {test: [CMD, check], interval: 1s, retries: 2, start_period: 1m}\n"
            "    deploy:\n"
            "      replicas: %d\n"
            "      update_config:\n"
            "        {parallelism: 1, monitor: 1s, order: %s, failure_action: rollback}\n",
            release, REPLICAS, order);
}

static int serving_release(int release)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running("web", b));)
        n += b->serves && b->does.release == release;
    return n;
}

static int other_than(int machine)
{
    return machine == N1 ? N2 : N1;
}

static int nodes_up(int asked)
{
    return lines(wherry(asked, "node ls --format {status}")->output, "^up$");
}

static const char *wanted_tasks(int asked)
{
    return succeeds(asked,
                    "ps -f desired=run --format '{name} {node} {state} {health} {revision}'");
}

static int slots_on(int machine, const char *tasks)
{
    int n = 0;
    for (int slot = 1; slot <= REPLICAS; slot++)
        n += lines(tasks, "^app.web.%d n%d ", slot, machine + 1) > 0;
    return n;
}

static void enough_serve(void)
{
    expect(serving("web") >= fewest_allowed);
}

/* On the way there, the cluster must also report enough healthy tasks. */
static bool rollout_is_done(int asked)
{
    const int healthy = lines(wanted_tasks(asked), " running healthy ");
    expect(healthy >= fewest_allowed);
    return healthy == REPLICAS &&
           lines(succeeds(asked, "ls --format '{state} {rollout}' app.web"), "^running done$");
}

static void lose_during_rollout(int lost, int release, const char *order)
{
    const int asked = other_than(lost);
    write_web(release, order);
    succeeds(asked, "deploy -d -f app/compose.yaml");
    within(60, serving_release(release) >= 2);
    within(5, lines(wanted_tasks(asked), " healthy %d$", release) >= 2);
    expect(serving_release(release) < REPLICAS);

    /* Those of the lost node may be missing, and the one that is being replaced. */
    const int had = slots_on(lost, wanted_tasks(asked));
    fewest_allowed = REPLICAS - MAX(had, SHARE) - 1;
    programs_on_change = enough_serve;
    machine_cut_power(lost);
    within(60, rollout_is_done(asked) && serving_release(release) == REPLICAS);
    const char *tasks = wanted_tasks(asked);
    for (int slot = 1; slot <= REPLICAS; slot++)
        expect(lines(tasks, "^app.web.%d ", slot) == 1);

    machine_start(lost);
    within(30, nodes_up(asked) == NODE_COUNT);
    within(30, lines(succeeds(asked, "ps --format {state} app.web"), "^running$") == REPLICAS);
    expect(running("web") == REPLICAS);
    programs_on_change = NULL;
}

/* The second loss meets tasks that the first has spread unevenly. */
static void lose_a_follower_and_then_the_leader(const char *order)
{
    form_cluster_of(NODE_COUNT);
    succeeds(N1, "cluster set rebalance=off"); /* A task that moves would count as doubled. */
    write_web(1, order);
    succeeds(N1, "deploy -f app/compose.yaml");
    lose_during_rollout(other_than(leading_machine(N1)), 2, order);
    lose_during_rollout(leading_machine(N1), 3, order);
}

STAGED_RUN(a_stop_first_rollout_survives_the_loss_of_nodes)
{
    lose_a_follower_and_then_the_leader("stop-first");
}

STAGED_RUN(a_start_first_rollout_survives_the_loss_of_nodes)
{
    lose_a_follower_and_then_the_leader("start-first");
}

static void deploy_global(int asked, int release, int nodes)
{
    cleanup_free char *last_line = str_printf(" %d/%d running\n", nodes, nodes);
    compose("everywhere",
            "services: {agent: {image: agent, environment: {SERVICE: agent, RELEASE: %d},"
            " deploy: {mode: global, update_config: {monitor: 1s}}}}",
            release);
    expect(str_ends(succeeds(asked, "deploy --timeout 60s -f everywhere/compose.yaml"), last_line));
    expect(running("agent") == nodes);
}

STAGED_RUN(a_node_that_is_away_holds_up_neither_a_deploy_nor_a_removal)
{
    form_cluster_of(NODE_COUNT);
    deploy_global(N1, 1, NODE_COUNT);
    const int asked = leading_machine(N1), lost = other_than(asked);
    machine_cut_power(lost);
    within(30, nodes_up(asked) == NODE_COUNT - 1);

    deploy_global(asked, 2, NODE_COUNT - 1);
    expect(lines(succeeds(asked, "rm --timeout 60s everywhere"),
                 "1 task on n%d, which is down, stops when it is back up", lost + 1));
    machine_start(lost);
    within(30, wherry(asked, "ls everywhere")->status == 3);
    expect(running("agent") == 0);
}
