/* SPDX-License-Identifier: Apache-2.0 */
/* A token for the stack "shop" tries to get at the names of others. */
#include "stage.h"

#define WEB(keys, top) "services: {web: {image: web, " keys "}}\n" top "\n"
#define SHARED         "networks: {shared: {external: true}}"

enum {
    EXISTS = 4,
    DENIED = 6,
};

static const char *token;

static void begin_with_tenant(void)
{
    form_cluster_of(1);
    token = must_succeed(user_command_run(N1, "token create -q --role deployer --stack shop"));
}

/* The plan must end as the deploy does. */
static const char *tenant_deploys(int status, const char *text)
{
    compose("shop", "%s", text);
    exits(status, N1, "-H 10.0.0.1 --token %s plan -f shop/compose.yaml", token);
    return exits(status, N1, "-H 10.0.0.1 --token %s deploy -f shop/compose.yaml", token);
}

static const char *admin_deploys(int status, const char *stack, const char *text)
{
    compose(stack, "%s", text);
    return exits(status, N1, "deploy -f %s/compose.yaml", stack);
}

STAGED_RUN(owners_a_tenant_creates_only_names_of_its_own_stack)
{
    static const char *const files[] = {
        WEB("volumes: ['v:/v']", "volumes: {v: {name: pgdata}}"),
        WEB("networks: [n]", "networks: {n: {name: crm_default}}"),
        WEB("secrets: [s]", "secrets: {s: {name: smtp, x-wherry: {generate: 20}}}"),
        WEB("configs: [c]", "configs: {c: {name: crm_site, content: text}}"),
    };
    begin_with_tenant();
    for (size_t i = 0; i < ARRAY_SIZE(files); i++)
        expect(lines(tenant_deploys(DENIED, files[i]), "begin it with 'shop_'"));
    admin_deploys(0, "shop", files[0]);
    tenant_deploys(0, files[0]);
}

STAGED_RUN(owners_a_volume_keeps_its_stack_when_that_is_removed)
{
    begin_with_tenant();
    admin_deploys(0, "shop_prod", WEB("volumes: ['data:/v']", "volumes: {data: {}}"));
    succeeds(N1, "rm shop_prod");
    tenant_deploys(DENIED, WEB("volumes: ['prod_data:/v']", "volumes: {prod_data: {}}"));
    tenant_deploys(0, WEB("volumes: ['my_data:/v']", "volumes: {my_data: {}}"));
    succeeds(N1, "rm shop");
    tenant_deploys(0, WEB("volumes: ['my_data:/v']", "volumes: {my_data: {}}"));
}

STAGED_RUN(owners_a_tenant_mounts_a_volume_that_was_created_for_its_stack)
{
    static const char file[] = WEB("volumes: ['v:/v']", "volumes: {v: {external: true, name: %s}}");
    begin_with_tenant();
    succeeds(N1, "volume create shop_data");
    succeeds(N1, "volume create shop_prod_data");
    tenant_deploys(0, str_printf(file, "shop_data"));
    tenant_deploys(DENIED, str_printf(file, "shop_prod_data"));
    admin_deploys(0, "shop", str_printf(file, "shop_prod_data"));
    tenant_deploys(0, str_printf(file, "shop_prod_data"));
}

STAGED_RUN(owners_a_new_stack_does_not_land_in_the_volume_of_a_tenant)
{
    begin_with_tenant();
    tenant_deploys(0, WEB("volumes: ['prod_data:/v']", "volumes: {prod_data: {}}"));
    expect(lines(
        admin_deploys(EXISTS, "shop_prod", WEB("volumes: ['data:/v']", "volumes: {data: {}}")),
        "shop_prod_data: it belongs to stack shop"));
    admin_deploys(
        0, "shop_prod",
        WEB("volumes: ['shop_prod_data:/v']", "volumes: {shop_prod_data: {external: true}}"));
}

STAGED_RUN(owners_a_tenant_takes_no_names_in_a_shared_network)
{
    begin_with_tenant();
    succeeds(N1, "network create shared");
    admin_deploys(
        0, "infra",
        "services: {postgres: {image: db, container_name: bank, networks: [shared]}}\n" SHARED);
    tenant_deploys(DENIED, WEB("networks: {shared: {aliases: [Postgres]}}", SHARED));
    tenant_deploys(DENIED, WEB("networks: {shared: {aliases: [n1]}}", SHARED));
    tenant_deploys(DENIED, WEB("networks: {shared: {aliases: [api.pay.test]}}", SHARED));
    tenant_deploys(DENIED, WEB("networks: [shared], x-wherry: {names: [api.pay.test]}", SHARED));
    tenant_deploys(DENIED, WEB("container_name: bank", ""));
    tenant_deploys(
        0, WEB("networks: {default: {aliases: [api.pay.test]}, shared: {aliases: [own]}}", SHARED));
}

#define DECLARES(keys) WEB("networks: [n]", "networks: {n: {" keys "}}")

STAGED_RUN(owners_a_stack_joins_a_network_that_another_has_declared_first)
{
    form_cluster_of(1);
    admin_deploys(0, "proxy", DECLARES("name: web"));
    admin_deploys(EXISTS, "blog", DECLARES("name: web, internal: true"));
    expect(lines(admin_deploys(0, "blog", DECLARES("name: web")), "web belongs to stack proxy"));
    succeeds(N1, "rm proxy");
    pass_time(30000);
    expect(!lines(admin_deploys(0, "blog", DECLARES("name: web")), "belongs to"));
    expect(lines(admin_deploys(0, "proxy", DECLARES("name: web")), "web belongs to stack blog"));
}

STAGED_RUN(owners_a_tenant_shares_no_network_by_declaring_it)
{
    begin_with_tenant();
    admin_deploys(0, "proxy", DECLARES("name: web"));
    expect(!lines(tenant_deploys(DENIED, DECLARES("name: web")), "proxy"));
    admin_deploys(EXISTS, "shop", DECLARES("name: web"));
    tenant_deploys(0, DECLARES("name: shop_front"));
    admin_deploys(EXISTS, "blog", DECLARES("name: shop_front"));
}

STAGED_RUN(owners_a_removed_stack_keeps_its_host_names_and_ports)
{
    static const char *const files[] = {
        WEB("x-wherry: {ingress: 'http://bank.test:80'}", ""),
        WEB("ports: ['5432:5432']", ""),
        WEB("container_name: vault", ""),
        WEB("networks: {shared: {aliases: [Ledger]}}", SHARED),
    };
    begin_with_tenant();
    succeeds(N1, "network create shared");
    admin_deploys(0, "bank",
                  WEB("x-wherry: {ingress: 'http://bank.test:80'}, ports: ['5432:5432'],"
                      " container_name: vault, networks: {shared: {aliases: [ledger]}}",
                      SHARED));
    succeeds(N1, "rm bank");
    for (size_t i = 0; i < ARRAY_SIZE(files); i++)
        expect(lines(tenant_deploys(DENIED, files[i]), "belongs to another stack"));
    admin_deploys(0, "shop", files[0]);
    tenant_deploys(0, files[0]);
    admin_deploys(0, "bank", WEB("", ""));
    tenant_deploys(0, files[1]);
}

STAGED_RUN(owners_a_token_serves_only_its_domains_and_nobody_else_does)
{
    static const char site[] = WEB("x-wherry: {ingress: 'http://%s:80'}", "");
    begin_with_tenant();
    succeeds(N1, "token create --role deployer --stack ann --domain Ann.Test.");
    expect(lines(tenant_deploys(DENIED, str_printf(site, "www.ann.test")), "reserved"));
    tenant_deploys(0, str_printf(site, "joann.test"));
    token = must_succeed(user_command_run(
        N1, "token create -q --role deployer --stack shop --domain *.shop.ann.test"));
    expect(lines(tenant_deploys(DENIED, str_printf(site, "free.test")),
                 "outside the domains that this token may use"));
    tenant_deploys(DENIED, str_printf(site, "*.ann.test"));
    tenant_deploys(0, str_printf(site, "shop.ann.test"));
    expect(lines(succeeds(N1, "token ls"), "shop at shop.ann.test"));
}

static const char *with_many(const char *section, const char *format, int n)
{
    struct buf text = BUF_INIT;
    buf_printf(&text, "services: {web: {image: web, deploy: {replicas: 0}, %s: [", section);
    for (int i = 0; i < n; i++)
        buf_printf(&text, "x%d, ", i);
    buf_printf(&text, "]}}\n%s:\n", section);
    for (int i = 0; i < n; i++)
        buf_printf(&text, "  x%d: %s\n", i, format);
    return text.data;
}

STAGED_RUN(owners_a_tenant_has_only_a_share_of_subnets_and_secrets)
{
    const char *large = str_printf("{content: '%0*d'}", 200000, 0);
    begin_with_tenant();
    tenant_deploys(0, with_many("networks", "{}", 20));
    succeeds(N1, "quota set shop networks=20 secrets=512k");
    expect(lines(tenant_deploys(DENIED, with_many("networks", "{}", 21)), "networks 21 .quota 20"));
    expect(lines(tenant_deploys(DENIED, with_many("configs", large, 3)), "secrets 586 KiB"));
    expect(lines(succeeds(N1, "quota ls"), "networks 20 / 20, secrets 0"));
    succeeds(N1, "quota rm shop");
    expect(lines(tenant_deploys(DENIED, WEB("ports: ['9000-9200:9000-9200']", "")),
                 "default limits of stack shop: ports 201"));
    succeeds(N1, "quota set shop ports=201");
    tenant_deploys(0, WEB("ports: ['9000-9200:9000-9200']", ""));
}
