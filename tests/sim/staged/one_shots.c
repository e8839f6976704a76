/* SPDX-License-Identifier: Apache-2.0 */
/* Which services without a restart setting are complete when they exit with 0. */
#include "stage.h"

#define DEPLOY "deploy -f app/compose.yaml"

enum {
    CALM_MS = 40000,
};

static int runs, failures;

static void count_runs(struct box *box)
{
    box->does.fails = runs++ < failures;
}

static void write_setup(int runs_ms, const char *keys)
{
    programs_on_start = count_runs;
    compose("app",
            "services: {setup: {image: setup, environment: {DOES: once, STARTS_MS: %d}, %s}}",
            runs_ms, keys);
}

STAGED_RUN(a_one_shot_without_a_restart_setting_completes)
{
    form_cluster_of(1);
    for (failures = 0; failures <= 2; failures += 2) {
        runs = 0;
        write_setup(100 + failures, "");
        succeeds(N1, DEPLOY);
        expect(lines(succeeds(N1, DEPLOY), "Nothing to do"));
        pass_time(CALM_MS);
        expect(runs == failures + 1);
        succeeds(N1, "status");
    }
}

static void expect_restarts(int runs_ms, const char *keys)
{
    write_setup(runs_ms, keys);
    succeeds(N1, DEPLOY " -d");
    runs = 0;
    within(60, runs >= 3);
}

STAGED_RUN(workers_servers_and_deployed_services_are_no_one_shots)
{
    form_cluster_of(1);
    expect_restarts(11000, "");
    expect_restarts(100, "ports: ['8080:80']");
    expect_restarts(101, "restart: always"); /* as earlier releases stored it */
    expect_restarts(102, "");
}

STAGED_RUN(a_worker_does_not_become_a_one_shot_through_a_broken_release)
{
    form_cluster_of(1);
    write_setup(3600000, "");
    succeeds(N1, DEPLOY);
    pass_time(CALM_MS);
    write_setup(100, "");
    expect(lines(exits(1, N1, DEPLOY), "^update +app.setup +environment .[A-Z_, ]+.$"));
}

STAGED_RUN(a_one_shot_that_has_completed_is_not_repeated_by_a_rollback)
{
    static const char keys[] = "restart: 'no', deploy: {update_config: {failure_action: rollback}}";
    form_cluster_of(1);
    write_setup(100, keys);
    succeeds(N1, DEPLOY);
    failures = 2;
    write_setup(101, keys);
    exits(1, N1, DEPLOY);
    pass_time(CALM_MS);
    expect(lines(exits(3, N1, "rollback app"), "nothing to roll back") && runs == 2);
}

STAGED_RUN(a_deploy_waits_for_a_one_shot_whose_dependent_is_unchanged)
{
    form_cluster_of(1);
    for (int fails = 0; fails <= 1; fails++) {
        compose("app",
                "services:\n"
                "  setup: {image: setup, restart: 'no', environment: {STARTS_MS: 8000, DOES: %s}}\n"
                "  web: {image: web,\n"
                "    depends_on: {setup: {condition: service_completed_successfully}}}\n",
                fails ? "once-fail" : "once");
        exits(fails, N1, DEPLOY);
    }
}

static void exit_at_once(struct box *box)
{
    runs++;
    box->does.runs_once = true;
}

/* Returns its machine. Each later task of it exits with 0 at once. */
static int deploy_worker(void)
{
    form_cluster_of(3);
    compose("app", "services: {worker: {image: worker, environment: {SERVICE: worker}}}");
    succeeds(N1, DEPLOY);
    pass_time(15000);
    programs_on_start = exit_at_once;
    return next_running("worker", NULL)->machine;
}

STAGED_RUN(a_worker_stays_one_after_a_move)
{
    succeeds(N1, "node drain -d n%d", deploy_worker() + 1);
    within(30, runs >= 3);
    expect(lines(succeeds(N1, DEPLOY " -d"), "Nothing to do"));
}

STAGED_RUN(a_worker_stays_one_after_a_failover)
{
    machine_cut_power(deploy_worker());
    within(60, runs >= 3);
}

/* The failover shows that it is a worker, while the command waits for the lost node. */
STAGED_RUN(a_worker_gets_no_new_revision_during_its_failover)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    compose("app", "volumes: {data: {}}\nservices:\n"
                   "  worker: {image: worker, environment: {SERVICE: worker}}\n"
                   "  db: {image: db, volumes: ['data:/data'], restart: always}");
    succeeds(N1, DEPLOY);
    succeeds(N1, "node activate n1");
    pass_time(15000);
    wires_cut_off(N2, true);
    const char *plan = succeeds(N1, "plan -f app/compose.yaml");
    expect(running("worker") == 2);
    expect(lines(plan, "^keep +app.worker"));
}

STAGED_RUN(a_worker_stays_one_after_a_stop)
{
    deploy_worker();
    succeeds(N1, "stop app.worker");
    succeeds(N1, "start -d app.worker");
    within(30, runs >= 3);
}

STAGED_RUN(a_worker_stays_one_when_it_is_scaled_up)
{
    deploy_worker();
    succeeds(N1, "scale -d app.worker=2");
    within(30, runs >= 3);
}

STAGED_RUN(a_one_shot_stays_one_after_a_late_failover)
{
    form_cluster_of(3);
    programs_on_start = count_runs;
    compose("app", "services: {setup: {image: setup, x-wherry: {failover: 30s},"
                   " environment: {SERVICE: setup, DOES: once, STARTS_MS: 3000}}}");
    succeeds(N1, DEPLOY " -d");
    within(10, running("setup") == 1);
    pass_time(500);
    machine_cut_power(next_running("setup", NULL)->machine);
    pass_time(60000);
    expect(runs == 2);
}
