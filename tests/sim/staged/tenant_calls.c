/* SPDX-License-Identifier: Apache-2.0 */
/* A limited token calls every API method with the names of other stacks. */
#include "stage.h"

#include "node/api/api.h"

enum {
    JUDGED_MIN = 280,
    ROUTES_JUDGED_MIN = 150,
    SUCCEEDING_METHODS_MIN = 78,
};

static const char *create_tenant_token(const char *stacks)
{
    return must_succeed(user_command_run(
        N1, "token create -q --role deployer --domain tenant.test --stack %s", stacks));
}

/* It has one object of each kind. */
static void deploy_rich_stack(const char *stack, int release)
{
    compose(stack,
            "{services: {db: {image: 'db:%d', environment: {SERVICE: %s, PORT: 80},"
            "   volumes: ['db:/data', '/anonymous'], secrets: [password],"
            "   configs: [settings, common], networks: [default, common],"
            "   x-wherry: {egress: ['api.%s.test:443'],"
            "     ingress: {host: app.%s.test, port: 80, certificate: cluster}},"
            "   healthcheck: {test: [CMD, ready], interval: 3s}},"
            "  job: {image: job, deploy: {mode: replicated-job}, x-wherry: {schedule: '@yearly'}}},"
            " volumes: {db: {}}, configs: {settings: {content: of %s}, common: {external: true}},"
            " networks: {common: {external: true}},"
            " secrets: {password: {x-wherry: {generate: 16}}}}",
            release, stack, stack, stack, stack);
    succeeds(N1, "deploy -f %s/compose.yaml", stack);
}

static void form_shared_cluster(void)
{
    form_cluster_of(2);
    for (int machine = N1; machine <= N2; machine++) /* This starts its journal of events. */
        succeeds(machine, "docker GET /info -");
    succeeds(N1, "network create common");
    compose("common", "for all stacks");
    succeeds(N1, "config create common common/compose.yaml");
    deploy_rich_stack("shop", 1);
    deploy_rich_stack("shop", 2);
    deploy_rich_stack("tenant", 1);
    git_push("wiki", NULL,
             "services: {web: {image: web, environment: {SERVICE: wiki, PORT: 80},"
             " ports: ['8000:80']}}\n");
    succeeds(N1, "git add wiki https://git.test/wiki");
    succeeds(N1,
             "docker POST /images/create?fromImage=tool:1 - POST /containers/create?name=shop-box "
             "{\"Image\":\"tool:1\",\"Cmd\":[\"x\"],\"Env\":[\"SERVICE=box\"]} POST "
             "/containers/shop-box/start -");
    succeeds(N1, "secret key --stack shop");
    succeeds(N1, "quota set shop tasks=9");
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    succeeds(N1, "backup now");
    within(30, serving("wiki") == 1);
}

static void expect_no_violation(const char *token)
{
    for (int machine = N1; machine <= N2; machine++) {
        const char *judged =
            succeeds(machine, "tenant-calls %s %d twins", token, (int)world_below(1000));
        expect(strtol(judged, NULL, 10) >= JUDGED_MIN);
    }
}

STAGED_RUN(tenant_calls_neither_read_nor_change_other_stacks)
{
    form_shared_cluster();
    const char *token = create_tenant_token("tenant");
    pass_time(30000);
    const char *events = succeeds(N1, "cluster events -n 1 --json");
    expect_no_violation(token);
    expect(str_equal(events, succeeds(N1, "cluster events -n 1 --json")));
}

STAGED_RUN(tenant_calls_to_docker_and_the_registry_reach_no_other_stack)
{
    form_shared_cluster();
    const char *token = create_tenant_token("tenant");
    pass_time(30000);
    const char *events = succeeds(N1, "cluster events -n 1 --json");
    for (int machine = N1; machine <= N2; machine++) {
        const char *judged =
            succeeds(machine, "tenant-calls %s %d routes", token, (int)world_below(1000));
        expect(strtol(judged, NULL, 10) >= ROUTES_JUDGED_MIN);
    }
    expect(str_equal(events, succeeds(N1, "cluster events -n 1 --json")));
}

STAGED_RUN(tenant_calls_do_not_see_what_a_removed_stack_has_left)
{
    form_shared_cluster();
    compose("guest", "{services: {web: {image: web, networks: [n]}},"
                     " networks: {n: {name: shop_default, external: true}}}");
    succeeds(N1, "deploy -f guest/compose.yaml");
    succeeds(N1, "rm shop");
    expect(lines(succeeds(N1, "network ls"), "^shop_default"));
    expect_no_violation(create_tenant_token("tenant"));
}

static void deploy_troubled_stacks(void)
{
    compose("blog",
            "{services: {crash: {image: web, environment: {SERVICE: crash, DOES: fail}},"
            "  nowhere: {image: web, deploy: {placement: {constraints: [node.labels.a == b]}}},"
            "  path: {image: web, volumes: ['/srv/blog:/data']},"
            "  pair: {image: db, environment: {SERVICE: pair}, volumes: ['pair:/named'],"
            "    deploy: {placement: {constraints: [node.hostname != n2]}}},"
            "  far: {image: db, environment: {SERVICE: shop.db}, volumes: ['far:/named'],"
            "    deploy: {placement: {constraints: [node.hostname == n3]}}}},"
            " volumes: {far: {}, pair: {x-wherry: {copies: 2}}}}");
    succeeds(N1, "deploy -d -f blog/compose.yaml");
    succeeds(N1, "quota set hoard disk=1m");
    compose("hoard", "{services: {web: {image: web, environment: {SERVICE: hoard, DOES: hoard}}}}");
    succeeds(N1, "deploy -d -f hoard/compose.yaml");
    succeeds(N3,
             "docker POST /images/create?fromImage=tool:1 - POST /containers/create?name=shop-lost "
             "{\"Image\":\"tool:1\",\"Cmd\":[\"x\"],\"Env\":[\"SERVICE=orphan\",\"constraint:node=="
             "n3\"]} -");
    within(60, serving("shop.db") == 1 && serving("pair") == 1);
    pass_time(10000);
    succeeds(N1, "backup now blog");
    git_push("wiki", NULL, "services: {web: {no image}}\n");
    wherry(N1, "git sync wiki");
    wherry(N1, "git set wiki --branch gone");
    succeeds(N1, "quota set blog tasks=1");
}

/* Findings are made only of what is wrong. */
STAGED_RUN(tenant_calls_do_not_see_the_problems_of_other_stacks)
{
    static const char *const problems[] = {"tasks_failing",   "unschedulable", "volume_unavailable",
                                           "disk_quota",      "over_quota",    "git_deploy_failed",
                                           "git_poll_failed", "restoring"};
    form_shared_cluster();
    start_and_join(N3, N1);
    deploy_troubled_stacks();
    const char *token = create_tenant_token("tenant");
    const char *far = str_copy(next_running("shop.db", NULL)->id);
    machine_cut_power(N3);
    succeeds(N1, "volume restore -d blog_far --at latest");
    pass_time(180000);
    const char *status = wherry(N1, "status --json")->output;
    for (size_t i = 0; i < ARRAY_SIZE(problems); i++)
        expect(lines(status, "\"%s\"", problems[i]));
    expect_no_violation(token);
    const char *const on_n3[] = {far, "shop-lost"};
    for (size_t i = 0; i < ARRAY_SIZE(on_n3); i++) {
        const char *said =
            wherry(N1, "-H 10.0.0.1 --token %s container diff %s", token, on_n3[i])->output;
        expect(lines(said, "no such container") && !lines(said, "n3"));
    }

    /* No other node takes the container of n3. */
    succeeds(N1, "node pause n1");
    succeeds(N1, "node pause n2");
    succeeds(N1, "node rm --yes --force n3");
    pass_time(30000);
    expect(lines(succeeds(N1, "docker GET /containers/shop-lost/json -"), "200 OK"));
    succeeds(N1, "tenant-calls %s 1 routes", token);
}

STAGED_RUN(tenant_halts_no_task_of_others_on_a_full_disk)
{
    form_cluster_of(1);
    compose("shop", "services: {web: {image: web, environment: {SERVICE: shop}}}");
    succeeds(N1, "deploy -f shop/compose.yaml");
    const char *token = create_tenant_token("tenant");
    world->machines[N1].disk_full = true;
    within(120, wherry(N1, "node label n1 at=%lld", (long long)world->now_ms)->status != 0);
    succeeds(N1, "tenant-calls %s 1", token);
    expect(running("shop") == 1);
    succeeds(N1, "stop shop");
    expect(running("shop") == 0);
}

STAGED_RUN(tenant_calls_notice_a_token_that_has_more_rights)
{
    form_shared_cluster();
    const char *found = exits(EXIT_TENANT_READS, N1, "tenant-calls %s 1",
                              create_tenant_token("tenant --stack shop --stack wiki"));
    expect(lines(found, "^task.list reveals shop") && lines(found, "^service.scale accepts"));
}

STAGED_RUN(tenant_calls_to_docker_notice_a_token_that_has_more_rights)
{
    form_shared_cluster();
    const char *found = exits(EXIT_TENANT_READS, N1, "tenant-calls %s 1 routes",
                              create_tenant_token("tenant --stack shop --stack wiki"));
    expect(lines(found, "^GET /containers/json reveals") &&
           lines(found, "^GET /containers/../json accepts"));
}

STAGED_RUN(tenant_calls_succeed_for_an_admin)
{
    size_t n;
    const struct verb *verbs = api_verbs(&n);
    int open = 0, succeeding = 0;
    form_shared_cluster();
    const char *results = succeeds(N1, "tenant-calls admin 1");
    for (size_t i = 0; i < n; i++) {
        if (!(verbs[i].flags & VERB_SCOPED))
            continue;
        if (!lines(results, "^%s ", verbs[i].name))
            stage_fail("%s needs a row in tenant_requests.c", verbs[i].name);
        open++;
        succeeding += lines(results, "^%s succeeds", verbs[i].name) > 0;
    }
    fprintf(stderr, "%d of %d methods succeed\n", succeeding, open);
    expect(succeeding >= SUCCEEDING_METHODS_MIN);
}

static const char *refusal_of(const char *token, const char *keys, const char *top)
{
    compose("blog", "{services: {web: {image: web, %s}}, %s}", keys, top);
    return exits(err_exit_status(ERR_EXISTS), N1,
                 "deploy -f blog/compose.yaml -H 10.0.0.1 --token %s", token);
}

STAGED_RUN(tenant_conflicts_name_only_the_stacks_of_the_token)
{
    static const char *const conflicts[][2] = {
        {"ports: ['8000:80']", ""},
        {"x-wherry: {ingress: 'http://www.test:80'}", ""},
        {"", "networks: {default: {ipam: {config: [{subnet: 172.28.1.0/24}]}}}"},
    };
    form_cluster_of(1);
    compose("shop", "{services: {web: {image: web, ports: ['8000:80'], environment: {PORT: 80},"
                    " x-wherry: {ingress: 'http://www.test:80'}}},"
                    " networks: {default: {ipam: {config: [{subnet: 172.28.0.0/16}]}}}}");
    succeeds(N1, "deploy -d -f shop/compose.yaml");
    const char *one =
        must_succeed(user_command_run(N1, "token create -q --role deployer --stack blog"));
    const char *both = must_succeed(
        user_command_run(N1, "token create -q --role deployer --stack blog --stack shop"));
    for (size_t i = 0; i < ARRAY_SIZE(conflicts); i++) {
        expect(lines(refusal_of(both, conflicts[i][0], conflicts[i][1]), "shop"));
        expect(!lines(refusal_of(one, conflicts[i][0], conflicts[i][1]), "shop"));
    }
}
