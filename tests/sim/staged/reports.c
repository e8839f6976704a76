/* SPDX-License-Identifier: Apache-2.0 */
/* Commands say what has really happened, and what will. */
#include "stage.h"

enum {
    DOWN_MS = 90000, /* until nothing waits for a lost node any more */
    ROUNDS = 6,      /* whether the command sees the tasks before they end is a matter of chance */
};

#define ON_N3 "placement: {constraints: ['node.hostname == n3']}"

static void write_migration(const char *does, int takes_ms)
{
    compose("app",
            "services:\n"
            "  migrate:\n"
            "    {image: migrate, restart: 'no', deploy: {" ON_N3 "},"
            " environment: {SERVICE: migrate, STARTS_MS: %d, DOES: once %s}}\n"
            "  web:\n"
            "    {image: web, environment: {SERVICE: web},"
            " depends_on: {migrate: {condition: service_completed_successfully}}}\n",
            takes_ms, does);
}

static void write_web(int release, const char *does, const char *keys)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: it %s},"
            " %s}}",
            release, does, keys);
}

STAGED_RUN(a_stop_succeeds_after_a_failed_migration)
{
    form_cluster_of(3);
    write_migration("fail", 1000);
    exits(1, N1, "deploy -f app/compose.yaml");
    for (int i = 0; i < ROUNDS; i++) {
        succeeds(i % 3, "stop app");
        exits(1, N1, "start app");
    }
}

STAGED_RUN(a_stop_succeeds_after_a_paused_rollout_and_a_failed_job)
{
    form_cluster_of(3);
    write_web(1, "", "restart: 'no'");
    succeeds(N1, "deploy -f app/compose.yaml");
    compose("other", "services: {job: {image: job, environment: {DOES: once fail},"
                     " deploy: {mode: replicated-job, restart_policy: {condition: none}}}}");
    exits(1, N1, "deploy -f other/compose.yaml");
    write_web(2, "fail", "restart: 'no'");
    exits(1, N1, "deploy -f app/compose.yaml");
    for (int i = 0; i < ROUNDS; i++) {
        succeeds(i % 3, "stop app other.job");
        expect(running("web") == 0);
        wherry(N1, "start app other.job");
    }
}

STAGED_RUN(a_stop_may_take_longer_than_the_deadline_of_a_patient_rollout)
{
    form_cluster_of(1);
    write_web(1, "deaf",
              "stop_grace_period: 60s, x-wherry: {patient: true, rollout-deadline: 20s}");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "stop app");
    expect(running("web") == 0);
}

STAGED_RUN(a_failed_migration_has_failed_while_its_node_is_off)
{
    form_cluster_of(3);
    write_migration("fail", 1000);
    exits(1, N1, "deploy -f app/compose.yaml");
    machine_cut_power(N3);
    pass_time(DOWN_MS);
    expect(lines(wherry(N1, "status")->output, "app.migrate.* failed .*exited with code 1"));
    expect(lines(succeeds(N1, "why app.migrate"), "exited with code 1"));
    expect(lines(exits(1, N1, "deploy -f app/compose.yaml"), "app.migrate.1: .*1 down"));
}

STAGED_RUN(a_completed_migration_stays_complete_while_its_node_is_off)
{
    form_cluster_of(3);
    write_migration("", 1000);
    succeeds(N1, "deploy -f app/compose.yaml");
    machine_cut_power(N3);
    pass_time(DOWN_MS);
    expect(!strstr(wherry(N1, "status")->output, "app.migrate"));
    expect(lines(succeeds(N1, "ls"), "^app.migrate .* 1/1 +complete"));
    expect(!strstr(succeeds(N1, "why app.migrate"), "its node is down"));
    succeeds(N1, "deploy -f app/compose.yaml");
}

/* @service is running, and only n3 can take it. */
static void drain_its_only_node(const char *service)
{
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(30, running(service) == 1);
    pass_time(1000);
    const char *plan = succeeds(N1, "node drain --dry-run n3");
    expect(lines(plan, "app.%s.1", service) == 1 && lines(plan, "app.%s.1 .*finish", service));
    const struct user_command *refused = wherry(N1, "node drain n3");
    expect(refused->status != 0 && !strstr(refused->output, "would stop"));
    expect(lines(refused->output, "wait for app.%s.1 to finish.*constraint", service) == 1);
    succeeds(N1, "node drain --yes n3");
    expect(lines(succeeds(N1, "ps app.%s", service), " n3 +complete") == 1);
}

STAGED_RUN(a_drain_warns_that_it_waits_for_a_job_with_a_constraint)
{
    form_cluster_of(3);
    compose("app", "services: {job: {image: job, deploy: {mode: replicated-job, " ON_N3 "},"
                   " environment: {SERVICE: job, DOES: once, STARTS_MS: 30000}}}");
    drain_its_only_node("job");
}

STAGED_RUN(a_drain_warns_that_it_waits_for_a_migration_with_a_constraint)
{
    form_cluster_of(3);
    write_migration("", 30000);
    drain_its_only_node("migrate");
}

STAGED_RUN(the_history_marks_an_earlier_revision_that_had_failed)
{
    form_cluster_of(1);
    write_web(1, "", "");
    succeeds(N1, "deploy -f app/compose.yaml");
    write_web(2, "fail", "");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app.web");
    const char *history = succeeds(N1, "history app.web");
    expect(lines(history, "unfinished") == 1 && lines(history, "^2 .* unfinished "));
    expect(lines(succeeds(N1, "history --format {revision}:{state} app.web"), "^[12]:$") == 2);
}

STAGED_RUN(ps_says_how_long_a_stop_may_take)
{
    form_cluster_of(1);
    write_web(1, "deaf", "stop_grace_period: 2m");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "stop -d app");
    pass_time(20000);
    expect(lines(succeeds(N1, "ps"), "^app.web.1 .* stopping .*up to 120s"));
    succeeds(N1, "stop app");
    expect(!strstr(succeeds(N1, "ps -a"), "up to"));
}

STAGED_RUN(container_stats_says_which_node_it_shows)
{
    form_cluster_of(1);
    expect(!lines(succeeds(N1, "container stats --no-stream"), "--node"));
    start_and_join(N2, N1);
    expect(lines(succeeds(N1, "container stats --no-stream"), "only .* node n1.*--node"));
    expect(!lines(succeeds(N1, "container stats --no-stream --node n1"), "--node"));
    expect(!lines(succeeds(N1, "container stats --no-stream --json"), "--node"));
}
