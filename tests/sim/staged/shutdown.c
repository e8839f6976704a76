/* SPDX-License-Identifier: Apache-2.0 */
/* A machine that shuts down stops its containers as 'wherry stop' does, and starts them again. */
#include "tests/sim/system/shutdown.h"
#include "stage.h"

#define ON_N3 "deploy: {placement: {constraints: [node.hostname == n3]}}"

static void deploy_chain(void)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  db: {image: db, environment: {SERVICE: db}, restart: on-failure, " ON_N3 "}\n"
                   "  api: {image: api, environment: {SERVICE: api}, depends_on: [db], " ON_N3 "}\n"
                   "  web: {image: web, environment: {SERVICE: web, DOES: deaf},\n"
                   "    depends_on: [api], stop_grace_period: 3m, " ON_N3 "}\n");
    succeeds(N1, "deploy -f app/compose.yaml");
}

static void shut_chain_down(void)
{
    machine_begin_shutdown(N3);
    pass_time(175000);
    expect(running("web") == 1 && running("api") == 1 && running("db") == 1);
    within(30, running("db") == 0);
    expect(machine_finish_shutdown(N3) == 0);
    machine_start(N3);
    within(30, serving("web") == 1 && serving("api") == 1 && serving("db") == 1);
}

STAGED_RUN(shutdown_stops_dependents_first_with_their_grace_period)
{
    deploy_chain();
    shut_chain_down();
}

STAGED_RUN(shutdown_needs_no_leader)
{
    deploy_chain();
    machine_cut_power(N1);
    machine_cut_power(N2);
    shut_chain_down();
}

STAGED_RUN(shutdown_does_not_keep_a_stopped_task_from_starting_elsewhere)
{
    deploy_chain();
    compose("site", "services: {site: {image: site, environment: {SERVICE: site}}}");
    succeeds(N1, "deploy -f site/compose.yaml");
    pass_time(10000);
    succeeds(N1, "move site.site.1 n3");
    within(20, running("site") == 1 && next_running("site", NULL)->machine == N3);
    machine_begin_shutdown(N3);
    within(5, serving("site") == 1 && next_running("site", NULL)->machine != N3);
    expect(running("web") == 1);
}

STAGED_RUN(shutdown_stops_standalone_containers_and_their_policy_starts_them)
{
    machine_start(N1);
    pass_time(3000);
    succeeds(N1, "container run -d --restart on-failure -e SERVICE=kept tool:1 x");
    succeeds(N1, "container run -d -e SERVICE=plain tool:1 x");
    succeeds(N1, "container run -d --rm -e SERVICE=once tool:1 x");
    machine_begin_shutdown(N1);
    expect(machine_finish_shutdown(N1) == 0);
    machine_start(N1);
    pass_time(10000);
    expect(running("kept") == 1 && running("plain") == 0 && running("once") == 0);
}

STAGED_RUN(shutdown_does_not_complete_a_job_that_exits_with_0_at_its_signal)
{
    form_cluster_of(1);
    compose("app", "services: {job: {image: job, environment: {SERVICE: job},\n"
                   "  deploy: {mode: replicated-job, restart_policy: {condition: on-failure}}}}");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(10, running("job") == 1);
    machine_begin_shutdown(N1);
    expect(machine_finish_shutdown(N1) == 0);
    machine_start(N1);
    within(20, running("job") == 1);
}

STAGED_RUN(shutdown_does_not_fail_a_rollout)
{
    deploy_chain();
    for (int release = 1; release <= 2; release++) {
        compose("site",
                "services: {site: {image: site, environment: {SERVICE: site, RELEASE: %d},\n"
                "  deploy: {replicas: 3, update_config: {monitor: 1m, parallelism: 3},\n"
                "    placement: {max_replicas_per_node: 1}}}}",
                release);
        succeeds(N1, "deploy -d -f site/compose.yaml");
        pass_time(10000);
    }
    machine_begin_shutdown(N3);
    pass_time(10000);
    expect(running("site") == 2 && !lines(succeeds(N1, "ls site"), "paused"));
}

STAGED_RUN(shutdown_of_all_nodes_moves_no_task)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  site: {image: site, environment: {SERVICE: site}}\n"
                   "  slow: {image: slow, environment: {DOES: deaf}, deploy: {mode: global}}\n");
    succeeds(N1, "deploy -f app/compose.yaml");
    for (int machine = N1; machine <= N3; machine++)
        machine_begin_shutdown(machine);
    pass_time(5000);
    expect(running("site") == 0 && lines(succeeds(N1, "ps app.site"), "^app.site.1 ") == 1);
}

/* The old task of api stays, because its next revision fits on no node. */
STAGED_RUN(shutdown_stops_tasks_of_different_revisions_that_need_each_other)
{
    form_cluster_of(1);
    compose("app", "services:\n"
                   "  db: {image: db, environment: {SERVICE: db}}\n"
                   "  api: {image: api, environment: {SERVICE: api}, depends_on: [db]}\n");
    succeeds(N1, "deploy -f app/compose.yaml");
    compose("app", "services:\n"
                   "  db: {image: db, environment: {SERVICE: db}, depends_on: [api]}\n"
                   "  api: {image: 'api:2', environment: {SERVICE: api}, " ON_N3 "}\n");
    succeeds(N1, "deploy -d -f app/compose.yaml");
    pass_time(5000);
    expect(running("db") == 1 && running("api") == 1);
    machine_begin_shutdown(N1);
    within(10, running("db") == 0 && running("api") == 0);
}
