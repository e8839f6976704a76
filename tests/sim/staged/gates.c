/* SPDX-License-Identifier: Apache-2.0 */
/* What holds a task's start back, and what becomes of a run that Wherry stops. */
#include "stage.h"

enum {
    CALM_MS = 60000,
};

static int early_starts, starts;

static void count_starts(struct box *box)
{
    starts++;
    early_starts += str_equal(box->does.service, "app") && serving("db") == 0;
}

static void deploy_pair(const char *db_node)
{
    form_cluster_of(3);
    compose("app",
            "services:\n"
            "  db:\n"
            "    image: db\n"
            "    environment: {SERVICE: db, STARTS_MS: 20000}\n"
            "    volumes: [/anonymous]\n"
            "    healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}\n"
            "    deploy: {placement: {constraints: [node.hostname == %s]}}\n"
            "  app:\n"
            "    image: app\n"
            "    environment: {SERVICE: app}\n"
            "    depends_on: {db: {condition: service_healthy}}\n"
            "    deploy: {placement: {constraints: [node.hostname == n3]}}\n",
            db_node);
    succeeds(N1, "deploy -f app/compose.yaml");
    programs_on_start = count_starts;
}

STAGED_RUN(after_a_reboot_a_task_waits_for_its_dependency)
{
    deploy_pair("n3");
    machine_cut_power(N3);
    machine_start(N3);
    within(15, lines(wherry(N1, "ps app.app")->output, "waits for app.db to be healthy"));
    within(60, serving("app") == 1);
    expect(early_starts == 0);
}

/* For a moment, the dependency has only a task that is to end. */
STAGED_RUN(a_task_keeps_waiting_while_its_dependency_is_replaced)
{
    deploy_pair("n3");
    machine_cut_power(N3);
    machine_start(N3);
    within(15, lines(wherry(N1, "ps app.app")->output, "waits for app.db to be healthy"));
    succeeds(N1, "volume renew app.db.1");
    within(60, serving("app") == 1);
    expect(early_starts == 0);
}

STAGED_RUN(after_a_power_cut_a_task_waits_for_a_dependency_whose_node_boots_later)
{
    deploy_pair("n2");
    machine_cut_power(N2);
    machine_cut_power(N3);
    pass_time(10000);
    machine_start(N3);
    pass_time(20000);
    machine_start(N2);
    within(60, serving("app") == 1);
    expect(early_starts == 0);
}

/* The state from before the power cut says that the dependency is healthy. */
STAGED_RUN(after_a_power_cut_of_all_nodes_a_task_that_boots_first_waits_for_its_dependency)
{
    deploy_pair("n2");
    for (int machine = N1; machine <= N3; machine++)
        machine_cut_power(machine);
    machine_start(N3);
    pass_time(10000);
    machine_start(N1);
    machine_start(N2);
    within(60, serving("app") == 1);
    expect(early_starts == 0);
}

static void lose_node_of_both(void)
{
    form_cluster_of(3);
    compose("app", "services:\n"
                   "  db: {image: db, environment: {SERVICE: db}, volumes: ['data:/named']}\n"
                   "  app: {image: app, environment: {SERVICE: app}, depends_on: [db]}\n"
                   "volumes: {data: {}}\n");
    succeeds(N1, "node drain n1");
    succeeds(N1, "node drain n2");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "node activate n1");
    machine_cut_power(N3);
    within(30, lines(wherry(N1, "ps app.app")->output, "n1 .* waits for app.db"));
    pass_time(CALM_MS);
    expect(running("app") == 0);
}

STAGED_RUN(a_task_that_fails_over_waits_for_a_dependency_on_the_lost_node)
{
    lose_node_of_both();
    machine_start(N3);
    within(30, serving("app") == 1 && serving("db") == 1);
}

STAGED_RUN(new_tasks_wait_only_for_a_while_for_a_dependency_on_a_lost_node)
{
    lose_node_of_both();
    within(300, serving("app") == 1);
    succeeds(N1, "scale --timeout 20s app.app=2");
}

STAGED_RUN(a_task_waits_for_a_dependency_that_is_starting_after_two_failures)
{
    deploy_pair("n2");
    for (int kills = 1; kills <= 2; kills++) {
        succeeds(N1, "kill app.db");
        within(20, starts == kills);
        pass_time(1000);
    }
    machine_cut_power(N3);
    machine_start(N3);
    within(60, serving("app") == 1);
    expect(early_starts == 0);
}

STAGED_RUN(a_task_waits_for_a_dependency_whose_task_is_being_replaced)
{
    deploy_pair("n3");
    struct box *db = &world->boxes[next_running("db", NULL) - world->boxes];
    db->does.ignores_signals = true;
    succeeds(N1, "restart -d app.db");
    within(20, db->stop_due_ms != 0);
    db->serves = false;
    succeeds(N1, "kill app.app");
    within(60, starts == 2);
    expect(early_starts == 0);
}

STAGED_RUN(a_task_waits_for_a_global_dependency_whose_drain_was_taken_back)
{
    form_cluster_of(3);
    compose("app",
            "services:\n"
            "  db: {image: db, environment: {SERVICE: db, DOES: deaf}, deploy: {mode: global,"
            " placement: {constraints: [node.hostname == n2]}}}\n"
            "  app: {image: app, environment: {SERVICE: app}, depends_on: [db],"
            " deploy: {placement: {constraints: [node.hostname == n3]}}}\n");
    succeeds(N1, "deploy -f app/compose.yaml");
    programs_on_start = count_starts;
    struct box *db = &world->boxes[next_running("db", NULL) - world->boxes];
    succeeds(N1, "node drain -d n2");
    within(20, db->stop_due_ms != 0);
    db->serves = false;
    succeeds(N1, "node activate n2");
    succeeds(N1, "kill app.app");
    within(60, starts == 2);
    expect(early_starts == 0);
}

STAGED_RUN(a_task_does_not_wait_for_a_dependency_that_was_stopped)
{
    deploy_pair("n3");
    succeeds(N1, "stop app.db");
    machine_cut_power(N3);
    machine_start(N3);
    within(20, serving("app") == 1);
}

STAGED_RUN(a_container_with_rm_that_a_disk_quota_stops_does_not_run_again)
{
    form_cluster_of(1);
    succeeds(N1, "quota set docker-run disk=1m");
    programs_on_start = count_starts;
    succeeds(N1, "docker POST /images/create?fromImage=tool:1 - POST /containers/create?name=box "
                 "{\"Image\":\"tool:1\",\"Cmd\":[\"x\"],\"Env\":[\"SERVICE=box\",\"DOES=hoard\"],"
                 "\"HostConfig\":{\"AutoRemove\":true}} POST /containers/box/start -");
    within(120, starts == 1 && running("box") == 0);
    succeeds(N1, "quota set docker-run disk=1g");
    pass_time(CALM_MS);
    expect(starts == 1);
}
