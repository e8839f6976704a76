/* SPDX-License-Identifier: Apache-2.0 */
/* A task that Wherry removes unasked finishes its requests, unless somebody waits for its end. */
#include "stage.h"

#define WEB "image: web, environment: {SERVICE: web, PORT: 80}, ports: ['8080:80']"

enum {
    DOWNLOAD_MS = 70000,
};

static void rebalance_during_downloads(void)
{
    form_cluster_of(1);
    compose("app", "services: {web: {" WEB ", deploy: {replicas: 2}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    world->downloading = true;
    start_and_join(N2, N1);
    within(60, running("web") == 3);
    pass_time(DOWNLOAD_MS);
    expect(running("web") == 3);
}

STAGED_RUN(requests_outlast_autoscaling)
{
    form_cluster_of(1);
    compose("app",
            "services: {web: {" WEB ", x-wherry: {autoscale: {max: 3, cpu: 50, down-delay: 8s}}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    world->downloading = true;
    succeeds(N1, "scale app.web=3");
    within(60, lines(succeeds(N1, "ps app"), "finishing its requests") == 2);
    pass_time(DOWNLOAD_MS);
    expect(running("web") == 3);
    succeeds(N1, "scale app.web=2");
    world->downloading = false;
    within(60, running("web") == 1);
}

STAGED_RUN(requests_outlast_rebalancing_but_not_a_drain)
{
    rebalance_during_downloads();
    wherry_start(N2, "node drain n1");
    within(60, running("web") == 2 && next_running("web", NULL)->machine == N2);
}

STAGED_RUN(requests_do_not_hold_up_a_removal)
{
    rebalance_during_downloads();
    wherry_start(N1, "rm app");
    within(15, running("web") == 0);
}

STAGED_RUN(requests_are_finished_before_the_stop_for_a_backup)
{
    form_cluster_of(1);
    compose("app", "services: {web: {image: web, environment: {SERVICE: shop.db, PORT: 80},"
                   " ports: ['8080:80'], volumes: ['data:/named'],"
                   " x-wherry: {backup: {stop: true}}}}\n"
                   "volumes: {data: {}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    pass_time(5000);
    succeeds(N1, "backup target set /server/backups --key-out /server/key");
    succeeds(N1, "backup now");
    within(10, serving("shop.db") == 1);
    const struct box *web = next_running("shop.db", NULL);
    const int64_t run = web->run;
    world->downloading = true;
    struct user_command *backup = wherry_start(N1, "backup now");
    pass_time(8000);
    expect(serving("shop.db") == 1 && web->run == run);
    world->downloading = false;
    within(8, web->run == run + 1);
    expect(wherry_await(backup)->status == 0);
}
