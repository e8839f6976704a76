/* SPDX-License-Identifier: Apache-2.0 */
/* The audit trail names who has changed or done what. See also tests/e2e/cluster/events.sh. */
#include "stage.h"

#define TRAIL "events --audit --format '{kind} {object} {text} <{by}>'"

/* Create a token, and return the options that make a command call n1 with it. */
static const char *as(const char *rights)
{
    const char *token = succeeds(N1, "token create -q %s", rights);
    return str_printf("-H 10.0.0.1 --token %.*s", (int)strcspn(token, "\n"), token);
}

static void deploy_on_n2(const char *stack)
{
    compose(stack, "services: {web: {image: web, environment: {SERVICE: web},"
                   " deploy: {placement: {constraints: [node.hostname == n2]}}}}");
    succeeds(N1, "deploy -f %s/compose.yaml", stack);
}

STAGED_RUN(audit_names_the_author_of_each_command)
{
    static const char *const typed[] = {
        "deploy -f shop/compose.yaml",
        "scale shop.web=2",
        "restart shop.web",
        "stop shop.web",
        "start shop.web",
        "node label n2 disk=ssd",
        "cluster set rebalance=off",
        "cluster key rotate",
        "cluster lock on",
        "cluster lock key",
        "token create --role viewer eyes",
        "token rotate eyes",
        "token rm eyes",
        "secret create password shop/compose.yaml",
        "secret rm password",
        "secret key",
        "secret key --stack shop",
        "network dns add printer.lan A 192.0.2.1",
        "network egress set shop internet",
        "image registry set --plain-http 10.0.0.9:5000",
        "ingress set --trust 10.0.0.0/8",
        "node pause n2",
        "node activate n2",
        "cluster ca rotate",
        "git add app https://git.test/app",
        "git pause app",
        "git resume app",
        "git sync app",
        "network create lan",
        "network rm lan",
        "volume create --node n2 spare",
        "volume rm --node n2 spare",
        "container run -d --node n2 --name box tool:1 x",
        "container pause --node n2 box",
        "container resume --node n2 box",
        "container stop --node n2 box",
        "container rm --node n2 box",
        "rm shop",
    };
    form_cluster_of(2);
    const char *ann = as("ann");
    compose("shop", "services: {web: {image: web}}");
    git_push("app", NULL, "services: {web: {image: web}}\n");
    for (size_t i = 0; i < ARRAY_SIZE(typed); i++) {
        const int before = lines(succeeds(N1, TRAIL), "<token ann>$");
        succeeds(N1, "%s %s", ann, typed[i]);
        pass_time(500);
        if (lines(succeeds(N1, TRAIL), "<token ann>$") == before)
            stage_fail("'%s' is not in the audit trail", typed[i]);
    }
    const char *trail = succeeds(N2, TRAIL);
    expect(lines(trail, "^container box paused on n2 <") == 1);
    expect(lines(trail, "^node n1 unlock key read <") == 1);
    expect(lines(trail, "^stack app deployed.* <token git.app>$"));
    expect(!lines(trail, "<>$"));
}

STAGED_RUN(audit_names_the_maker_of_a_login_and_has_no_runs_of_jobs)
{
    form_cluster_of(2);
    deploy_on_n2("shop");
    const char *ann = as("ann");
    as("anna");
    const char *login = succeeds(N1, "%s token create -q ui-1", ann);
    succeeds(N2, "browser %.*s service.act {\"name\":\"shop.web\",\"action\":\"restart\"}",
             (int)strcspn(login, "\n"), login);
    compose("app", "services: {job: {image: job, environment: {DOES: once},"
                   " deploy: {mode: replicated-job}, x-wherry: {schedule: '* * * * *'}}}");
    succeeds(N1, "deploy -f app/compose.yaml");
    const char *before = succeeds(N1, TRAIL);
    pass_time(INT64_C(7) * 60000);
    expect(lines(succeeds(N1, "events app.job"), "run [0-9]+ ") >= 7);
    expect(str_equal(succeeds(N1, TRAIL), before));

    expect(lines(succeeds(N1, "history shop.web"), "restarted +token ann via ui-1"));
    const char *hers = succeeds(N2, TRAIL " --filter by=ann");
    expect(lines(hers, "^service shop.web .*<token ann via ui-1>$") && !lines(hers, "root"));
    expect(!*succeeds(N2, TRAIL " --filter by=an"));
    expect(lines(succeeds(N2, TRAIL " --filter by=ann shop"), "^") == lines(hers, " shop"));
}

STAGED_RUN(audit_shows_a_limited_token_only_its_stacks)
{
    form_cluster_of(2);
    deploy_on_n2("shop");
    deploy_on_n2("blog");
    const char *tenant = as("--role deployer --stack shop tenant");
    succeeds(N1, "container pause blog.web.1");
    succeeds(N1, "%s container pause shop.web.1", tenant);
    exits(err_exit_status(ERR_NOTFOUND), N1, "%s container resume blog.web.1", tenant);
    succeeds(N1, "node label n2 disk=ssd");
    pass_time(500);
    const char *own = succeeds(N1, "%s " TRAIL, tenant), *all = succeeds(N1, TRAIL);
    expect(lines(own, "^task shop.web.1 paused on n2 <token tenant>$") == 1);
    expect(lines(own, "^[a-z]+ shop[ .]") == lines(own, "^"));
    expect(lines(all, "^task blog.web.1 paused on n2 <.* on n1>$") == 1);
    expect(lines(all, "<token tenant>$") == 1);
}

STAGED_RUN(audit_records_later_what_was_done_without_a_leader)
{
    form_cluster_of(3);
    deploy_on_n2("shop");
    wires_cut_off(N2, true);
    pass_time(3000);
    succeeds(N2, "container pause shop.web.1");
    succeeds(N2, "container resume shop.web.1");
    succeeds(N2, "container pause shop.web.1");
    succeeds(N2, "container resume shop.web.1");
    pass_time(40000);
    expect(!lines(succeeds(N1, TRAIL), "paused"));
    wires_cut_off(N2, false);
    within(60, lines(succeeds(N1, TRAIL), "resumed on n2") == 2);
    pass_time(20000);
    expect(lines(succeeds(N3, TRAIL), "^task shop.web.1 paused on n2") == 2);
}

STAGED_RUN(audit_records_a_repeated_action_once_a_minute)
{
    form_cluster_of(1);
    succeeds(N1, "cluster lock on");
    succeeds(N1, "cluster lock key");
    succeeds(N1, "cluster lock key");
    pass_time(61000);
    expect(lines(succeeds(N1, TRAIL), "unlock key read") == 1);
    succeeds(N1, "cluster lock key");
    within(5, lines(succeeds(N1, TRAIL), "unlock key read") == 2);
}
