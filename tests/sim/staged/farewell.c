/* SPDX-License-Identifier: Apache-2.0 */
/* How a daemon stops. With --drain-on-stop, it drains its node until it is back. */
#include "stage.h"

#include <signal.h>

enum {
    REPLICAS = 6,
    CALM_MS = 10000,
};

static void form_cluster(void)
{
    world->machines[N3].options = "--drain-on-stop 20s";
    form_cluster_of(3);
}

static bool has_stopped(void)
{
    return !world->processes[N3].pid;
}

static bool is_shown(const char *status, const char *availability)
{
    return lines(succeeds(N1, "node ls --format {name}:{status}:{availability}"), "^n3:%s:%s$",
                 status, availability);
}

static int running_tasks(const char *node)
{
    return lines(succeeds(N1, "ps --format {node}:{state} app"), "^%s:running$", node);
}

static void all_replicas_serve(void)
{
    expect(serving("web") >= REPLICAS);
}

STAGED_RUN(a_daemon_drains_its_node_until_it_is_back)
{
    form_cluster();
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web}, deploy: {replicas: %d}}}",
            REPLICAS);
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(running_tasks("n3") > 0);

    programs_on_change = all_replicas_serve;
    daemon_signal(N3, SIGTERM);
    within(15, has_stopped());
    expect(running_tasks("n3") == 0 && running_tasks("n[12]") == REPLICAS);
    expect(running("web") == REPLICAS);
    expect(is_shown(".*", "drain"));

    daemon_start(N3);
    within(30, is_shown("up", "active"));
    within(5, lines(transcript(), "n3 info .*accepts tasks again"));
}

STAGED_RUN(a_daemon_does_not_undo_the_drain_of_an_operator)
{
    form_cluster();
    /* Nothing may be left over from a drain of its own. */
    daemon_signal(N3, SIGTERM);
    within(15, has_stopped());
    daemon_start(N3);
    within(30, is_shown("up", "active"));

    succeeds(N1, "node drain n3");
    succeeds(N3, "node ls"); /* It knows of the drain then. */
    daemon_signal(N3, SIGTERM);
    within(20, has_stopped() && is_shown("down", "drain"));
    daemon_start(N3);
    within(20, is_shown("up", ".*"));
    pass_time(CALM_MS);
    expect(is_shown("up", "drain"));
}

STAGED_RUN(a_second_signal_stops_a_draining_daemon_at_once)
{
    form_cluster();
    compose("app", "services: {db: {image: db, environment: {SERVICE: db, DOES: deaf},"
                   "                stop_grace_period: 60s,"
                   "                deploy: {placement: {constraints: [node.hostname == n3]}}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    daemon_signal(N3, SIGTERM);
    pass_time(CALM_MS);
    expect(is_shown("up", "drain") && !has_stopped());
    daemon_signal(N3, SIGTERM);
    within(2, has_stopped());
}

STAGED_RUN(a_daemon_that_is_about_to_restart_itself_obeys_a_signal)
{
    form_cluster_of(3);
    expect(leading_machine(N1) == N1); /* A leader takes a moment to hand over. */
    succeeds(N1, "node repair");
    expect(world->processes[N1].pid);
    daemon_signal(N1, SIGTERM);
    within(20, !world->processes[N1].pid);
}
