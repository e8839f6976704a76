/* SPDX-License-Identifier: Apache-2.0 */
/* A node boots with an old copy of the state, and acts on it before it hears from a leader. */
#include "stage.h"

#define ON_N3                                                                                      \
    "deploy: {placement: {constraints: [node.hostname == n3]}}, x-wherry: {failover: never}"

static bool has_state(const char *state)
{
    return lines(wherry(N1, "ps --format {state} app.web")->output, "^%s$", state) == 1;
}

/* With a full disk n3 still reports, but its own copy of the state stays as it is. */
static void kill_on_full_disk(const char *restart, int64_t full_ms)
{
    form_cluster_of(3);
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web}, restart: '%s', " ON_N3 "}}",
            restart);
    succeeds(N1, "deploy -f app/compose.yaml");
    world->machines[N3].disk_full = true;
    pass_time(15000);
    succeeds(N1, "kill app.web");
    pass_time(full_ms);
}

static void boot_alone(void)
{
    machine_cut_power(N3);
    wires_cut_off(N3, true);
    world->machines[N3].disk_full = false;
    machine_start(N3);
    within(30, running("web") == 1);
    wires_cut_off(N3, false);
}

STAGED_RUN(stale_state_does_not_hide_a_task_that_runs_again)
{
    kill_on_full_disk("always", 10000);
    boot_alone();
    within(30, has_state("running"));
}

STAGED_RUN(stale_state_does_not_hide_a_run_whose_number_was_used_already)
{
    kill_on_full_disk("always", 2000);
    boot_alone();
    within(30, has_state("running"));
}

STAGED_RUN(stale_state_does_not_revive_a_task_that_has_failed_for_good)
{
    kill_on_full_disk("on-failure:1", 5000);
    expect(has_state("failed"));
    boot_alone();
    within(30, running("web") == 0);
    pass_time(20000);
    expect(running("web") == 0 && has_state("failed"));
}
