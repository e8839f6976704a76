/* SPDX-License-Identifier: Apache-2.0 */
/* A deploy reports on its own release, and a stack's rollback returns to one release. */
#include "stage.h"

static void write_stack(int release, const char *web_does, const char *failure_action)
{
    compose("app",
            "services:\n"
            "  api: {image: api, environment: {SERVICE: api, RELEASE: %d}}\n"
            "  web:\n"
            "    image: web\n"
            "    environment: {SERVICE: web, RELEASE: %d, DOES: it %s}\n"
            "    healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}\n"
            "    deploy: {update_config: {failure_action: %s}}\n",
            release, release, web_does, failure_action);
}

/* It waits until the rollouts that work have ended. */
static void deploy(int status, int release, const char *web_does, const char *failure_action)
{
    write_stack(release, web_does, failure_action);
    exits(status, N1, "deploy -f app/compose.yaml");
    pass_time(10000);
}

static bool serves_release(int release)
{
    return serving("api") == 1 && next_running("api", NULL)->does.release == release &&
           serving("web") == 1 && next_running("web", NULL)->does.release == release;
}

static void roll_back_two_failed_deploys(const char *failure_action)
{
    form_cluster_of(1);
    deploy(0, 1, "", failure_action);
    deploy(0, 2, "", failure_action);
    deploy(1, 3, "fail", failure_action);
    deploy(1, 4, "fail", failure_action);
    expect(!lines(succeeds(N1, "rollback app"), "mixed"));
    expect(serves_release(2));
    succeeds(N1, "rollback app");
    expect(serves_release(1));
}

STAGED_RUN(a_stack_goes_back_to_the_last_deploy_that_worked_as_a_whole)
{
    roll_back_two_failed_deploys("pause");
}

STAGED_RUN(a_stack_goes_back_past_deploys_that_were_rolled_back_in_part)
{
    roll_back_two_failed_deploys("rollback");
}

STAGED_RUN(a_rollback_of_a_deploy_that_worked_skips_the_failed_one_before)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    deploy(1, 2, "fail", "pause");
    deploy(0, 3, "", "pause");
    succeeds(N1, "rollback app");
    expect(serves_release(1));
}

STAGED_RUN(a_service_that_has_long_been_broken_does_not_take_the_stack_further_back)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    deploy(1, 2, "fail", "pause");
    for (int release = 3; release <= 4; release++) {
        compose("app", "services: {api: {image: api, environment: {SERVICE: api, RELEASE: %d}}}",
                release);
        succeeds(N1, "deploy -f app/compose.yaml");
        pass_time(10000);
    }
    expect(lines(succeeds(N1, "rollback app"), "the result is mixed: app.web "));
    expect(serving("api") == 1 && next_running("api", NULL)->does.release == 3);
}

STAGED_RUN(a_deploy_that_a_later_one_replaces_says_so)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    write_stack(2, "hang", "pause");
    struct user_command *first = wherry_start(N1, "deploy -f app/compose.yaml");
    pass_time(5000);
    deploy(0, 3, "", "pause");
    const struct user_command *ended = wherry_await(first);
    expect(ended->status == 5 && lines(ended->output, "a later deploy replaced"));
}

STAGED_RUN(a_rollback_reaches_a_service_that_was_removed_and_created_again)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    succeeds(N1, "rm app.api");
    deploy(1, 2, "fail", "pause");
    succeeds(N1, "rollback app");
    expect(serves_release(1));
}

STAGED_RUN(a_rollback_to_when_one_service_was_rolled_back_says_that_the_result_is_mixed)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    deploy(0, 2, "", "pause");
    succeeds(N1, "rollback app.api");
    succeeds(N1, "restart app.web");
    pass_time(10000);
    deploy(1, 3, "fail", "pause");
    const char *output = succeeds(N1, "rollback app");
    expect(lines(output, "mixed") == 1 && lines(output, "the result is mixed: app.api "));
}

/* The command stands still once its deploy has been stored. */
static struct user_command *deploy_and_freeze(const char *web_does, const char *failure_action)
{
    form_cluster_of(1);
    deploy(0, 1, "", failure_action);
    write_stack(2, web_does, failure_action);
    struct user_command *command = wherry_start(N1, "deploy -f app/compose.yaml");
    str_fill(command->process->freezes_after, sizeof(command->process->freezes_after),
             "stack.deploy");
    pass_time(5000);
    return command;
}

STAGED_RUN(a_deploy_that_is_replaced_before_its_first_poll_says_so)
{
    struct user_command *first = deploy_and_freeze("hang", "pause");
    deploy(0, 3, "", "pause");
    expect(wherry_await(first)->status == 5);
}

STAGED_RUN(a_deploy_that_is_rolled_back_before_its_first_poll_fails)
{
    const struct user_command *ended = wherry_await(deploy_and_freeze("fail", "rollback"));
    expect(ended->status == 1 && lines(ended->output, "were rolled back"));
}

STAGED_RUN(a_rollback_that_a_deploy_overtakes_says_so)
{
    form_cluster_of(3);
    deploy(0, 1, "", "pause");
    deploy(0, 2, "", "pause");
    struct user_command *started = wherry_start(N3, "rollback -d app");
    str_fill(started->process->freezes_after, sizeof(started->process->freezes_after),
             "service.foresee");
    pass_time(1000);
    deploy(0, 3, "", "pause");
    const struct user_command *rollback = wherry_await(started);
    expect(rollback->status == 5 && lines(rollback->output, "changed since the plan, in deploy 3"));
    expect(serves_release(3));
}

STAGED_RUN(a_stack_does_not_go_back_to_a_first_deploy_that_failed)
{
    form_cluster_of(1);
    deploy(1, 1, "fail", "pause");
    deploy(0, 2, "", "pause");
    expect(lines(exits(3, N1, "rollback app"), "no earlier deploy that worked"));
    expect(serves_release(2));
}

STAGED_RUN(no_automatic_rollback_goes_to_a_first_deploy_that_failed)
{
    form_cluster_of(1);
    deploy(1, 1, "fail", "rollback");
    deploy(1, 2, "fail", "rollback");
    expect(!lines(succeeds(N1, "history app.web"), "rolled back to"));
}

STAGED_RUN(a_stack_goes_back_to_a_first_deploy_that_broke_only_later)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    succeeds(N1, "kill app.web");
    succeeds(N1, "stop app");
    write_stack(2, "", "pause");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "start app");
    succeeds(N1, "rollback app");
    expect(serves_release(1));
}

static void fail_unwatched_then_fail_again(const char *failure_action)
{
    form_cluster_of(1);
    deploy(0, 1, "", failure_action);
    succeeds(N1, "stop app");
    deploy(0, 2, "fail", failure_action);
    exits(1, N1, "start app");
    deploy(1, 3, "fail", failure_action);
}

STAGED_RUN(a_release_that_was_deployed_while_stopped_and_failed_is_no_target_of_a_rollback)
{
    fail_unwatched_then_fail_again("pause");
    succeeds(N1, "rollback app");
    expect(serves_release(1));
}

STAGED_RUN(a_release_that_was_deployed_while_stopped_and_failed_is_no_target_of_an_automatic_one)
{
    fail_unwatched_then_fail_again("rollback");
    within(30, serving("web") == 1 && next_running("web", NULL)->does.release == 1);
}

STAGED_RUN(a_service_that_stays_stopped_does_not_take_the_stack_further_back)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    succeeds(N1, "stop app.web");
    for (int release = 2; release <= 4; release++)
        deploy(0, release, "", "pause");
    succeeds(N1, "rollback app");
    expect(serving("api") == 1 && next_running("api", NULL)->does.release == 3);
}

STAGED_RUN(a_first_deploy_that_has_only_just_started_is_a_target_of_an_automatic_rollback)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose(
            "app",
            "services: {web: {image: web, environment: {SERVICE: web, RELEASE: %d, DOES: it %s},"
            " deploy: {update_config: {failure_action: rollback}}}}",
            release, release == 1 ? "" : "fail");
        succeeds(N1, "deploy -d -f app/compose.yaml");
        within(10, running("web") == 1);
    }
    pass_time(20000);
    expect(serving("web") == 1 && next_running("web", NULL)->does.release == 1);
}

STAGED_RUN(a_deploy_has_worked_although_a_service_was_restarted_right_after_it)
{
    form_cluster_of(1);
    deploy(0, 1, "", "pause");
    write_stack(2, "", "pause");
    succeeds(N1, "deploy -f app/compose.yaml");
    succeeds(N1, "restart app.api");
    pass_time(10000);
    deploy(1, 3, "fail", "pause");
    succeeds(N1, "rollback app");
    expect(serves_release(2));
}

static int follower_starts, migration_starts;

static void count_followers(struct box *box)
{
    follower_starts += str_equal(box->does.service, "follower");
    migration_starts += str_equal(box->does.service, "migrate");
}

STAGED_RUN(a_rollback_restarts_those_that_restart_with_a_service_but_no_migration)
{
    form_cluster_of(1);
    for (int release = 1; release <= 2; release++) {
        compose("app",
                "services:\n"
                "  db: {image: db, environment: {SERVICE: db, RELEASE: %d}}\n"
                "  migrate: {image: migrate, environment: {SERVICE: migrate, DOES: once},"
                " depends_on: &db {db: {condition: service_started, restart: true}}}\n"
                "  web: {image: web,"
                " depends_on: {migrate: {condition: service_completed_successfully}}}\n"
                "  follower: {image: web, environment: {SERVICE: follower}, depends_on: *db}\n",
                release);
        succeeds(N1, "deploy -f app/compose.yaml");
        pass_time(20000);
    }
    programs_on_start = count_followers;
    succeeds(N1, "rollback app");
    pass_time(30000);
    expect(follower_starts == 1 && migration_starts == 0 && serving("follower") == 1);
}
