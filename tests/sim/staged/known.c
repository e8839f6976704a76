/* SPDX-License-Identifier: Apache-2.0 */
/* The violations of system/known.h. When one of these runs fails, its fault is fixed. */
#include "stage.h"

#define DEPLOY "deploy --yes -f app/compose.yaml"
#define MOUNT  "volumes: ['data:/data'],"

static void write_pair(int release, const char *first, const char *second)
{
    compose("app",
            "volumes: {data: {}}\nservices:\n"
            "  a: {%s image: a, environment: {SERVICE: a, RELEASE: %d}}\n"
            "%s b: {%s image: b, environment: {SERVICE: b, RELEASE: %d}}\n",
            first, release, second ? " " : "#", str_or_empty(second), release);
}

static void deploy_pair(int release, const char *first, const char *second)
{
    write_pair(release, first, second);
    succeeds(N1, DEPLOY);
}

STAGED_RUN(known_an_interrupted_rollback_leaves_two_releases)
{
    form_cluster_of(1);
    deploy_pair(1, "", "");
    deploy_pair(2, "", "");
    struct user_command *rollback = wherry_start(N1, "rollback app");
    str_fill(rollback->process->freezes_after, sizeof(rollback->process->freezes_after),
             "service.act");
    rollback->dies_ms = world->now_ms + 20000;
    wherry_await(rollback);
    expect(next_running("a", NULL)->does.release != next_running("b", NULL)->does.release);
    succeeds(N1, "status");
    succeeds(N1, "rollback app");
    expect(next_running("a", NULL)->does.release == 1 &&
           next_running("b", NULL)->does.release == 1);
}

STAGED_RUN(known_a_rollback_gives_a_volume_a_second_writer)
{
    form_cluster_of(1);
    deploy_pair(1, MOUNT, NULL);
    deploy_pair(2, "", MOUNT);
    succeeds(N1, "rollback --strict app");
    expect(next_running("a", NULL)->does.release == 1 && serving("b") == 1);
}

STAGED_RUN(known_a_rollback_skips_the_release_of_a_late_rollback)
{
    form_cluster_of(3);
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    deploy_pair(1, MOUNT, NULL);
    deploy_pair(2, MOUNT, NULL);
    pass_time(10000);
    machine_cut_power(N2);
    pass_time(10000);
    exits(1, N1, "rollback app");
    machine_start(N2);
    within(60, serving("a") == 1 && next_running("a", NULL)->does.release == 1);
    pass_time(1000);
    machine_cut_power(N2);
    pass_time(4000);
    machine_start(N2);
    pass_time(3000);
    deploy_pair(3, MOUNT, NULL);
    succeeds(N1, "rollback app");
    expect(next_running("a", NULL)->does.release == 2);
}

STAGED_RUN(known_the_first_anonymous_volume_of_a_lost_node_is_not_reported)
{
    form_cluster_of(3);
    data_permit_failovers();
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n3");
    compose("app",
            "services: {db: {image: db, volumes: [/anonymous], environment: {SERVICE: shop.db}}}");
    succeeds(N1, DEPLOY " --detach");
    world->registry_away = true;
    pass_time(1000);
    expect(!running("shop.db"));
    wires_cut_off(N2, true);
    world->registry_away = false;
    within(10, serving("shop.db") == 1);
    succeeds(N1, "node activate n1");
    within(30, serving("shop.db") == 2);
    wires_cut_off(N2, false);
    pass_time(20000);
    expect(data_is_on_a_disk("shop.db 1 0\n"));
    expect(!lines(wherry(N1, "status --json")->output, "started_without_data"));
}
