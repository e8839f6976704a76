/* SPDX-License-Identifier: Apache-2.0 */
/* 'wherry run SERVICE' while others deploy, stop or remove things in its stack. */
#include "stage.h"

#define PLAIN "{name: app, services: {web: {image: 'web:2'}}}"

static struct user_command *start_one_off(void)
{
    form_cluster_of(1);
    compose(".", "name: app\n"
                 "services:\n"
                 "  web: {image: web, depends_on: [db], networks: [back], configs: [settings], "
                 "secrets: [password]}\n"
                 "  db: {image: db, environment: {SERVICE: db}, networks: [back]}\n"
                 "  old: {image: old, environment: {SERVICE: old}}\n"
                 "networks: {back: {}}\n"
                 "configs: {settings: {content: text}}\n"
                 "secrets: {password: {x-wherry: {generate: 16}}}");
    succeeds(N1, "deploy");
    struct user_command *run =
        wherry_start(N1, "run --service -e SERVICE=job -e DOES=once -e STARTS_MS=90000 web");
    within(30, running("job") == 1);
    pass_time(3000);
    return run;
}

STAGED_RUN(a_one_off_command_outlasts_a_prune_with_all_that_it_uses)
{
    struct user_command *run = start_one_off();
    expect(!lines(succeeds(N1, "plan --exit-code"), "--prune"));
    expect(!lines(succeeds(N1, "deploy"), "--prune"));
    succeeds(N1, "plan --prune --exit-code");
    succeeds(N1, "deploy --prune --strict");

    compose(".", PLAIN);
    expect(lines(succeeds(N1, "deploy --prune --strict"), "app.db is kept because"));
    expect(running("job") == 1 && running("db") == 1 && running("old") == 0);
    expect(lines(succeeds(N1, "network ls"), "app_back"));
    expect(lines(succeeds(N1, "config ls"), "app_settings"));
    expect(lines(succeeds(N1, "secret ls"), "app_password"));
    expect(wherry_await(run)->status == 0);
    succeeds(N1, "deploy --prune");
    expect(running("db") == 0);
}

STAGED_RUN(a_one_off_command_outlasts_a_prune_from_git)
{
    struct user_command *run = start_one_off();
    git_push("app", NULL, PLAIN);
    succeeds(N1, "git add --adopt --prune app https://git.test/app");
    within(60, running("old") == 0);
    expect(running("job") == 1);
    expect(wherry_await(run)->status == 0);
}

STAGED_RUN(a_one_off_command_says_that_it_was_removed)
{
    struct user_command *run = start_one_off();
    succeeds(N1, "rm app");
    expect(lines(wherry_await(run)->output, "app.web-run-.* was removed by "));
    expect(run->status == 3);
    expect(!lines(run->output, "node was lost|no such"));
}

STAGED_RUN(a_one_off_command_says_that_it_was_stopped)
{
    struct user_command *run = start_one_off();
    const char *job = succeeds(N1, "job ls -q");
    succeeds(N1, "job stop %.*s", (int)strcspn(job, "\n"), job);
    expect(lines(wherry_await(run)->output, "app.web-run-.* was stopped by "));
    expect(!lines(run->output, "node was lost|no such"));
    within(30, !lines(succeeds(N1, "ls"), "web-run"));
}

/* The job leaves the state before its node has removed its container. */
STAGED_RUN(a_one_off_command_with_rm_leaves_its_volume_unused)
{
    form_cluster_of(3);
    const int leader = leading_machine(N1), slow = (leader + 1) % 3;
    for (int64_t sync_ms = 0; sync_ms <= 200; sync_ms += 40) {
        world->machines[slow].sync_ms = sync_ms;
        succeeds(leader, "run --rm --node n%d -e DOES=once -v scratch:/data tool:1", slow + 1);
        succeeds(leader, "volume rm scratch");
    }
}
