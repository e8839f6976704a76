/* SPDX-License-Identifier: Apache-2.0 */
/* Deploys from git, which nobody watches. */
#include "stage.h"

#include "base/file.h"

#define REPOSITORY ROOTS "/server/git/app"
#define CHECKED    "healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}"

enum {
    CALM_MS = 60000,
};

static int release, starts;

static void push(const char *variables, const char *keys)
{
    cleanup_free char *commit = str_printf("%04d%036d", ++release, 0);
    cleanup_free char *path = str_printf(REPOSITORY "/%s", commit);
    cleanup_free char *text = str_printf(
        "services: {web: {image: 'web:%d', environment: {SERVICE: web, RELEASE: %d, %s}, %s}}\n"
        "volumes: {data: {}}\n",
        release, release, variables, keys);
    expect(file_mkdirs(REPOSITORY, 0755, NULL) == 0);
    expect(file_write_fast(path, text, strlen(text), 0644, NULL) == 0);
    expect(file_write_fast(REPOSITORY "/HEAD", commit, strlen(commit), 0644, NULL) == 0);
}

static void add_source(const char *keys)
{
    form_cluster_of(1);
    push("", keys);
    succeeds(N1, "git add --interval 20s app https://git.test/app");
    within(60, serving("web") == 1);
    pass_time(10000);
}

static void always_serves(void)
{
    expect(serving("web") > 0);
}

static void never_runs_twice(void)
{
    expect(running("web") <= 1);
}

static void count_starts(struct box *box)
{
    (void)box;
    starts++;
}

STAGED_RUN(git_starts_first_and_rolls_a_failed_commit_back)
{
    add_source(CHECKED);
    succeeds(N1, "git set app --interval 21s");
    programs_on_change = always_serves;
    push("STARTS_MS: 3000", CHECKED);
    succeeds(N1, "git sync app");
    pass_time(10000);
    push("DOES: fail", CHECKED);
    pass_time(CALM_MS);
    expect(running("web") == 1 && next_running("web", NULL)->does.release == 2);
    expect(lines(succeeds(N1, "git ls"), "failed.*0003000: app.web was rolled back.*code 1"));
    expect(lines(wherry(N1, "status")->output, "deploy failed: app.web was rolled back"));
    programs_on_start = count_starts;
    pass_time(CALM_MS);
    expect(starts == 0);
    push("", CHECKED);
    succeeds(N1, "git sync app");
    succeeds(N1, "status");
}

STAGED_RUN(git_rolls_back_a_commit_whose_image_cannot_be_pulled)
{
    add_source(CHECKED);
    programs_on_change = always_serves;
    world->registry_away = true;
    push("", CHECKED);
    pass_time(INT64_C(2) * CALM_MS);
    expect(lines(succeeds(N1, "git ls"), "app.web was rolled back.*does not answer"));
}

STAGED_RUN(git_stops_a_writer_first_and_reports_a_late_rollback)
{
    const char *keys = "volumes: ['data:/data'], deploy: {update_config: {monitor: 8s}}";
    add_source(keys);
    programs_on_change = never_runs_twice;
    push("DOES: fail, STARTS_MS: 5000", keys);
    pass_time(CALM_MS);
    expect(serving("web") == 1 && next_running("web", NULL)->does.release == 1);
    expect(lines(succeeds(N1, "git ls"), "failed.*app.web was rolled back"));
    programs_on_start = count_starts;
    wherry(N1, "git sync app");
    expect(starts > 0);
}

STAGED_RUN(git_follows_a_written_order_and_failure_action)
{
    const char *keys = "deploy: {update_config: {order: stop-first, failure_action: pause}}";
    add_source(keys);
    programs_on_change = never_runs_twice;
    push("DOES: fail", keys);
    pass_time(CALM_MS);
    expect(lines(wherry(N1, "status")->output, "rollout is paused"));
}

STAGED_RUN(git_notices_that_a_later_deploy_replaced_its_own)
{
    add_source(CHECKED);
    push("DOES: hang", CHECKED);
    within(60, lines(succeeds(N1, "git ls"), "0002000 +deploying"));
    pass_time(3000);
    compose("app", "services: {web: {image: web, environment: {SERVICE: web}}}");
    succeeds(N1, "deploy --adopt -f app/compose.yaml");
    pass_time(CALM_MS);
    expect(lines(succeeds(N1, "git ls"), "failed.*a later deploy replaced this one"));
}
