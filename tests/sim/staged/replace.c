/* SPDX-License-Identifier: Apache-2.0 */
/* Whatever makes a task go, its replacement has the right revision and comes in the right order. */
#include "stage.h"

#include <sys/param.h>

enum {
    CALM_MS = 90000,
};

#define PUBLISHED   "ports: ['8080:80']"
#define START_FIRST "update_config: {order: start-first}"
#define FILE_SERVER "volumes: {data: {driver_opts: {type: nfs, o: addr=10.0.0.9, device: ':/d'}}}"

static int most_running, fewest_serving, broken_starts;

static void note_counts(void)
{
    most_running = MAX(most_running, running("web"));
    fewest_serving = MIN(fewest_serving, serving("web"));
}

static void watch_counts(void)
{
    most_running = running("web");
    fewest_serving = serving("web");
    programs_on_change = note_counts;
}

static void count_broken_starts(struct box *box)
{
    broken_starts += box->does.fails && box->run == 1;
}

static void write_web(const char *environment, const char *deploy, const char *keys)
{
    compose("app",
            "{services: {web: {image: web, environment: {SERVICE: web, PORT: 80, %s},"
            " deploy: {%s}, %s}}, " FILE_SERVER "}",
            environment, deploy, keys);
}

static void deploy_web(const char *environment, const char *deploy, const char *keys)
{
    write_web(environment, deploy, keys);
    succeeds(N1, "deploy -f app/compose.yaml");
    within(30, serving("web") == running("web"));
    pass_time(6000);
}

static const struct box *find_serving(void)
{
    const struct box *b = NULL;
    while ((b = next_running("web", b)) && !b->serves)
        continue;
    expect(b);
    return b;
}

/* Drain the node of a serving task, and wait until as many serve elsewhere. */
static void drain(void)
{
    const int from = find_serving()->machine, replicas = serving("web");
    watch_counts();
    succeeds(N1, "node drain n%d", from + 1);
    within(60, serving("web") == replicas && running("web") == replicas);
    expect(find_serving()->machine != from);
}

/* --- order ------------------------------------------------------------------------------------ */

STAGED_RUN(a_task_that_writes_to_a_file_server_stops_before_it_starts_elsewhere)
{
    form_cluster_of(3);
    deploy_web("", "", "volumes: ['data:/data']");
    drain();
    expect(most_running == 1);
}

STAGED_RUN(a_task_that_only_reads_from_a_file_server_moves_without_a_gap)
{
    form_cluster_of(3);
    deploy_web("", "", "volumes: ['data:/data:ro']");
    drain();
    expect(fewest_serving == 1);
}

STAGED_RUN(stop_first_in_the_file_applies_to_a_drain)
{
    form_cluster_of(3);
    deploy_web("", "update_config: {order: stop-first}", "");
    drain();
    expect(most_running == 1);
}

STAGED_RUN(start_first_on_writable_storage_is_warned_of)
{
    form_cluster_of(1);
    write_web("", START_FIRST, "volumes: ['data:/data']");
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "both write to it"));
    const char *output = succeeds(N1, "deploy -f app/compose.yaml");
    expect(lines(output, "both write to it") == 1);
    expect(strstr(output, "both write to it") < strstr(output, " running"));
    write_web("", START_FIRST, "volumes: ['data:/data:ro']");
    expect(!lines(succeeds(N1, "plan -f app/compose.yaml"), "both write to it"));
}

/* --- what counts as ready --------------------------------------------------------------------- */

STAGED_RUN(a_drained_task_stays_until_its_successor_listens)
{
    form_cluster_of(3);
    deploy_web("STARTS_MS: 12000", "", PUBLISHED);
    drain();
    expect(fewest_serving == 1);
}

STAGED_RUN(an_update_that_starts_first_waits_until_the_new_task_listens)
{
    form_cluster_of(1);
    deploy_web("STARTS_MS: 12000", START_FIRST, PUBLISHED);
    watch_counts();
    deploy_web("STARTS_MS: 12000, RELEASE: 2", START_FIRST, PUBLISHED);
    expect(fewest_serving == 1 && find_serving()->does.release == 2);
}

STAGED_RUN(an_update_that_stops_first_takes_one_listening_task_at_a_time)
{
    form_cluster_of(3);
    deploy_web("STARTS_MS: 12000", "replicas: 3", PUBLISHED);
    watch_counts();
    deploy_web("STARTS_MS: 12000, RELEASE: 2", "replicas: 3", PUBLISHED);
    expect(fewest_serving == 2);
}

STAGED_RUN(undeclared_ports_are_awaited_in_a_drain)
{
    form_cluster_of(3);
    deploy_web("STARTS_MS: 12000", "", "");
    drain();
    expect(fewest_serving == 1);
}

STAGED_RUN(undeclared_ports_are_awaited_in_an_update)
{
    form_cluster_of(1);
    deploy_web("STARTS_MS: 12000", "replicas: 3", "");
    watch_counts();
    deploy_web("STARTS_MS: 12000, RELEASE: 2", "replicas: 3", "");
    expect(fewest_serving == 2);
}

STAGED_RUN(undeclared_ports_may_change_or_go_away)
{
    static const struct {
        int port, seconds;
    } releases[] = {{81, 25}, {81, 10}, {0, 55}, {0, 10}};
    form_cluster_of(1);
    deploy_web("", START_FIRST, "");
    for (size_t i = 0; i < ARRAY_SIZE(releases); i++) {
        compose("app",
                "services: {web: {image: web, environment: {PORT: %d, RELEASE: %zu},"
                " deploy: {" START_FIRST "}}}",
                releases[i].port, i);
        succeeds(N1, "deploy --timeout %ds -f app/compose.yaml", releases[i].seconds);
    }
}

STAGED_RUN(a_port_that_was_never_open_holds_no_update_up)
{
    form_cluster_of(1);
    deploy_web("", "replicas: 3, " START_FIRST, "ports: ['8080:80', '8443:443']");
    write_web("RELEASE: 2", "replicas: 3, " START_FIRST, "ports: ['8080:80', '8443:443']");
    succeeds(N1, "deploy --timeout 30s -f app/compose.yaml");
}

STAGED_RUN(a_successor_does_not_fall_asleep_before_it_is_known_to_listen)
{
    form_cluster_of(3);
    write_web("", "",
              PUBLISHED
              ", post_start: [{command: [hook]}], x-wherry: {sleep: {after: 1s, mode: stop}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    for (int i = 0; i < 2; i++) {
        const int node = succeeds(N1, "ps --format {node} app")[1] - '0';
        succeeds(N1, "node drain --timeout 60s n%d", node);
    }
}

STAGED_RUN(a_pod_moves_when_all_its_containers_are_ready)
{
    form_cluster_of(3);
    compose("app",
            "services: {main: {image: main, healthcheck: {test: [CMD, check], interval: 1s}},"
            " web: {image: web, environment: {SERVICE: web, STARTS_MS: 10000},"
            " network_mode: 'service:main', x-wherry: {sidecar: true},"
            " healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    drain();
    expect(fewest_serving == 1);
}

STAGED_RUN(tasks_of_unknown_readiness_are_not_rebalanced)
{
    form_cluster_of(2);
    deploy_web("", "replicas: 6", "");
    const char *tasks = succeeds(N1, "ps --format {id} app");
    start_and_join(N3, N1);
    pass_time(CALM_MS);
    expect(str_equal(succeeds(N1, "ps --format {id} app"), tasks));
}

/* --- revisions -------------------------------------------------------------------------------- */

static void pause_at_a_broken_release(void)
{
    form_cluster_of(3);
    deploy_web("RELEASE: 1", START_FIRST, PUBLISHED);
    write_web("RELEASE: 2, DOES: fail", START_FIRST, PUBLISHED);
    exits(1, N1, "deploy -f app/compose.yaml");
    programs_on_start = count_broken_starts;
}

STAGED_RUN(a_task_that_is_lost_in_a_paused_rollout_comes_back_as_it_was)
{
    pause_at_a_broken_release();
    machine_cut_power(find_serving()->machine);
    within(30, serving("web") == 1);
    pass_time(CALM_MS);
    expect(serving("web") == 1 && broken_starts == 0);
}

STAGED_RUN(a_drain_in_a_paused_rollout_moves_the_revision_that_works)
{
    pause_at_a_broken_release();
    drain();
    expect(fewest_serving == 1 && broken_starts == 0);
}

STAGED_RUN(tasks_that_are_added_in_a_paused_rollout_work_and_are_updated_later)
{
    pause_at_a_broken_release();
    succeeds(N1, "scale -d app.web=3");
    within(30, serving("web") == 3);
    expect(broken_starts == 0);

    deploy_web("RELEASE: 3", "replicas: 3, " START_FIRST, PUBLISHED);
    for (const struct box *b = NULL; (b = next_running("web", b));)
        expect(b->does.release == 3);
}

/* The node is lost in one of the moments in which the broken task runs. */
static void lose_the_only_task_of_a_broken_release(const char *keys)
{
    form_cluster_of(3);
    deploy_web("RELEASE: 1", "", keys);
    write_web("RELEASE: 2, DOES: fail", "", keys);
    exits(1, N1, "deploy -f app/compose.yaml");
    within(30, running("web") == 0);
    for (int ms = 0; running("web") == 0; ms += 5) {
        expect(ms < CALM_MS);
        pass_time(5);
    }
    const int machine = next_running("web", NULL)->machine;
    pass_time(100);
    programs_on_start = count_broken_starts;
    machine_cut_power(machine);
    pass_time(30000);
}

STAGED_RUN(a_failover_does_not_start_a_revision_that_keeps_crashing)
{
    lose_the_only_task_of_a_broken_release("");
    expect(serving("web") == 1 && broken_starts == 0);
}

/* The new release may have changed the data, so that the old one would damage it. */
STAGED_RUN(a_failover_does_not_take_data_back_to_an_older_revision)
{
    lose_the_only_task_of_a_broken_release("volumes: ['data:/data']");
    expect(serving("web") == 0 && broken_starts > 0);
}

STAGED_RUN(replicas_with_data_keep_their_revisions_when_their_node_is_removed)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n2");
    deploy_web("RELEASE: 1", "replicas: 2", "volumes: [/data]");
    write_web("RELEASE: 2, DOES: fail", "replicas: 2", "volumes: [/data]");
    exits(1, N1, "deploy -f app/compose.yaml");
    machine_cut_power(N3);
    pass_time(10000);
    succeeds(N1, "node rm --yes --force n3");
    pass_time(10000);
    succeeds(N1, "node activate n1");
    pass_time(5000);
    const char *tasks = succeeds(N1, "ps --format {name}:{node}:{revision} app.web");
    expect(lines(tasks, "^app.web.1:n1:2$") && lines(tasks, "^app.web.2:n1:1$"));
    expect(lines(tasks, ":1$") == 1); /* the row from n3 is gone */
}

STAGED_RUN(last_listening_task_outlasts_an_update_right_after_scaling_up)
{
    form_cluster_of(3);
    deploy_web("STARTS_MS: 8000", "", PUBLISHED);
    watch_counts();
    succeeds(N1, "scale app.web=3");
    deploy_web("STARTS_MS: 8001", "replicas: 3", PUBLISHED);
    expect(fewest_serving >= 1);
}

STAGED_RUN(last_listening_task_outlasts_scaling_down_during_an_update)
{
    form_cluster_of(3);
    deploy_web("STARTS_MS: 8000", "replicas: 3", PUBLISHED);
    watch_counts();
    write_web("STARTS_MS: 8001", "replicas: 3", PUBLISHED);
    succeeds(N1, "deploy -d -f app/compose.yaml");
    within(10, serving("web") == 2);
    succeeds(N1, "scale app.web=1");
    within(20, running("web") == 1 && serving("web") == 1);
    expect(fewest_serving >= 1);
}
