/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy that has succeeded is the one to go back to, however soon the next one follows. */
#include "stage.h"

#include "base/fs/file.h"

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

static void write_web(int release, const char *does)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: %s},\n"
            "  healthcheck: {test: [CMD, ready], interval: 1s}}}",
            release, does);
}

/* The added replicas have not failed yet when the second deploy comes. */
STAGED_RUN(a_broken_first_deploy_is_not_excused_by_new_replicas)
{
    form_cluster_of(1);
    write_web(1, "hang");
    exits(1, N1, "deploy -f app/compose.yaml");
    succeeds(N1, "scale -d app.web=3");
    write_web(2, "serve");
    for (int ms = 0; lines(succeeds(N1, "ps --format {node}"), "^n1$") < 3; ms++) {
        expect(ms < 1000);
        pass_time(1);
    }
    succeeds(N1, "deploy -f app/compose.yaml");
    expect(wherry(N1, "rollback app")->status != 0);
    expect(serving("web") == 1 && next_running("web", NULL)->does.release == 2);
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

static void set_secret(const char *command, const char *value)
{
    cleanup_free char *path = machine_path(N1, "/root/key");
    expect(file_write_fast(path, value, strlen(value), 0600, NULL) == 0);
    succeeds(N1, "secret %s key key", command);
}

static void deploy_with_secret(int version)
{
    compose("app",
            "services: {web: {image: web, environment: {SERVICE: web, V: %d}, secrets: [key]}}\n"
            "secrets: {key: {external: true}}\n",
            version);
    succeeds(N1, "deploy -f app/compose.yaml");
}

/* The command has reported the second deploy as done while its rollout is still monitored. */
STAGED_RUN(a_deploy_counts_as_good_if_a_secret_changes_right_after_it)
{
    form_cluster_of(1);
    set_secret("create", "old");
    deploy_with_secret(1);
    deploy_with_secret(2);
    set_secret("update", "new");
    deploy_with_secret(3);
    expect(lines(succeeds(N1, "rollback app"), "rolled back to [23],"));
}

STAGED_RUN(a_rollback_says_that_it_brings_an_old_secret_back)
{
    form_cluster_of(1);
    set_secret("create", "old");
    deploy_with_secret(1);
    deploy_with_secret(2);
    expect(!lines(succeeds(N1, "rollback app"), "secret"));
    deploy_with_secret(3);
    set_secret("update", "new");
    pass_time(20000);
    expect(lines(succeeds(N1, "rollback app"), "app.web has version 1 of secret key again"));

    set_secret("update", "new");
    expect(!lines(succeeds(N1, "inspect app.web"), "key@1"));
    const char *updated = succeeds(N1, "secret ls --format {version}");
    set_secret("update", "new");
    expect(str_equal(succeeds(N1, "secret ls --format {version}"), updated));
}
