/* SPDX-License-Identifier: Apache-2.0 */
/* Deploys from git, which nobody watches. */
#include "stage.h"

#include "runtime/container/container.h"

#define CHECKED "healthcheck: {test: [CMD, check], interval: 1s, start_period: 1m}"

enum {
    CALM_MS = 60000,
};

static int release, starts;

static void push(const char *variables, const char *keys)
{
    release++;
    cleanup_free char *text = str_printf(
        "services: {web: {image: 'web:%d', environment: {SERVICE: web, RELEASE: %d, %s}, %s}}\n"
        "volumes: {data: {}}\n",
        release, release, variables, keys);
    git_push("app", NULL, text);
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

/* --- rollbacks -------------------------------------------------------------------------------- */

#define RELEASE(n)                                                                                 \
    "services: {web: {image: 'web:" #n "', environment: {SERVICE: web, RELEASE: " #n "}}}\n"

static int64_t running_release(void)
{
    expect(running("web") == 1);
    return next_running("web", NULL)->does.release;
}

STAGED_RUN(git_keeps_a_rollback_until_a_commit_changes_the_stack)
{
    form_cluster_of(1);
    git_push("app", NULL, RELEASE(1));
    succeeds(N1, "git add app https://git.test/app");
    git_push("app", NULL, RELEASE(2));
    succeeds(N1, "git sync app");
    succeeds(N1, "rollback app");
    succeeds(N1, "restart app");
    git_push("app", NULL, RELEASE(2) "--- README\nAnother stack has changed.\n");
    expect(lines(succeeds(N1, "git sync app"), "rolled back to commit 0001000"));
    pass_time(CALM_MS);
    expect(running_release() == 1);
    expect(lines(succeeds(N1, "git ls"), "0001000 +rolled back"));
    expect(lines(succeeds(N1, "ls"), "app.web.*0001000"));
    expect(lines(succeeds(N1, "status"), "the stack was rolled back"));
    succeeds(N1, "git sync --force app");
    pass_time(CALM_MS);
    expect(running_release() == 2);
    succeeds(N1, "rollback app");
    git_push("app", NULL, RELEASE(1)); /* a revert, which changes no service */
    expect(lines(succeeds(N1, "git sync app"), "app is at commit 0004000"));
    git_push("app", NULL, RELEASE(2));
    succeeds(N1, "git sync app");
    pass_time(CALM_MS);
    expect(running_release() == 2);
}

STAGED_RUN(git_does_not_repeat_a_failed_release_for_an_unrelated_commit)
{
    add_source(CHECKED);
    push("DOES: fail", CHECKED);
    pass_time(CALM_MS);
    programs_on_start = count_starts;
    release--;
    push("DOES: fail", CHECKED);
    pass_time(CALM_MS);
    expect(starts == 0 && lines(exits(1, N1, "status"), "app.web was rolled back"));
}

/* --- images that CI builds -------------------------------------------------------------------- */

static void add_source_of(const char *text)
{
    form_cluster_of(1);
    git_push("app", NULL, text);
    succeeds(N1, "git add --interval 20s app https://git.test/app");
}

STAGED_RUN(git_waits_for_the_image_of_a_commit)
{
    static const char file[] = "services: {web: {image: 'ci.test/web:${WHERRY_GIT_COMMIT}',"
                               " environment: {SERVICE: web, RELEASE: %d}}}\n";
    add_source_of(str_printf(file, 1));
    str_fill(world->missing_tag, sizeof(world->missing_tag),
             git_push("app", NULL, str_printf(file, 2)));
    pass_time(CALM_MS);
    expect(
        lines(succeeds(N1, "git ls"), "waiting.*has no image ci.test/web:%s", world->missing_tag));
    expect(lines(succeeds(N1, "status"), "waits for its image"));
    *world->missing_tag = '\0';
    pass_time(INT64_C(2) * CALM_MS);
    expect(running_release() == 2);
    str_fill(world->missing_tag, sizeof(world->missing_tag),
             git_push("app", NULL, str_printf(file, 3)));
    pass_time(INT64_C(50) * CALM_MS);
    expect(lines(exits(1, N1, "status"), "its last deploy failed.*has no image"));
}

STAGED_RUN(git_sync_deploys_a_new_image_under_latest_and_changes_nothing_else)
{
    add_source_of("services:\n"
                  "  web: {image: 'ci.test/web:latest', environment: {SERVICE: web}}\n"
                  "  db: {image: 'postgres:latest', environment: {SERVICE: db}}\n");
    succeeds(N1, "scale app.db=2");
    programs_on_start = count_starts;
    succeeds(N1, "git sync app");
    pass_time(CALM_MS);
    expect(starts == 0 && running("db") == 2);
    world->latest_pushes++;
    succeeds(N1, "git sync app");
    expect(starts == 1);
    succeeds(N1, "rollback app.web");
    succeeds(N1, "git sync app");
    pass_time(CALM_MS);
    expect(starts == 2 && lines(succeeds(N1, "git ls"), "rolled back"));
    world->latest_pushes++;
    succeeds(N1, "git sync app");
    expect(starts == 3);
}

STAGED_RUN(git_holds_a_commit_that_mounts_an_lfs_pointer)
{
    static const char files[] =
        "services: {web: {image: web, environment: {SERVICE: web}%s}}\n"
        "--- logo.png\nversion https://git-lfs.github.com/spec/v1\noid sha256:%064d\nsize 12345\n"
        "--- keys.env\nKEY=ENC[AES256_GCM,data:AA==,iv:AA==,tag:AA==,type:str]\n";
    add_source_of(str_printf(files, "", 0));
    git_push("app", NULL, str_printf(files, ", volumes: ['./keys.env:/keys.env:ro']", 0));
    succeeds(N1, "git sync app");
    expect(lines(succeeds(N1, "git ls"), "keys.env as sops has encrypted it"));
    git_push("app", NULL, str_printf(files, ", volumes: ['./logo.png:/logo.png:ro']", 0));
    expect(lines(exits(1, N1, "git sync app"), "LFS pointer of logo.png.*--force"));
    git_push("app", NULL,
             str_printf("configs: {logo: {file: logo.png}}\n%s",
                        str_printf(files, ", configs: [logo]", 0)));
    expect(lines(exits(1, N1, "git sync app"), "config logo .*LFS pointer of logo.png.*--force"));
}

/* --- work that a commit would cut off --------------------------------------------------------- */

static struct box *work;

static void slow_down_work(struct box *box)
{
    if (!box->does.runs_once)
        return;
    box->does.starts_ms = CALM_MS;
    work = box;
    starts++;
}

static void push_during_work(const char *variables, const char *keys)
{
    form_cluster_of(1);
    push(variables, keys);
    succeeds(N1, "git add --interval 10s app https://git.test/app");
    programs_on_start = slow_down_work;
    push(variables, keys);
    within(60, starts == 1);
    push(variables, keys);
    pass_time(CALM_MS - 10000);
    expect(starts == 1 && work->status == CONTAINER_RUNNING);
    expect(lines(wherry(N1, "status")->output, "commit 0003000 waits for .*app.web"));
}

STAGED_RUN(git_lets_a_job_finish_before_the_next_commit)
{
    push_during_work("DOES: once", "deploy: {mode: replicated-job}");
    within(30, starts == 2);
    expect(lines(succeeds(N1, "job runs --format {state} app.web"), "^succeeded$") == 2);
}

STAGED_RUN(git_lets_a_pre_start_step_finish_before_the_next_commit)
{
    push_during_work("", "pre_start: [{command: [migrate]}]");
    within(30, starts == 2);
}

STAGED_RUN(git_sync_with_force_does_not_wait_for_a_job)
{
    push_during_work("DOES: once", "deploy: {mode: replicated-job}");
    wherry_start(N1, "git sync --force app");
    within(8, starts == 2);
}

STAGED_RUN(rm_says_that_git_will_deploy_the_stack_again)
{
    add_source("");
    compose("other", "services: {web: {image: web}}");
    succeeds(N1, "deploy -f other/compose.yaml");
    expect(!lines(succeeds(N1, "rm other"), "git"));
    expect(lines(succeeds(N1, "rm app"), "next commit deploys it again.*'wherry git rm app'"));
}

STAGED_RUN(git_source_gets_more_rights_only_by_name)
{
    add_source("");
    succeeds(N1, "ui publish ui.test");
    succeeds(N1, "user invite --role deployer --stack app ann");
    succeeds(N1, "git set app --as ann");
    succeeds(N1, "git set app --interval 21s");
    expect(lines(succeeds(N1, "git ls"), "user ann"));
    expect(lines(succeeds(N1, "git webhook app"), "Secret"));
    expect(
        lines(succeeds(N1, "ui publish panel.test"), "https://panel.test/hooks/git/NAME for: app"));

    expect(lines(succeeds(N1, "user set --role viewer ann"), "git source app no longer deploys"));
    expect(lines(exits(2, N1, "git set app"), "--as NAME"));
    push("", "");
    pass_time(CALM_MS);
    expect(next_running("web", NULL)->does.release == 1);
    succeeds(N1, "user set --role deployer ann");
    within(90, serving("web") == 1 && next_running("web", NULL)->does.release == 2);

    expect(lines(succeeds(N1, "user rm ann"), "git source app no longer deploys"));
    expect(lines(exits(1, N1, "status"), "wherry git set app --as NAME"));
    expect(lines(exits(2, N1, "git set app"), "--as NAME"));
    succeeds(N1, "git set app --as :cluster");
    expect(lines(succeeds(N1, "cluster events"), "now has the rights of an admin"));
    expect(lines(succeeds(N1, "cluster events"), "webhook secret created"));
}
