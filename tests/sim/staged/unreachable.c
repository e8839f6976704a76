/* SPDX-License-Identifier: Apache-2.0 */
/* A node whose daemon is connected, but which no container traffic reaches. */
#include "stage.h"

enum {
    CALM_MS = 40000,
};

static int running_on(const char *service, int machine)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running(service, b));)
        n += b->machine == machine;
    return n;
}

static void deploy(int release)
{
    compose("app",
            "services:\n"
            "  web: {image: 'web:%d', environment: {SERVICE: web, PORT: 80}, ports: ['8080:80'],"
            " deploy: {replicas: 3}}\n"
            "  all: {image: 'all:%d', environment: {SERVICE: all}, deploy: {mode: global}}\n"
            "  db: {image: 'db:%d', environment: {SERVICE: db}, volumes: ['data:/data'],"
            " deploy: {placement: {constraints: [%s]}}}\n"
            "volumes: {data: {}}\n",
            release, release, release, release == 1 ? "node.hostname == n2" : "");
    succeeds(N1, "deploy -f app/compose.yaml");
}

static void cut_for(int64_t ms, bool cut)
{
    world->machines[N2].unreachable = cut;
    pass_time(ms);
}

static int verdicts(void)
{
    return lines(succeeds(N1, "events"), "unreachable");
}

STAGED_RUN(unreachable_nodes_keep_only_the_tasks_that_must_run_there)
{
    form_cluster_of(3);
    deploy(1);
    expect(running_on("web", N2) == 1);
    cut_for(CALM_MS, true);
    expect(running_on("web", N2) == 0 && serving("web") == 3);
    deploy(2);
    expect(running_on("web", N2) == 0 && running_on("db", N2) == 1 && running_on("all", N2) == 1);

    compose(
        "wide",
        "services: {x: {image: x, deploy: {replicas: 3, placement: {max_replicas_per_node: 1}}}}");
    succeeds(N1, "deploy -d -f wide/compose.yaml");
    within(10, lines(wherry(N3, "why wide")->output, "n2.*other nodes cannot reach"));
    world->machines[N2].unreachable = false;
    within(120, running_on("web", N2) == 1);
}

STAGED_RUN(unreachable_is_not_decided_by_short_changes)
{
    form_cluster_of(3);
    for (int i = 0; i < 6; i++)
        cut_for(5000, i % 2 == 0);
    expect(verdicts() == 0);
    for (int i = 0; i < 5; i++)
        cut_for(25000, i % 2 == 0);
    expect(verdicts() == 1);
}

STAGED_RUN(unreachable_needs_two_other_nodes_that_reach_each_other)
{
    form_cluster_of(2);
    cut_for(CALM_MS, true);
    world->machines[N3].unreachable = true;
    start_and_join(N3, N1);
    pass_time(CALM_MS);
    expect(verdicts() == 0);
}
