/* SPDX-License-Identifier: Apache-2.0 */
/* Rollouts that fail neither hang nor do harm. Rollbacks, and commands that act on a service. */
#include "stage.h"

#include <signal.h>

enum {
    NODE_COUNT = 3,
    REPLICAS = 3,
    CALM_MS = 10000,
};

#define DEPLOY "deploy -f app/compose.yaml"
#define LIMITS "stop_grace_period: 1s, ulimits: {nofile: 4096, nproc: 9000}"

/* A revision of app.web. Everything but the release is optional. */
struct web {
    int release;
    const char *image, *does, *update_config, *keys;
};

static void write_web(struct web web)
{
    compose("app",
            "services: {web: {image: '%s', pull_policy: never,"
            " environment: {SERVICE: web, RELEASE: %d, DOES: '%s'},"
            " deploy: {replicas: %d, update_config: {monitor: 1s, %s}}, %s}}",
            web.image ?: "demo/web:1", web.release, str_or_empty(web.does), REPLICAS,
            str_or_empty(web.update_config), web.keys ?: LIMITS);
}

static int running_release(int release)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running("web", b));)
        n += b->does.release == release;
    return n;
}

static bool all_run(int release)
{
    return running("web") == REPLICAS && running_release(release) == REPLICAS &&
           lines(succeeds(N1, "ps -f desired=run --format {state}"), "^running$") == REPLICAS;
}

static bool none_runs(void)
{
    return running("web") == 0 && !lines(succeeds(N1, "ps --format {state}"), "^running$");
}

/* A task that still waits for a node has the ID 0, and is left out. */
static bool tasks_are(const char *ids)
{
    const char *now = succeeds(N1, "ps -f desired=run --format {id}");
    cleanup_free char *copy = str_copy(ids);
    for (char *rest = copy; *rest;)
        if (!lines(now, "^%s$", strsep(&rest, "\n")))
            return false;
    return lines(now, "^[1-9]") == REPLICAS;
}

static bool rollout_is(const char *state)
{
    return lines(succeeds(N1, "inspect --format {rollout} app.web"), "^%s$", state);
}

/* Returns the IDs of the tasks. */
static const char *deploy_release_1(void)
{
    form_cluster_of(NODE_COUNT);
    for (int machine = N1; machine < NODE_COUNT; machine++)
        succeeds(machine, "image pull demo/web:1");
    write_web((struct web){.release = 1});
    succeeds(N1, DEPLOY);
    expect(all_run(1));
    return succeeds(N1, "ps --format {id}");
}

static void release_1_runs_on(void)
{
    expect(running_release(1) == REPLICAS && running("web") == REPLICAS);
}

static void release_1_loses_one_at_most(void)
{
    expect(running_release(1) >= REPLICAS - 1);
}

/* Without a health check, a program that crashes at once passes for one that serves. */
static void release_1_keeps_one(void)
{
    expect(running_release(1) > 0);
}

static void nothing_runs(void)
{
    expect(running("web") == 0);
}

/* --- rollouts --------------------------------------------------------------------------------- */

STAGED_RUN(reordered_keys_and_other_limits_replace_no_task)
{
    const char *ids = deploy_release_1();
    programs_on_change = release_1_runs_on;
    write_web((struct web){.release = 1,
                           .keys = "stop_grace_period: 1s, ulimits: {nproc: 9000, nofile: 4096}"});
    succeeds(N1, DEPLOY);
    expect(tasks_are(ids));

    write_web((struct web){
        .release = 1,
        .keys = "stop_grace_period: 2s, pids_limit: 77, ulimits: {nproc: 9000, nofile: 4096}"});
    expect(lines(succeeds(N1, "plan -f app/compose.yaml"), "no tasks are replaced"));
    succeeds(N1, DEPLOY);
    expect(tasks_are(ids));
}

STAGED_RUN(a_rollout_of_a_missing_image_pauses_and_costs_no_task)
{
    const char *ids = deploy_release_1();
    programs_on_change = release_1_runs_on;
    world->registry_away = true; /* The simulated one has every image. */
    write_web((struct web){.release = 2, .image = "demo/missing:1"});
    expect(lines(exits(1, N1, DEPLOY " --timeout 40s"), "app.web.1|image"));
    expect(tasks_are(ids));
    within(60, rollout_is("paused"));
    expect(lines(succeeds(N1, "ls"), "paused.*is failing: .*pull"));
    expect(lines(exits(1, N1, DEPLOY " --timeout 1s"), "already deployed, but app.web is paused"));

    expect(lines(succeeds(N1, "rollback app.web"), "of app.web: rolled back to 1, image demo/web"));
    expect(tasks_are(ids));
}

STAGED_RUN(a_rollout_that_crashes_goes_back_by_itself)
{
    deploy_release_1();
    programs_on_change = release_1_keeps_one;
    write_web(
        (struct web){.release = 2, .does = "fail", .update_config = "failure_action: rollback"});
    expect(lines(exits(1, N1, DEPLOY), "rolled back|keeps exiting"));
    within(60, rollout_is("rolled back"));
    expect(str_ends(succeeds(N1, "history --format {by} app.web"), "\nautomatic rollback\n"));
    within(30, all_run(1));
}

STAGED_RUN(an_unhealthy_rollout_pauses_after_one_task)
{
    deploy_release_1();
    programs_on_change = release_1_loses_one_at_most;
    write_web((struct web){.release = 2,
                           .does = "hang",
                           .update_config = "failure_action: pause",
                           .keys = "healthcheck: {test: [CMD, check], interval: 1s, retries: 2}"});
    expect(lines(exits(1, N1, DEPLOY " --timeout 60s"), "paused|health"));
    within(60, rollout_is("paused"));
    pass_time(CALM_MS);
    expect(lines(succeeds(N1, "ps -f desired=run --format '{state} {health}'"), "^running none$") ==
           REPLICAS - 1);
    succeeds(N1, "rollback app.web");
    expect(all_run(1));
}

static void none_is_missing(void)
{
    expect(running("web") >= REPLICAS);
}

static void deploy_start_first(int release)
{
    write_web(
        (struct web){.release = release, .update_config = "order: start-first, parallelism: 3"});
    succeeds(N1, DEPLOY);
    expect(all_run(release));
}

STAGED_RUN(a_start_first_rollout_never_lacks_a_task)
{
    deploy_release_1();
    programs_on_change = none_is_missing;
    deploy_start_first(2);
}

STAGED_RUN(a_rollback_reaches_any_revision_in_the_history)
{
    deploy_release_1();
    for (int release = 2; release <= 5; release++)
        deploy_start_first(release);
    const char *history = succeeds(N1, "history --format '{revision} {current} {cause}' app.web");
    expect(lines(history, "^[1-5] ") == 5 && str_ends(history, "\n5 true deployed\n"));

    succeeds(N1, "rollback app.web 1");
    expect(all_run(1));
    expect(lines(succeeds(N1, "inspect --format {cause} app.web"), "^rolled back to 1$"));
    expect(lines(exits(3, N1, "rollback app.web 999"), "is not in the history"));
}

/* --- commands that act on a service ----------------------------------------------------------- */

STAGED_RUN(a_restart_replaces_every_task)
{
    deploy_release_1();
    const int64_t before_ms = world->now_ms;
    succeeds(N1, "restart app.web");
    expect(all_run(1));
    for (const struct box *b = NULL; (b = next_running("web", b));)
        expect(b->started_ms > before_ms && b->starts == 1);
}

STAGED_RUN(a_stopped_service_stays_stopped_until_it_is_started)
{
    deploy_release_1();
    succeeds(N1, "stop app.web");
    expect(none_runs());
    expect(lines(succeeds(N1, "ls"), "stopped"));

    programs_on_change = nothing_runs;
    for (int machine = N1; machine < NODE_COUNT; machine++) {
        daemon_signal(machine, SIGTERM);
        within(30, !world->processes[machine].pid);
    }
    for (int machine = N1; machine < NODE_COUNT; machine++)
        daemon_start(machine);
    leading_machine(N1);
    within(30, lines(succeeds(N1, "node ls --format {status}"), "^up$") == NODE_COUNT);
    pass_time(CALM_MS);
    expect(none_runs());
    write_web((struct web){.release = 2});
    succeeds(N1, DEPLOY);
    expect(none_runs());

    programs_on_change = NULL;
    succeeds(N1, "start app.web");
    expect(all_run(2));
}

static int node_of_first_task(void)
{
    const char *node = succeeds(N1, "ps -f desired=run -f state=running --format {node} app.web.1");
    expect(lines(node, "^n[1-3]$") == 1);
    return node[1] - '0';
}

STAGED_RUN(a_task_moves_to_the_node_that_is_named)
{
    deploy_release_1();
    const int to = node_of_first_task() == 1 ? 2 : 1;
    succeeds(N1, "move app.web.1 n%d", to);
    expect(node_of_first_task() == to);
    expect(lines(exits(2, N1, "move app.web.1 n%d", to), "already on that node"));
}

STAGED_RUN(a_stack_can_be_deployed_while_it_is_being_removed)
{
    deploy_release_1();
    /* These programs use up their grace period, so the removal is still under way. */
    write_web((struct web){.release = 2, .does = "deaf"});
    succeeds(N1, DEPLOY);
    succeeds(N1, "rm --detach app");
    expect(running("web") > 0);
    succeeds(N1, DEPLOY);
    expect(all_run(2));
}

STAGED_RUN(a_removal_that_a_deploy_overtakes_ends_and_says_so)
{
    deploy_release_1();
    write_web((struct web){.release = 2, .does = "deaf", .keys = "stop_grace_period: 10s"});
    succeeds(N1, DEPLOY);
    struct user_command *removal = wherry_start(N1, "rm app");
    pass_time(500);
    succeeds(N2, DEPLOY);
    const struct user_command *ended = wherry_await(removal);
    expect(ended->status == 5 && lines(ended->output, "app was deployed again"));
    expect(all_run(2));
}

STAGED_RUN(a_rollout_pauses_although_the_old_task_is_leaving_its_node)
{
    form_cluster_of(3);
    world->registry_away = true;
    compose("app", "services: {web: {image: 'web:1'}}");
    exits(1, N1, "deploy -f app/compose.yaml");
    compose("app", "services: {web: {image: 'web:2'}}");
    exits(1, N1, "deploy -f app/compose.yaml");
    within(60, lines(wherry(N1, "status")->output, "paused"));
}

STAGED_RUN(a_rollback_takes_the_addresses_of_its_revision_again)
{
    static const char file[] = "{services: {web: {image: web, networks: {%s}},"
                               " api: {image: api, networks: [front, back]}}, networks:"
                               " {front: {}, back: {ipam: {config: [{subnet: 172.28.0.0/24}]}}}}";
    form_cluster_of(1);
    compose("app", file, "back: {ipv4_address: 172.28.0.50}");
    succeeds(N1, "deploy -f app/compose.yaml");
    compose("app", file, "front: {}");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "rollback app.web");
    const char *left = succeeds(N1, "network inspect app_front");
    compose("other", "{services: {web: {image: web, networks: {n: {ipv4_address: 172.28.0.50}}}},"
                     " networks: {n: {name: app_back, external: true}}}");
    exits(err_exit_status(ERR_EXISTS), N1, "deploy -f other/compose.yaml");
    expect(lines(left, "app.api") && !lines(left, "app.web"));
}
