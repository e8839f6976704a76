/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every kind of named thing has an owner, which outlasts its stack and keeps other tenants out.
 *
 * A new table of the state needs a row in tables[], and a new kind of thing one in things[].
 */
#include "tests/unit/store/world.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/security/auth/image_rights.h"
#include "node/security/auth/rights.h"
#include "store/owner.h"

#define DIGEST       "sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define SPEC(json)   "'services': [{'name': 's', 'spec': {'replicas': 1, " json "}}]"
#define WEB(json)    SPEC("'image': 'web', " json)
#define SERVED(json) "'networks': ['default'], " WEB("'networks': [{'network': 'default'}], " json)
#define BUILT                                                                                      \
    SPEC("'image': 'bank-web', 'image_digest': 'docker.io/library/bank-web@" DIGEST "',"           \
         "'built': {'source': 'x'}")

enum {
    OF_CLUSTER = -1, /* a limited token can make no row of it */
    OF_STACK = -2,   /* its rows, or their names, say whose they are */
};

/* Otherwise it is one of the kinds that owner_of() finds there. */
static const struct {
    enum table table;
    int kind;
} tables[] = {
    {TABLE_CLUSTER, OF_CLUSTER},
    {TABLE_STACK, OF_STACK},
    {TABLE_SERVICE, OF_STACK},
    {TABLE_REVISION, OF_STACK},
    {TABLE_DEPLOY_RECORD, OF_STACK},
    {TABLE_TASK, OF_STACK},
    {TABLE_NODE, OF_CLUSTER},
    {TABLE_NETWORK, OWNED_NETWORK},
    {TABLE_VOLUME, OWNED_VOLUME},
    {TABLE_TOKEN, OF_CLUSTER},
    {TABLE_EVENT, OF_STACK},
    {TABLE_AUDIT_ENTRY, OF_STACK},
    {TABLE_REGISTRY, OF_CLUSTER},
    {TABLE_JOB_RUN, OF_STACK},
    {TABLE_CONTENT, OWNED_SECRET},
    {TABLE_DNS_RECORD, OF_CLUSTER},
    {TABLE_ISSUER, OF_CLUSTER},
    {TABLE_CERTIFICATE, OWNED_HOST},
    {TABLE_NOTIFIER, OF_CLUSTER},
    {TABLE_PUSHED, OWNED_IMAGE},
    {TABLE_HOST_PATH, OF_CLUSTER},
    {TABLE_SLOT_DATA, OF_STACK},
    {TABLE_DISK_REPORT, OF_CLUSTER},
    {TABLE_STORAGE_MARK, OF_CLUSTER},
    {TABLE_STACK_QUOTA, OF_CLUSTER},
    {TABLE_EGRESS_POLICY, OF_CLUSTER},
    {TABLE_OFFSITE_TARGET, OF_CLUSTER},
    {TABLE_OFFSITE_JOB, OWNED_VOLUME},
    {TABLE_OFFSITE_RESTORE, OF_CLUSTER},
    {TABLE_GIT_SOURCE, OF_STACK},
    {TABLE_GIT_STACK, OF_STACK},
    {TABLE_KEPT_NAME, OWNED_HOST},
};

/* The stack "bank" deploys @json, or if that is NULL, adds the config or secret @name. */
static const struct thing {
    enum owned_kind kind;
    const char *name;
    const char *json; /* with ' for " */
    const char *use;  /* by another; NULL: the same */
} things[] = {
    {OWNED_VOLUME, "bank_data", "'volumes': ['bank_data']", NULL},
    {OWNED_NETWORK, "bank_back", "'own_networks': [{'name': 'bank_back', 'full': true}]", NULL},
    {OWNED_CONFIG, "bank_site", NULL, NULL},
    {OWNED_SECRET, "bank_password", NULL, NULL},
    {OWNED_HOST, "bank.test", SERVED("'routes': [{'host': 'bank.test', 'port': 80}]"), NULL},
    {OWNED_PORT, "5432/tcp", SERVED("'ports': [{'published': 5432, 'target': 5432}]"), NULL},
    {OWNED_CONTAINER, "vault", WEB("'container_name': 'vault'"), NULL},
    {OWNED_ALIAS, "db in shared",
     WEB("'networks': [{'network': 'shared', 'full': true, 'aliases': ['db']}]"), NULL},
    {OWNED_IMAGE, "docker.io/library/bank-web:latest", BUILT, SPEC("'image': 'bank-web'")},
    {OWNED_IMAGE, "docker.io/library/bank-web:latest", BUILT,
     WEB("'pre_start': [{'image': 'bank-web', 'command': ['x']}]")},
};

static char *bank_only[] = {"bank"}, *shop_only[] = {"shop"};
static const struct caller bank = {
    .token = {.role = TOKEN_DEPLOYER, .stacks = bank_only, .stacks_n = 1}};
static const struct caller shop = {
    .token = {.role = TOKEN_DEPLOYER, .stacks = shop_only, .stacks_n = 1}};

static struct change_stack_deploy deploy_of(const char *stack, const char *json)
{
    struct change_stack_deploy change;
    cleanup_free char *text = str_printf("{'name': '%s', %s}", stack, json);
    struct err err;
    for (char *c = text; (c = strchr(c, '\''));)
        *c = '"';
    if (record_from_json(&change_stack_deploy_type, text, strlen(text), &change, &err) < 0)
        fail_msg("%s: %s", json, err.msg);
    return change;
}

static struct change_content_add content_of(char *stack, const struct thing *thing)
{
    return (struct change_content_add){
        .content = {.kind = thing->kind == OWNED_SECRET ? CONTENT_SECRET : CONTENT_CONFIG,
                    .base = (char *)(uintptr_t)thing->name,
                    .version = 1,
                    .stack = stack,
                    .key.data = BYTES("key")}};
}

/* Returns the reason of the refusal, or 0. */
static int try_to_use(struct world *w, const struct caller *caller, const struct thing *thing)
{
    char *stack = caller->token.stacks[0];
    struct err err = {0};
    const struct change_content_add add = content_of(stack, thing);
    cleanup_of(change_stack_deploy) struct change_stack_deploy deploy =
        deploy_of(stack, thing->use ?: thing->json ?: "'prune': false");
    const int rv = thing->json
                       ? rights_check_change(w->store, caller, CHANGE_STACK_DEPLOY, &deploy, &err)
                       : rights_check_change(w->store, caller, CHANGE_CONTENT_ADD, &add, &err);
    return rv < 0 ? (int)err.reason : 0;
}

static void remove_bank(struct world *w)
{
    cleanup_of(service) struct service row = {0};
    const bool has_service = store_find(w->store, TABLE_SERVICE, "bank.s", &row) == 0;
    must(w, CHANGE_STACK_REMOVE, &(struct change_stack_remove){.name = "bank"});
    if (has_service)
        must(w, CHANGE_SERVICE_REMOVE, &(struct change_service_remove){.service_id = row.id});
}

static struct world *begin(void **state, int level)
{
    world_setup(state);
    init_cluster(*state);
    must(*state, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = level});
    must(*state, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network.name = "shared"});
    return *state;
}

static void every_table_and_kind_is_covered(void **state)
{
    (void)state;
    for (int table = 0; table < TABLE_MAX; table++) {
        size_t i = 0;
        while (i < ARRAY_SIZE(tables) && (int)tables[i].table != table)
            i++;
        if (i == ARRAY_SIZE(tables))
            fail_msg("decide who owns the rows of %s", store_table_type((enum table)table)->name);
    }
    for (int kind = 0; owned_kind_names[kind]; kind++) {
        size_t i = 0;
        while (i < ARRAY_SIZE(things) && (int)things[i].kind != kind)
            i++;
        /* A claim refuses no deploy: see node/network/names_test.c. */
        if (i == ARRAY_SIZE(things) && kind != OWNED_DNS_NAME)
            fail_msg("add a %s to things[]", owned_kind_names[kind]);
    }
}

static void each_thing_is_for_its_own_stack_only(void **state)
{
    for (const struct thing *thing = things; thing < things + ARRAY_SIZE(things); thing++) {
        struct world *w = begin(state, LEVEL_KNOWN);
        const struct change_content_add add = content_of("bank", thing);
        cleanup_of(change_stack_deploy) struct change_stack_deploy deploy =
            deploy_of("bank", thing->json ?: "'prune': false");
        must(w, thing->json ? CHANGE_STACK_DEPLOY : CHANGE_CONTENT_ADD,
             thing->json ? (const void *)&deploy : &add);
        if (thing->json && thing->kind != OWNED_NETWORK) /* an unused one goes with its stack */
            remove_bank(w);
        assert_string_equal(owner_of(w->store, thing->kind, thing->name).stack, "bank");
        assert_int_equal(try_to_use(w, &shop, thing), REASON_NOT_OWNER);
        assert_int_equal(try_to_use(w, &bank, thing), 0);
        world_teardown(state);
    }
}

static void push(struct world *w, const char *repository)
{
    cleanup_free char *name = str_printf("%s@" DIGEST, repository);
    must(w, CHANGE_PUSHED_ADD,
         &(struct change_pushed_add){.manifest = {.name = name, .digest = DIGEST}});
}

static void images_get_their_owners_at_the_upgrade_and_when_they_are_pushed(void **state)
{
    static const char *const denied[] = {"bank-web", "bank/api:2", "n1.test:7480/bank/api",
                                         "bank:1", "wherry.invalid/built:bank.0123"};
    static const char *const allowed[] = {"bank-web:other", "tools/busybox", "ghcr.io/other/bank",
                                          "wherry.invalid/built@" DIGEST};
    struct world *w = begin(state, OWNER_LEVEL - 1);
    cleanup_of(change_stack_deploy) struct change_stack_deploy deploy = deploy_of("bank", BUILT);
    cleanup_of(image_rights) struct image_rights rights;
    struct err err;
    must(w, CHANGE_STACK_DEPLOY, &deploy);
    push(w, "docker.io/bank/api");
    assert_int_equal(store_count(w->store, TABLE_KEPT_NAME), 0);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
    push(w, "docker.io/library/bank");
    push(w, "docker.io/tools/busybox");
    image_rights_read(w->store, &shop, "shop", &rights);
    for (size_t i = 0; i < ARRAY_SIZE(denied); i++)
        assert_int_equal(image_rights_check(&rights, denied[i], &err), ERR_DENIED);
    for (size_t i = 0; i < ARRAY_SIZE(allowed); i++)
        assert_int_equal(image_rights_check(&rights, allowed[i], &err), 0);
    world_teardown(state);
}

static void a_tenant_cannot_say_that_an_image_was_built_for_it(void **state)
{
    struct world *w = begin(state, LEVEL_KNOWN);
    cleanup_of(change_stack_deploy) struct change_stack_deploy deploy = deploy_of("shop", BUILT);
    deploy.by_tenant = true;
    must(w, CHANGE_STACK_DEPLOY, &deploy);
    assert_int_equal(store_count(w->store, TABLE_KEPT_NAME), 0);
    world_teardown(state);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_table_and_kind_is_covered),
        cmocka_unit_test(each_thing_is_for_its_own_stack_only),
        cmocka_unit_test(images_get_their_owners_at_the_upgrade_and_when_they_are_pushed),
        cmocka_unit_test(a_tenant_cannot_say_that_an_image_was_built_for_it),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
