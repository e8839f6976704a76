/* SPDX-License-Identifier: Apache-2.0 */
/* A task that wakes waits for the services in its depends_on, and wakes those too. */
#include "stage.h"

enum {
    LONG_SLEEP_MS = 320000, /* longer than a start waits for its dependencies */
};

static struct box *app;

static bool app_is_awake(void)
{
    const struct box *box = next_running("app", NULL);
    return box && !box->asleep;
}

static void deploy_sleepers(const char *app_mode, const char *db_node)
{
    form_cluster_of(2);
    compose("app",
            "services:\n"
            "  db:\n"
            "    image: db\n"
            "    environment: {SERVICE: db, STARTS_MS: 5000, PORT: 80}\n"
            "    healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}\n"
            "    deploy: {placement: {constraints: [node.hostname == %s]}}\n"
            "    x-wherry: {sleep: {after: 4s, mode: stop}}\n"
            "  app:\n"
            "    image: app\n"
            "    environment: {SERVICE: app, STARTS_MS: 8000, PORT: 80}\n"
            "    depends_on: {db: {condition: service_healthy}}\n"
            "    deploy: {placement: {constraints: [node.hostname == n1]}}\n"
            "    x-wherry: {sleep: {after: 4s, mode: %s}}\n",
            db_node, app_mode);
    succeeds(N1, "deploy -f app/compose.yaml");
    app = &world->boxes[next_running("app", NULL) - world->boxes];
    within(60, !app_is_awake() && running("db") == 0);
    pass_time(2000);
}

static void app_wakes_after_db(void)
{
    program_visit(app);
    within(20, app_is_awake());
    expect(serving("db") == 1);
    within(20, serving("app") == 1);
    expect(serving("db") == 1);
    within(60, !app_is_awake() && running("db") == 0);
}

STAGED_RUN(waking_waits_for_a_dependency_on_another_node)
{
    deploy_sleepers("stop", "n2");
    pass_time(LONG_SLEEP_MS);
    expect(running("db") == 0);
    app_wakes_after_db();
}

STAGED_RUN(waking_from_a_freeze_waits_for_a_stopped_dependency)
{
    deploy_sleepers("freeze", "n1");
    app_wakes_after_db();
}

STAGED_RUN(waking_a_dependency_is_part_of_a_restart)
{
    deploy_sleepers("stop", "n1");
    wherry_start(N1, "restart app.app");
    within(30, app_is_awake());
    expect(serving("db") == 1);
}

STAGED_RUN(a_frozen_task_is_thawed_to_stop_for_a_restore_or_a_move)
{
    form_cluster_of(2);
    compose("app", "services: {app: {image: app, environment: {SERVICE: app, PORT: 80},"
                   " volumes: ['data:/data'], x-wherry: {sleep: {after: 4s, mode: freeze}}}}\n"
                   "volumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "volume backup app_data /server/data.tar");
    within(60, !app_is_awake());
    pass_time(2000);
    succeeds(N1, "volume restore app_data /server/data.tar");
    within(60, !app_is_awake());
    pass_time(2000);
    succeeds(N1, "volume move --timeout 10s app_data n%d", 2 - next_running("app", NULL)->machine);
}

static void sleep_frozen(const char *volumes)
{
    form_cluster_of(1);
    compose("app",
            "services: {app: {image: app, environment: {SERVICE: app, PORT: 80},"
            " volumes: [%s], x-wherry: {sleep: {after: 4s, mode: freeze}}}}\n",
            volumes);
    succeeds(N1, "deploy -f app/compose.yaml");
    within(60, !app_is_awake());
}

STAGED_RUN(a_frozen_task_with_storage_wakes_to_save_its_data)
{
    sleep_frozen("/data");
    within(310, app_is_awake());
    within(5, !app_is_awake());
    const int64_t since_ms = world->now_ms;
    within(610, app_is_awake());
    expect(world->now_ms - since_ms > 500000);
}

STAGED_RUN(a_frozen_task_without_storage_sleeps_on)
{
    sleep_frozen("");
    const int64_t since_ms = world->now_ms;
    within(330, app_is_awake() || world->now_ms - since_ms > LONG_SLEEP_MS);
    expect(!app_is_awake());
}

STAGED_RUN(waking_does_not_start_a_single_task_that_was_replaced)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  app:\n"
                   "    image: app\n"
                   "    environment: {SERVICE: app, PORT: 80}\n"
                   "    x-wherry: {single: true, sleep: {after: 4s, mode: stop}}\n");
    succeeds(N1, "deploy -f app/compose.yaml");
    app = &world->boxes[next_running("app", NULL) - world->boxes];
    within(60, running("app") == 0);
    wires_cut_off(app->machine, true);
    within(60, running("app") == 1);
    program_visit(app);
    pass_time(500);
    wires_cut_off(app->machine, false);
    within(30, !*app->id);
    expect(app->starts == 1);
}
