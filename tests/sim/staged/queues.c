/* SPDX-License-Identifier: Apache-2.0 */
/* Places that tenants share: nobody gets all, a wait is explained, and it can be canceled. */
#include "stage.h"

#define WEB(variables, keys)                                                                       \
    "services: {web: {image: web, environment: {SERVICE: '${COMPOSE_PROJECT_NAME}'" variables      \
    "}" keys "}}\n"
#define GOOD        WEB("", "")
#define NEVER_READY WEB(", DOES: hang", ", healthcheck: {test: [CMD, check], start_period: 9m}")
#define HANGS       GOOD "--- HANG\n"

static const char *as(const char *stacks)
{
    return str_printf(
        "-H 10.0.0.1 --token %s",
        must_succeed(user_command_run(N1, "token create -q --role deployer %s", stacks)));
}

/* The tenant with the stacks a0 to a7. */
static const char *as_greedy(void)
{
    return as("--stack a0 --stack a1 --stack a2 --stack a3 --stack a4 --stack a5 --stack a6 "
              "--stack a7");
}

static void add_sources(const char *who, int n, const char *text)
{
    git_push("greedy", NULL, text);
    for (int i = 0; i < n; i++) {
        succeeds(N1, "%s git add --detach a%d https://git.test/greedy", who, i);
        within(20, !lines(succeeds(N1, "git ls"), "waits for a poll"));
    }
}

static void another_tenant_deploys(void)
{
    git_push("shop", NULL, GOOD);
    succeeds(N1, "%s git add --detach shop https://git.test/shop", as("--stack shop"));
    within(20, serving("shop") == 1);
}

STAGED_RUN(queues_need_no_place_for_a_deploy_that_waits_for_health)
{
    form_cluster_of(1);
    add_sources(as_greedy(), 6, NEVER_READY);
    within(30, lines(succeeds(N1, "git ls"), "deploying.*waits for its services") == 6);
    another_tenant_deploys();
    expect(lines(succeeds(N1, "cancel a0"), "already applied, so its rollout goes on"));
    pass_time(10000);
    expect(running("a0") == 1);
}

STAGED_RUN(queues_give_one_token_only_its_share_of_the_deploys_from_git)
{
    form_cluster_of(2);
    const char *greedy = as_greedy();
    add_sources(greedy, 6, HANGS);
    another_tenant_deploys();
    const char *list = succeeds(N2, "git ls");
    expect(lines(list, "^a[012] .* deploying") == 3);
    expect(lines(list, "^a[345] .* pending .*waits for other deploys of the same source") == 3);
    expect(lines(succeeds(N2, "%s status", greedy), "commit .* waits for other deploys") == 3);

    expect(lines(succeeds(N2, "%s cancel a3", greedy), "Canceled the deploy of commit"));
    expect(lines(succeeds(N2, "cancel a0"), "Canceled the deploy of commit"));
    within(20, lines(succeeds(N2, "git ls"), "^a4 .* deploying"));
    pass_time(120000);
    list = succeeds(N1, "git ls");
    expect(lines(list, "^a[03] .* canceled") == 2 && lines(list, "^a5 .* pending"));
    expect(lines(succeeds(N1, "status"), "deploy of commit .* was canceled") == 2);
    expect(lines(succeeds(N1, "cancel a0"), "Nothing to cancel"));
}

STAGED_RUN(queues_hide_the_deploys_of_others_from_a_tenant)
{
    form_cluster_of(1);
    add_sources(as_greedy(), 3, HANGS);
    for (int i = 0; i < 3; i++)
        succeeds(N1, "git add --detach secret%d https://git.test/greedy", i);
    within(20, lines(succeeds(N1, "git ls"), " deploying") == 6);
    const char *shop = as("--stack shop");
    git_push("shop", NULL, GOOD);
    struct user_command *add = wherry_start(N1, "%s git add shop https://git.test/shop", shop);
    within(20, lines(succeeds(N1, "%s git ls", shop), "waits for other deploys from git"));
    const char *status = succeeds(N1, "%s status", shop);
    expect(lines(status, "waits for other deploys") == 1);
    expect(!lines(status, "secret[0-9]| a[0-9]([^0-9a-f]|$)")); /* the cluster's ID may begin so */
    exits(err_exit_status(ERR_NOTFOUND), N1, "%s cancel secret0", shop);
    pass_time(15000);
    expect(running("shop") == 0);
    succeeds(N1, "cancel secret0");
    const struct user_command *added = wherry_await(add);
    expect(added->status == 0 && lines(added->output, "^shop: waits for other deploys from git"));
}

STAGED_RUN(queues_give_one_token_only_its_share_of_the_polls)
{
    form_cluster_of(1);
    const char *greedy = as_greedy();
    for (int i = 0; i < 8; i++)
        succeeds(N1, "%s git add --detach a%d https://git.test/hang%d", greedy, i, i);
    expect(lines(succeeds(N1, "git ls"), "waits for a poll of the repository") == 8);
    another_tenant_deploys();
}
