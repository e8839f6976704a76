/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy that has succeeded is the one to go back to, however soon the next one follows. */
#include "stage.h"

STAGED_RUN(quick_deploys_roll_back_to_the_one_that_has_just_succeeded)
{
    form_cluster_of(1);
    for (int release = 1; release <= 3; release++) {
        compose("app",
                "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: %s},\n"
                "  deploy: {update_config: {failure_action: rollback}}}}",
                release, release == 3 ? "fail" : "serve");
        exits(release == 3, N1, "deploy -f app/compose.yaml");
    }
    within(20, serving("web") == 1);
    expect(next_running("web", NULL)->does.release == 2);
}

STAGED_RUN(a_deploy_through_a_node_that_lags_is_not_taken_for_a_later_one)
{
    form_cluster_of(3);
    compose("app", "services: {web: {image: web, environment: {SERVICE: web, RELEASE: 1}}}");
    succeeds(N2, "deploy -f app/compose.yaml");
    /* The node must notice the full disk while the deploy is under way, and looks once a second. */
    for (int release = 2, delay_ms = 600; delay_ms < 1000; release++, delay_ms += 20) {
        compose("app", "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d}}}",
                release);
        pass_time(1000 - world->now_ms % 1000 + 1);
        world->machines[N2].disk_full = true;
        pass_time(delay_ms);
        struct user_command *deploy = wherry_start(N2, "deploy -f app/compose.yaml");
        pass_time(5000);
        world->machines[N2].disk_full = false;
        expect(wherry_await(deploy)->status == 0);
    }
}
