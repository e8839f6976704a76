/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks leave a node on which they keep failing, spread over labels and count generic resources. */
#include "stage.h"

#include <jansson.h>
#include <signal.h>

enum {
    CALM_MS = 120000,
};

/* Deploy app.web, with @settings as its 'deploy'. */
static void deploy(const char *options, const char *settings)
{
    compose("app", "services: {web: {image: web, environment: {SERVICE: web}, deploy: {%s}}}",
            settings);
    succeeds(N1, "deploy %s-f app/compose.yaml", options);
}

/* How many tasks run on the nodes whose names match @pattern. */
static int running_on(const char *pattern)
{
    return lines(succeeds(N1, "ps --format {state}:{node} app.web"), "^running:%s$", pattern);
}

static int failures;

static void fail_on_n2(struct box *box)
{
    box->does.fails = box->machine == N2;
    failures += box->does.fails;
}

STAGED_RUN(a_task_leaves_a_node_on_which_it_keeps_failing)
{
    form_cluster_of(3);
    programs_on_start = fail_on_n2;
    deploy("-d ", "replicas: 3, restart_policy: {delay: 100ms}");
    within(40, running_on("n[13]") == 3);
    expect(failures > 0);

    failures = 0;
    pass_time(CALM_MS);
    expect(running_on("n[13]") == 3 && failures == 0);
}

STAGED_RUN(a_task_that_recovers_is_not_stopped_for_its_move)
{
    form_cluster_of(3);
    deploy("-d ", "");
    world->registry_away = true;
    within(120, lines(succeeds(N1, "ps --format {desired}:{state} app.web"), "^ready:waiting$"));
    const int from = succeeds(N1, "ps -f desired=run -f state=waiting --format {node}")[1] - '1';
    /* Its successor then waits 16 s for its next try, and a new daemon tries at once. */
    pass_time(23000);
    world->registry_away = false;
    daemon_signal(from, SIGKILL);
    daemon_start(from);
    within(5, serving("web") == 1 && next_running("web", NULL)->machine == from);
    pass_time(CALM_MS);
    expect(serving("web") == 1 && next_running("web", NULL)->machine == from);
    expect(lines(succeeds(N1, "ps --format {desired} app.web"), ".") == 1);
}

/* Form a cluster of three, and restart the daemon of n3 with a label and a resource. */
static void form_cluster_with_special_n3(void)
{
    form_cluster_of(3);
    daemon_signal(N3, SIGTERM);
    within(20, !world->processes[N3].pid);
    world->machines[N3].options = "--label zone=b --resource gpu=2";
    daemon_start(N3);
    within(20, lines(succeeds(N1, "node ls -f label=zone=b --format {name}:{status}"), "^n3:up$"));
}

STAGED_RUN(a_preference_spreads_tasks_over_a_label)
{
    form_cluster_with_special_n3();
    deploy("", "replicas: 4, placement: {preferences: [{spread: node.labels.zone}]}");
    expect(running_on("n3") == 2 && running_on("n[12]") == 2);
}

STAGED_RUN(a_task_waits_for_a_generic_resource)
{
    form_cluster_with_special_n3();
    deploy("-d ", "replicas: 3, resources: {reservations: {generic_resources:"
                  " [{discrete_resource_spec: {kind: gpu, value: 1}}]}}");
    within(30, running_on("n3") == 2);
    within(20, lines(succeeds(N1, "ps app"), "too few of a resource"));
    expect(lines(succeeds(N1, "why app"), "n3.*0 of resource gpu available, 1 requested"));
    expect(running("web") == 2);

    const char *name;
    json_int_t count, reserved;
    json_t *nodes = json_loads(succeeds(N1, "node inspect n3"), 0, NULL);
    expect(json_unpack(nodes, "[{s:[{s:s, s:I, s:I}]}]", "resources", "name", &name, "count",
                       &count, "reserved", &reserved) == 0);
    expect(str_equal(name, "gpu") && count == 2 && reserved == 2);
    json_decref(nodes);
}
