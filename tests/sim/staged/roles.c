/* SPDX-License-Identifier: Apache-2.0 */
/* Which nodes vote, and what becomes of tasks when a node is drained, paused or activated. */
#include "stage.h"

#include "base/fs/file.h"

/* --- voters ----------------------------------------------------------------------------------- */

/* How many nodes vote whose zone matches @zone. */
static int voters_in(const char *zone)
{
    return lines(succeeds(N1, "node ls --format {votes}:{labels}"),
                 "^true:.*\"zone\", \"value\": \"%s\"", zone);
}

STAGED_RUN(voters_are_spread_over_zones)
{
    world->machines[N1].options = "--label zone=a";
    world->machines[N2].options = "--label zone=a";
    world->machines[N3].options = "--label zone=a";
    world->machines[N4].options = "--label zone=b";
    world->machines[N5].options = "--label zone=c";
    form_cluster_of(4);
    expect(voters_in("a") == 3 && voters_in("b") == 0);
    expect(lines(succeeds(N1, "status"), "voters .*3: survives the loss of any one"));

    succeeds(N1, "cluster set spread=zone");
    expect(lines(succeeds(N2, "cluster inspect --format {spread}"), "^zone$"));
    within(20, voters_in("a") == 2 && voters_in("b") == 1);

    start_and_join(N5, N1);
    within(20, voters_in("a") == 3 && voters_in("b") == 1 && voters_in("c") == 1);
}

/* A node records how far its log is committed only once a second. After a power cut, the first one
 * may thus have other voters in its Raft log, but no other node in its state. */
STAGED_RUN(a_power_cut_just_after_the_first_joins_leaves_a_whole_cluster)
{
    cleanup_free char *progress = machine_path(N1, DATA_DIR "/raft/progress");
    cleanup_buf struct buf alone = BUF_INIT;
    form_cluster_of(1);
    pass_time(2000);
    check(file_read(progress, 4096, &alone, NULL) == 0);
    start_and_join(N2, N1);
    start_and_join(N3, N1);
    within(30, lines(succeeds(N1, "status --format {voters_up}"), "^3$"));

    machine_cut_power(N1);
    check(file_write(progress, alone.data, alone.len, 0600, NULL) == 0);
    machine_start(N1);
    within(30, lines(wherry(N1, "status --format {voters_up}")->output, "^3$"));
    succeeds(N1, "node pause n3");
}

/* --- availability ----------------------------------------------------------------------------- */

static void deploy(const char *services)
{
    form_cluster_of(3);
    succeeds(N1, "cluster set rebalance=off"); /* Only drains move tasks here. */
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web}, deploy: {replicas: 5}}, %s}",
            services);
    succeeds(N1, "deploy -f app/compose.yaml");
}

static int tasks_on(int machine)
{
    return lines(succeeds(N1, "ps --format {node}:{state}"), "^n%d:running$", machine + 1);
}

static bool is_shown(int machine, const char *status)
{
    return lines(succeeds(N1, "node ls"), "n%d +%s", machine + 1, status);
}

STAGED_RUN(a_drain_that_would_strand_a_task_needs_consent)
{
    deploy("here: {image: web, environment: {SERVICE: here},"
           "       deploy: {placement: {constraints: [node.hostname == n2]}}}");
    const int before = tasks_on(N2);
    const char *refusal = exits(12, N1, "node drain n2");
    expect(lines(refusal, "app.here.1 would stop and cannot be rescheduled: "
                          "0 of 3 nodes are suitable: 1 draining, 2 do not meet"));
    expect(lines(refusal, "^wherry: nothing was changed|add --yes"));
    expect(lines(succeeds(N1, "node inspect --format {availability} n2"), "^active$"));
    expect(before > 1 && tasks_on(N2) == before);

    expect(lines(succeeds(N1, "node drain --yes n2"),
                 "app.here.1 is waiting: 0 of 3 nodes are suitable"));
    expect(tasks_on(N2) == 0 && running("here") == 0);
    expect(is_shown(N2, "up, draining"));
    within(20, serving("web") == 5 && tasks_on(N1) + tasks_on(N3) == 5);

    succeeds(N1, "node activate n2");
    within(20, serving("here") == 1 && tasks_on(N2) == 1);
}

static void one_always_serves(void)
{
    expect(serving("one") >= 1);
}

STAGED_RUN(a_drain_starts_the_new_task_before_it_stops_the_only_one)
{
    deploy("one: {image: web, environment: {SERVICE: one}}");
    const int from = next_running("one", NULL)->machine;
    programs_on_change = one_always_serves;
    succeeds(N1, "node drain --yes n%d", from + 1);
    within(20, running("one") == 1 && next_running("one", NULL)->machine != from);
    expect(lines(succeeds(N1, "ps --format {state}:{desired} app.one"), "^running:run$") == 1);
}

STAGED_RUN(a_paused_node_gets_no_new_tasks)
{
    deploy("");
    succeeds(N1, "node drain n2");
    succeeds(N1, "node pause n2");
    expect(is_shown(N2, "up, paused"));
    succeeds(N1, "scale app.web=6");
    expect(running("web") == 6 && tasks_on(N2) == 0);

    succeeds(N1, "node activate n2");
    succeeds(N1, "scale app.web=7");
    expect(tasks_on(N2) == 1);
}

STAGED_RUN(an_unknown_node_cannot_be_drained)
{
    form_cluster_of(1);
    expect(lines(exits(3, N1, "node drain n9"), "no such node: n9"));
}
