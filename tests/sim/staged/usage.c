/* SPDX-License-Identifier: Apache-2.0 */
/* The usage history over hours, through restarts and moves. */
#include "stage.h"

#include <signal.h>

#define MINUTE_MS INT64_C(60000)

static int count_steps(int machine, const char *options)
{
    return lines(succeeds(machine, "cluster usage %s shop", options), "^shop.web ");
}

static void deploy_on(const char *node)
{
    compose("shop",
            "services: {web: {image: web, environment: {SERVICE: web},"
            " deploy: {placement: {constraints: [node.hostname == %s]}}}}",
            node);
    succeeds(N1, "deploy -f shop/compose.yaml");
}

static void restart_daemon(int machine)
{
    daemon_signal(machine, SIGTERM);
    pass_time(5000);
    daemon_start(machine);
    within(30, wherry(machine, "node ls")->status == 0);
}

STAGED_RUN(usage_is_recorded_unasked_and_outlasts_restarts_and_moves)
{
    form_cluster_of(2);
    deploy_on("n2");
    pass_time(70 * MINUTE_MS);
    restart_daemon(N2);
    pass_time(20 * MINUTE_MS);
    deploy_on("n1");
    pass_time(100 * MINUTE_MS);
    restart_daemon(N2);
    expect(count_steps(N1, "--since 188m --until 168m") >= 10);
    expect(count_steps(N1, "--since 130m --until 110m") >= 10);
    expect(count_steps(N2, "--since 110m --until 90m") >= 10);
    expect(count_steps(N2, "--since 90m --until 70m --node n2") == 0);
    exits(err_exit_status(ERR_NOTFOUND), N1, "cluster usage --since 4h shop.test");
    expect(lines(succeeds(N1, "cluster usage --since 4h"), "^shop .* deploy [12] by ") == 2);
}

STAGED_RUN(usage_loses_at_most_the_hour_of_a_power_cut)
{
    form_cluster_of(1);
    deploy_on("n1");
    pass_time(90 * MINUTE_MS);
    machine_cut_power(N1);
    machine_start(N1);
    within(60, serving("web") == 1);
    expect(count_steps(N1, "--since 85m --until 65m") >= 10);
}

STAGED_RUN(usage_is_not_saved_while_its_setting_is_off)
{
    form_cluster_of(1);
    succeeds(N1, "cluster set usage_history=off");
    deploy_on("n1");
    expect(lines(succeeds(N1, "cluster usage --since 1h"), "usage_history=on"));
    pass_time(70 * MINUTE_MS);
    expect(count_steps(N1, "--since 65m --until 45m") >= 10);
    restart_daemon(N1);
    expect(count_steps(N1, "--since 65m --until 45m") == 0);
}

STAGED_RUN(usage_marks_failovers_and_backups_and_names_a_missing_node)
{
    form_cluster_of(3);
    compose("shop", "{services: {web: {image: web, environment: {SERVICE: web},"
                    "  deploy: {placement: {constraints: [node.hostname != n1]}}},"
                    " db: {image: db, environment: {SERVICE: shop.db}, volumes: ['db:/named'],"
                    "  deploy: {placement: {constraints: [node.hostname == n1]}}}},"
                    " volumes: {db: {}}}");
    succeeds(N1, "deploy -f shop/compose.yaml");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    pass_time(MINUTE_MS);
    succeeds(N1, "backup now");
    const int lost = next_running("web", NULL)->machine;
    machine_cut_power(lost);
    within(120, serving("web") == 1);
    pass_time(MINUTE_MS);
    const char *history = succeeds(N1, "cluster usage --since 1h shop");
    expect(lines(history, "^shop.web.1 .* replaced, because n%d was down", lost + 1) == 1);
    expect(lines(history, "^shop .* backup of shop_db") == 1);
    expect(lines(history, "what node n%d has recorded is missing", lost + 1));
}
