/* SPDX-License-Identifier: Apache-2.0 */
/* What a tenant can and cannot do, and how it frees what counts against it. tests/tenant_rights.txt
 * says which run shows which line of the manual. */
#include "stage.h"

#define WEB(keys, top)                                                                             \
    "services: {web: {image: web, environment: {SERVICE: shop}, " keys "}}\n" top "\n"
#define EXTERNAL(network) "networks: {" network ": {external: true}}"
#define SUBNET(subnet)    "{ipam: {config: [{subnet: '" subnet "'}]}}"

enum {
    NOT_FOUND = 3,
    CONFLICT = 5,
    DENIED = 6,
};

static const char *as_tenant;

#define tenant(status, fmt, ...) exits(status, N1, "%s " fmt, as_tenant __VA_OPT__(, ) __VA_ARGS__)

static void begin(int nodes)
{
    form_cluster_of(nodes);
    as_tenant = str_printf(
        "-H 10.0.0.1 --token %s",
        must_succeed(user_command_run(N1, "token create -q --role deployer --stack shop")));
}

static const char *deploys(int status, const char *text)
{
    compose("shop", "%s", text);
    return tenant(status, "deploy --prune -f shop/compose.yaml");
}

static void admin_deploys(const char *stack, const char *text)
{
    compose(stack, "%s", text);
    succeeds(N1, "deploy -f %s/compose.yaml", stack);
}

STAGED_RUN(tenant_operates_its_own_stack)
{
    begin(1);
    deploys(0, WEB("command: [one]", ""));
    deploys(0, WEB("command: [two]", ""));
    tenant(0, "rollback shop");
    expect(lines(tenant(0, "inspect shop.web"), "\\<one\\>"));
    tenant(0, "exec shop.web true");
    tenant(0, "logs shop.web");
    tenant(0, "scale shop.web=2");
    within(30, serving("shop") == 2);
    tenant(0, "rm shop");
    within(30, running("shop") == 0);
    expect(lines(tenant(DENIED, "deploy -f shop/compose.yaml bank"), "it is limited to shop"));
}

STAGED_RUN(tenant_uses_no_secret_or_volume_of_others)
{
    static const char secret[] = WEB("secrets: [s]", "secrets: {s: {external: true, name: %s}}");
    begin(1);
    admin_deploys("bank", "services: {db: {image: db, secrets: [key], volumes: ['data:/d']}}\n"
                          "secrets: {key: {x-wherry: {generate: 20}}}\nvolumes: {data: {}}");
    succeeds(N1, "secret create smtp bank/compose.yaml");
    deploys(DENIED, str_printf(secret, "smtp"));
    deploys(DENIED, str_printf(secret, "bank_key"));
    deploys(DENIED, WEB("volumes: ['v:/v']", "volumes: {v: {external: true, name: bank_data}}"));
    deploys(0, WEB("volumes: ['v:/v'], networks: [n], secrets: [s], configs: [c]",
                   "volumes: {v: {name: shop_v1}}\nnetworks: {n: {name: shop_n1}}\n"
                   "secrets: {s: {name: shop_s1, x-wherry: {generate: 20}}}\n"
                   "configs: {c: {name: shop_c1, content: text}}"));
}

STAGED_RUN(tenant_does_not_join_the_network_of_standalone_containers)
{
    begin(1);
    succeeds(N1, "network create bridge");
    expect(lines(deploys(DENIED, WEB("networks: [bridge]", EXTERNAL("bridge"))),
                 "cannot join network bridge"));
}

STAGED_RUN(tenant_publishes_only_free_ports)
{
    static const int taken[] = {80, 443, 7400, 7401};
    begin(1);
    for (size_t i = 0; i < ARRAY_SIZE(taken); i++) {
        compose("shop", WEB("ports: ['%d:80']", ""), taken[i]);
        const struct user_command *deploy = wherry(N1, "%s deploy -f shop/compose.yaml", as_tenant);
        expect(deploy->status != 0 && lines(deploy->output, "%d/tcp is reserved", taken[i]));
    }
    deploys(0, WEB("ports: ['8080:80'], container_name: till", ""));
}

STAGED_RUN(tenant_starts_and_lists_its_backups_but_restores_none)
{
    begin(1);
    deploys(0, "services: {db: {image: db, environment: {SERVICE: shop.db},"
               " volumes: ['data:/named']}}\nvolumes: {data: {}}");
    admin_deploys(
        "bank",
        "services: {db: {image: db, volumes: ['files:/files']}}\n"
        "volumes: {files: {driver_opts: {type: nfs, o: addr=10.0.0.200, device: ':/files'}}}");
    pass_time(5000);
    succeeds(N1, "backup target set /server/backups --key-out /server/key --schedule off");
    expect(lines(wherry(N1, "backup now")->output, "of bank.db is not backed up"));
    expect(!lines(tenant(0, "backup now"), "bank|^state"));
    tenant(0, "backup now shop");
    expect(lines(tenant(0, "backup ls shop"), "shop_data"));
    tenant(DENIED, "volume restore --at latest shop_data");
}

STAGED_RUN(tenant_has_only_its_quota)
{
    begin(1);
    compose("shop", WEB("mem_limit: 512g, cpus: 1", ""));
    tenant(0, "plan -f shop/compose.yaml");
    succeeds(N1, "quota set shop tasks=2 memory=1g");
    tenant(DENIED, "plan -f shop/compose.yaml");
    deploys(0, WEB("deploy: {replicas: 2}", ""));
    tenant(DENIED, "scale shop.web=3");
    expect(lines(tenant(0, "quota ls"), "2 / 2"));
    expect(
        lines(tenant(0, "quota ls"), "^Shares of stack shop: networks 1 / 32, .*services 1 / 200"));
}

/* --- what counts against it ------------------------------------------------------------------- */

#define ON_N2 "deploy: {placement: {constraints: [node.hostname == n2]}}"

STAGED_RUN(tenant_lists_and_removes_its_unused_volumes)
{
    begin(2);
    admin_deploys("bank", "services: {db: {image: db, volumes: ['data:/d', /anonymous]}}\n"
                          "volumes: {data: {}}");
    succeeds(N1, "rm bank");
    succeeds(N1, "volume create shop_by_hand");
    deploys(0, WEB(ON_N2 ", volumes: ['a:/a', 'b:/b', /cache]", "volumes: {a: {}, b: {}}"));
    const char *listed = tenant(0, "volume ls -q");
    expect(lines(listed, ".") == 3 && lines(listed, "^(shop_[ab]|_shop.web.1.cache-.*)$") == 3);
    const char *anonymous = str_printf("%.*s", (int)strcspn(listed, "\n"), listed);
    tenant(CONFLICT, "volume rm shop_a");
    tenant(CONFLICT, "volume rm --node n2 %s", anonymous);
    tenant(DENIED, "volume rm --force --node n2 %s", anonymous);

    deploys(0, WEB(ON_N2 ", volumes: ['b:/b']", "volumes: {b: {}}"));
    within(60, lines(tenant(0, "volume old ls"), "^_shop.web.1.cache"));
    within(60, wherry(N1, "%s volume old rm %s", as_tenant, anonymous)->status == 0);
    tenant(0, "volume rm shop_a");
    tenant(0, "rm shop");
    within(60, lines(tenant(0, "volume ls"), "^shop_b ") == 1 && running("shop") == 0);
    within(60, wherry(N1, "%s volume rm shop_b", as_tenant)->status == 0);
    expect(!lines(tenant(0, "volume ls -q"), "."));

    listed = succeeds(N1, "volume ls -q");
    expect(lines(listed, ".") == 3 && !lines(listed, "^(shop_[ab]$|_shop)"));
    for (const char *at = listed; *at; at = strchr(at, '\n') + 1) {
        tenant(NOT_FOUND, "volume rm %.*s", (int)strcspn(at, "\n"), at);
        tenant(NOT_FOUND, "volume inspect %.*s", (int)strcspn(at, "\n"), at);
    }
}

STAGED_RUN(tenant_removes_its_unused_networks)
{
    begin(1);
    succeeds(N1, "network create shared");
    deploys(0, WEB("networks: [a, b]", "networks: {a: {}, b: {attachable: true}}"));
    admin_deploys("bank", "services: {db: {image: db, networks: [shop_b, own]}}\n"
                          "networks: {shop_b: {external: true}, own: {}}");
    tenant(DENIED, "network rm shop_a");
    deploys(0, WEB("", ""));
    expect(lines(tenant(0, "network ls"), "^shop_a "));
    within(60, wherry(N1, "%s network rm shop_a", as_tenant)->status == 0);
    expect(!lines(tenant(DENIED, "network rm shop_b"), "bank"));
    tenant(DENIED, "network rm shared");
    tenant(NOT_FOUND, "network rm bank_own");
}

static const char *deploys_config(int status, int version, int bytes)
{
    return deploys(
        status, str_printf(WEB("configs: [c]", "configs: {c: {content: '%0*d'}}"), bytes, version));
}

STAGED_RUN(tenant_gives_up_its_oldest_configs_for_a_new_one)
{
    static const char warning[] = "no longer roll back to the deploys that had them";
    begin(1);
    succeeds(N1, "quota set shop secrets=80k");
    for (int version = 1; version <= 8; version++) {
        expect(lines(deploys_config(0, version, 20000), warning) == (version > 4));
        pass_time(60000);
    }
    expect(lines(tenant(0, "events"), "version 4 of config shop_c removed to make room"));
    expect(lines(tenant(0, "history shop"), "^ *[0-9]+ ") == 4);
    /* What runs, and what a rollback returns to, are never given up. */
    deploys_config(DENIED, 9, 50000);
    tenant(0, "rollback shop 5");
}

STAGED_RUN(tenant_leaves_subnets_to_others)
{
    static const char large[] = WEB("", "networks: {default: " SUBNET("172.16.0.0/12") "}");
    begin(1);
    expect(lines(deploys(DENIED, large), "too large for a limited deployer"));
    expect(lines(deploys(DENIED, WEB("networks: [a]", "networks: {a: {enable_ipv6: true, ipam: "
                                                      "{config: [{subnet: 'fd00::/16'}]}}}")),
                 "too large for a limited deployer"));
    deploys(0, WEB("networks: [a, b]",
                   "networks: {a: " SUBNET("10.1.0.0/16") ", b: " SUBNET("10.2.0.0/16") "}"));
    deploys(DENIED, WEB("networks: [c]", "networks: {c: " SUBNET("10.3.0.0/24") "}"));
    admin_deploys("shop", large);
    deploys(0, large);
}
