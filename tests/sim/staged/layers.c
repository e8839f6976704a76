/* SPDX-License-Identifier: Apache-2.0 */
/* What a program has written outside its volumes is named, stays where it can, and is kept. */
#include "stage.h"

#include "base/fs/file.h"
#include "tests/sim/system/shutdown.h"

#define KEPT "_app.red.1.data.files-1"

static void write_red(const char *keys)
{
    compose("app",
            "services: {red: {image: red, environment: {SERVICE: red, STARTS_MS: 5000},"
            " healthcheck: {test: [CMD, check], interval: 1s, start_period: 30s}, %s}}\n"
            "volumes: {red-data: {}}",
            keys);
}

static void deploy_red(const char *keys)
{
    write_red(keys);
    succeeds(N1, "deploy -f app/compose.yaml");
}

static void save_flows(void)
{
    for (const struct box *b = NULL; (b = next_running("red", b));)
        if (b->serves)
            program_write(b, "/data/flows.json");
}

static void begin_on_n3(void)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n2");
    deploy_red("");
    succeeds(N1, "node activate n1");
    succeeds(N1, "node activate n2");
    pass_time(30000); /* its node has looked, and will not soon again */
}

static bool has_flows(int machine, const char *volume)
{
    cleanup_free char *file = str_printf(DATA_DIR "/volumes/%s/flows.json", volume);
    cleanup_free char *path = machine_path(machine, file);
    return file_exists(path);
}

static int count_kept(void)
{
    return lines(succeeds(N1, "volume old ls"), "written to /data by app.red");
}

STAGED_RUN(layer_data_is_named_at_once_and_kept_in_a_drain)
{
    begin_on_n3();
    program_write(next_running("red", NULL), "/var/cache/red/index");
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "survives the loss"));
    save_flows();
    const char *plan = succeeds(N1, "plan -f app/compose.yaml");
    expect(lines(plan, "does not survive") && lines(plan, "volumes: .red-data:/data."));
    expect(lines(succeeds(N1, "node drain --dry-run n3"), "has written files to /data,"));
    expect(lines(succeeds(N1, "node drain n3"), "app.red.1 has written files to /data,") == 1);
    expect(has_flows(N3, KEPT) && count_kept() == 1);
    within(10, lines(succeeds(N1, "cluster events app.red"), KEPT " on n3") == 1);
    within(10, lines(wherry(N1, "status")->output, "keeps files"));

    deploy_red("volumes: ['red-data:/data']");
    succeeds(N1, "volume old restore " KEPT " app_red-data");
    within(30, serving("red") == 1);
    expect(has_flows(next_running("red", NULL)->machine, "app_red-data"));
    succeeds(N1, "volume prune --node n3");
    succeeds(N1, "volume old rm " KEPT);
    within(10, !lines(wherry(N1, "status")->output, "keeps files"));
}

STAGED_RUN(layer_data_is_dropped_only_where_docker_drops_it)
{
    form_cluster_of(1);
    deploy_red("");
    save_flows();
    write_red("command: [other]");
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "this deploy deletes them"));
    deploy_red("command: [other]");
    within(30, running("red") == 1);
    save_flows();
    succeeds(N1, "rm app");
    expect(count_kept() == 0);

    deploy_red("");
    save_flows();
    succeeds(N1, "restart app");
    within(30, count_kept() == 1);
    save_flows();
    succeeds(N1, "stop app");
    within(30, count_kept() == 2);
    succeeds(N1, "start app");
    save_flows();
    write_red("volumes: ['red-data:/data']");
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "this deploy keeps them"));
    succeeds(N1, "deploy -f app/compose.yaml");
    within(30, count_kept() == 3);
}

STAGED_RUN(layer_data_is_kept_when_a_constraint_moves_its_task)
{
    begin_on_n3();
    save_flows();
    deploy_red("deploy: {placement: {constraints: [node.hostname == n1]}}");
    within(30, has_flows(N3, KEPT));
}

STAGED_RUN(layer_data_makes_a_task_wait_for_a_reboot)
{
    begin_on_n3();
    const char *task = succeeds(N1, "ps --format {id} app");
    save_flows();
    machine_begin_shutdown(N3);
    expect(machine_finish_shutdown(N3) == 0);
    pass_time(120000);
    machine_start(N3);
    within(60, serving("red") == 1);
    expect(str_equal(succeeds(N1, "ps --format {id} app"), task));
}

STAGED_RUN(layer_data_outlasts_a_failover_and_the_next_deploy)
{
    begin_on_n3();
    save_flows();
    pass_time(80000);
    machine_cut_power(N3);
    within(60, serving("red") == 1);
    expect(lines(succeeds(N1, "cluster events app.red"), "become old data when n3 is back"));
    deploy_red("command: [other]");
    machine_start(N3);
    within(60, has_flows(N3, KEPT));
}

static void write_around_rebalancing(bool once_it_has_begun)
{
    form_cluster_of(1);
    deploy_red("deploy: {replicas: 2}");
    const char *tasks = succeeds(N1, "ps --format {id} app");
    pass_time(20000);
    start_and_join(N2, N1);
    if (once_it_has_begun)
        within(60, running("red") == 3);
    save_flows();
    pass_time(120000);
    expect(str_equal(succeeds(N1, "ps --format {id} app"), tasks));
    expect(!once_it_has_begun ||
           lines(succeeds(N1, "cluster events app.red"), "move canceled: it has written"));
}

STAGED_RUN(layer_data_keeps_a_task_from_being_rebalanced)
{
    write_around_rebalancing(false);
}

STAGED_RUN(layer_data_cancels_a_rebalancing_that_has_begun)
{
    write_around_rebalancing(true);
}

STAGED_RUN(layer_data_is_kept_by_a_stop_while_a_rollout_is_paused)
{
    begin_on_n3();
    save_flows();
    compose("app", "services: {red: {image: red:2, environment: {SERVICE: red, DOES: fail},"
                   " deploy: {update_config: {order: start-first}}}}");
    exits(1, N1, "deploy -f app/compose.yaml");
    within(60, lines(succeeds(N1, "ls --format {rollout}"), "^paused$"));
    expect(serving("red") == 1);
    succeeds(N1, "stop app");
    within(30, has_flows(N3, KEPT));
}

static bool is_stopped_for_quota(void)
{
    return lines(succeeds(N1, "ps app"), "disk quota") > 0;
}

static void write_mib(struct box *b, const char *name, size_t mib)
{
    cleanup_free char *zeros = mem_alloc(mib << 20, 1);
    cleanup_free char *file = str_printf(DATA_DIR "/containers/%s/upper/%s", b->id, name);
    cleanup_free char *path = machine_path(b->machine, file);
    expect(file_write_fast(path, zeros, mib << 20, 0644, NULL) == 0);
    world->machines[b->machine].hoarded_bytes += mib << 20;
    b->cpu_ms++;
}

/* A node reports the stop of a task at once, but its usage only once a second. */
STAGED_RUN(layer_data_is_freed_by_a_restart_that_follows_the_quota_stop_at_once)
{
    form_cluster_of(1);
    succeeds(N1, "quota set app disk=8m");
    deploy_red("stop_grace_period: 0s");
    struct box *b = (struct box *)next_running("red", NULL);
    save_flows();
    write_mib(b, "most", 7);
    within(30, lines(succeeds(N1, "quota ls"), "7.* MiB / 8 MiB"));
    for (int i = 0; running("red") == 1; i++) {
        cleanup_free char *name = str_printf("more-%d", i);
        expect(i < 50);
        write_mib(b, name, 2);
        pass_time(100);
    }
    within(10, is_stopped_for_quota());
    expect(lines(succeeds(N1, "restart -d app"), "a restart deletes"));
    within(30, lines(succeeds(N1, "cluster events app.red"), "deleted to free its disk quota"));
}

STAGED_RUN(layer_data_over_a_quota_is_kept_unless_a_restart_has_said_that_it_deletes)
{
    form_cluster_of(1);
    compose("app", "services: {db: {image: db, environment: {SERVICE: db}},"
                   " red: {image: red, environment: {SERVICE: red, DOES: hoard},"
                   " depends_on: {db: {condition: service_started, restart: true}}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    save_flows();
    succeeds(N1, "quota set app disk=1m");
    within(120, is_stopped_for_quota());
    pass_time(5000);
    expect(!lines(succeeds(N1, "restart -d app.db"), "files that app.red"));
    within(60, count_kept() == 1);
}
