/* SPDX-License-Identifier: Apache-2.0 */
/* Networks of other stacks: who may join them, and what happens when their stack goes. */
#include "tests/unit/store/world.h"

#include "node/security/auth/rights.h"
#include "store/network/cluster_network.h"

static char *shop[] = {"shop"};
static const struct caller admin = {.token = {.role = TOKEN_ADMIN}};
static const struct caller deployer = {.token = {.role = TOKEN_DEPLOYER}};
static const struct caller shop_deployer = {
    .token = {.role = TOKEN_DEPLOYER, .stacks = shop, .stacks_n = 1}};

static struct attachment in_web = {.network = "web", .full = true};
static struct deploy_service service = {
    .name = "s", .spec = {.image = "i", .replicas = 1, .networks = &in_web, .networks_n = 1}};

/* A stack with one service in the network "web". It defines @own, unless that is NULL. */
static struct change_stack_deploy stack_of(char *name, struct deploy_network *own)
{
    return (struct change_stack_deploy){.name = name,
                                        .project = "p",
                                        .services = &service,
                                        .services_n = 1,
                                        .own_networks = own,
                                        .own_networks_n = own != NULL};
}

static struct deploy_network web = {.name = "web", .full = true};

static void deploy(struct world *w, char *name, struct deploy_network *own)
{
    struct change_stack_deploy change = stack_of(name, own);
    must(w, CHANGE_STACK_DEPLOY, &change);
}

static int may(struct world *w, const struct caller *caller, struct deploy_network *own)
{
    struct change_stack_deploy change = stack_of("shop", own);
    struct err err;
    return rights_check_change(w->store, caller, CHANGE_STACK_DEPLOY, &change, &err);
}

static void remove_stack(struct world *w, char *name)
{
    cleanup_free char *title = str_printf("%s.s", name);
    cleanup_of(service) struct service row = get_service(w, title);
    must(w, CHANGE_STACK_REMOVE, &(struct change_stack_remove){.name = name});
    must(w, CHANGE_SERVICE_REMOVE, &(struct change_service_remove){.service_id = row.id});
}

/* 0: there is no such network. */
static int64_t id_of_web(struct world *w)
{
    cleanup_of(network) struct network network = {0};
    store_find(w->store, TABLE_NETWORK, "web", &network);
    return network.id;
}

static int setup(void **state)
{
    world_setup(state);
    init_cluster(*state);
    return 0;
}

static void raise_level(struct world *w)
{
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
}

static void joining_needs_attachable_until_all_nodes_are_upgraded(void **state)
{
    struct world *w = *state;
    struct change_stack_deploy joins = stack_of("shop", NULL);
    deploy(w, "proxy", &web);
    refused(w, CHANGE_STACK_DEPLOY, &joins, ERR_DENIED, "belongs to another stack");
    raise_level(w);
    must(w, CHANGE_STACK_DEPLOY, &joins);
}

static void a_limited_token_joins_only_what_it_was_given(void **state)
{
    struct world *w = *state;
    raise_level(w);
    assert_int_equal(may(w, &shop_deployer, NULL), ERR_INVALID);
    deploy(w, "proxy", &web);
    assert_int_equal(may(w, &admin, NULL), 0);
    assert_int_equal(may(w, &deployer, NULL), 0);
    assert_int_equal(may(w, &shop_deployer, NULL), ERR_DENIED);
    deploy(w, "shop", NULL);
    assert_int_equal(may(w, &shop_deployer, NULL), 0);
}

static void a_limited_token_joins_an_attachable_network(void **state)
{
    struct world *w = *state;
    raise_level(w);
    deploy(w, "proxy", &(struct deploy_network){.name = "web", .full = true, .attachable = true});
    assert_int_equal(may(w, &shop_deployer, NULL), 0);
}

static void a_network_in_use_outlives_its_stack(void **state)
{
    struct world *w = *state;
    struct change_network_remove removal = {.name = "web"};
    raise_level(w);
    deploy(w, "proxy", &web);
    deploy(w, "blog", NULL);
    const int64_t id = id_of_web(w);
    remove_stack(w, "proxy");
    assert_int_equal(id_of_web(w), id);
    assert_int_equal(may(w, &shop_deployer, NULL), ERR_DENIED);
    assert_int_equal(may(w, &shop_deployer, &web), ERR_DENIED);
    refused(w, CHANGE_NETWORK_REMOVE, &removal, ERR_CONFLICT, "in use by blog.s");
    deploy(w, "proxy", &web);
    assert_int_equal(id_of_web(w), id);
    refused(w, CHANGE_NETWORK_REMOVE, &removal, ERR_DENIED, "belongs to a stack");
    remove_stack(w, "proxy");
    remove_stack(w, "blog");
    must(w, CHANGE_NETWORK_REMOVE, &removal);
    deploy(w, "proxy", &web);
    remove_stack(w, "proxy");
    assert_int_equal(id_of_web(w), 0);
}

static void the_cluster_network_is_not_for_limited_deployers(void **state)
{
    struct world *w = *state;
    struct deploy_network same = {.name = CLUSTER_NETWORK, .full = true, .attachable = true};
    struct err err;
    raise_level(w);
    assert_int_equal(may(w, &shop_deployer, &same), ERR_DENIED);
    in_web.network = CLUSTER_NETWORK;
    assert_int_equal(may(w, &deployer, NULL), 0);
    assert_int_equal(may(w, &shop_deployer, NULL), ERR_DENIED);
    deploy(w, "shop", NULL);
    cleanup_of(task) struct task task = get_task(w, place(w, "shop.s", 1, 1).id);
    const struct spec *spec = &service.spec;
    in_web.network = "web";
    assert_int_equal(may(w, &shop_deployer, &web), ERR_DENIED);
    assert_int_equal(rights_check_enter(w->store, &shop_deployer, &task, spec, false, &err),
                     ERR_DENIED);
    assert_int_equal(rights_check_enter(w->store, &deployer, &task, spec, false, &err), 0);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(joining_needs_attachable_until_all_nodes_are_upgraded),
        TEST(a_limited_token_joins_only_what_it_was_given),
        TEST(a_limited_token_joins_an_attachable_network),
        TEST(a_network_in_use_outlives_its_stack),
        TEST(the_cluster_network_is_not_for_limited_deployers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
