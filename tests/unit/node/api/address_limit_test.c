/* SPDX-License-Identifier: Apache-2.0 */
/* A container with more networks than a node can connect is refused. */
#include "node/api/deploy/address_limit.h"

#include "tests/unit/node/placement.h"

#include "cluster/api/api.h"

enum {
    NETWORKS = 33,
};

static char names[NETWORKS][8];
static struct attachment attachments[NETWORKS];
static struct deploy_network networks[NETWORKS];
static struct deploy_spec web;
static struct err err;

/* The stack app, whose service web is in @n networks without options. */
static struct deploy_request request_with(size_t n)
{
    for (size_t i = 0; i < NETWORKS; i++) {
        snprintf(names[i], sizeof(names[i]), "n%02u", (unsigned)i);
        attachments[i] = (struct attachment){.network = names[i]};
        networks[i] = (struct deploy_network){.name = names[i]};
    }
    web = (struct deploy_spec){.name = "web",
                               .spec = {.image = "i", .networks = attachments, .networks_n = n}};
    return (struct deploy_request){.name = "app",
                                   .services = &web,
                                   .services_n = 1,
                                   .own_networks = networks,
                                   .own_networks_n = n};
}

static void apply_request(const struct deploy_request *request)
{
    change(CHANGE_STACK_DEPLOY,
           &(struct change_stack_deploy){
               .name = request->name,
               .project = "p",
               .services = &(struct deploy_service){.name = web.name, .spec = web.spec},
               .services_n = 1,
               .own_networks = request->own_networks,
               .own_networks_n = request->own_networks_n});
}

static int verdict(const struct deploy_request *request)
{
    return address_limit_check_deploy(lab.store, request, &err);
}

static void a_service_may_have_32_networks(void **state)
{
    (void)state;
    struct deploy_request request = request_with(32);
    assert_int_equal(verdict(&request), 0);
    request = request_with(33);
    assert_int_equal(verdict(&request), ERR_INVALID);
    assert_true(str_starts(err.msg, "service app.web: too many networks"));
}

static void a_network_with_ipv6_counts_twice(void **state)
{
    (void)state;
    struct deploy_request request = request_with(31);
    networks[0].ipv6 = true;
    assert_int_equal(verdict(&request), 0);
    networks[1].ipv6 = true;
    assert_int_equal(verdict(&request), ERR_INVALID);
}

static void a_stored_network_counts_unless_the_deploy_redefines_it(void **state)
{
    (void)state;
    struct deploy_request request = request_with(32);
    networks[0].ipv6 = true;
    apply_request(&request); /* as from the log of an older release */
    request.own_networks_n = 0;
    assert_int_equal(verdict(&request), ERR_INVALID);
    request.networks = &networks[0].name;
    request.networks_n = 1;
    assert_int_equal(verdict(&request), 0);
}

static void macvlan_networks_have_their_own_limit(void **state)
{
    (void)state;
    struct deploy_request request = request_with(33);
    for (size_t i = 0; i < 4; i++)
        networks[i].lan.on = true;
    assert_int_equal(verdict(&request), 0);
    networks[4].lan.on = true;
    assert_int_equal(verdict(&request), ERR_INVALID);
    assert_non_null(strstr(err.msg, "macvlan"));
}

static void ipv6_is_refused_if_a_service_that_stays_has_no_room_for_it(void **state)
{
    (void)state;
    struct deploy_request request = request_with(32);
    apply_request(&request);
    request.services_n = 0;
    networks[0].ipv6 = true;
    assert_int_equal(verdict(&request), ERR_INVALID);
    request.prune = true;
    assert_int_equal(verdict(&request), 0);
}

static void a_container_counts_its_networks_and_the_new_one(void **state)
{
    (void)state;
    const struct spec one = {.networks = &attachments[32], .networks_n = 1};
    request_with(31);
    assert_int_equal(address_limit_check_container(lab.store, &web.spec, &one, &err), 0);
    request_with(32);
    assert_int_equal(address_limit_check_container(lab.store, &web.spec, &one, &err), ERR_INVALID);
}

#define LIMIT_TEST(name) cmocka_unit_test_setup_teardown(name, cluster_setup, cluster_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        LIMIT_TEST(a_service_may_have_32_networks),
        LIMIT_TEST(a_network_with_ipv6_counts_twice),
        LIMIT_TEST(a_stored_network_counts_unless_the_deploy_redefines_it),
        LIMIT_TEST(macvlan_networks_have_their_own_limit),
        LIMIT_TEST(ipv6_is_refused_if_a_service_that_stays_has_no_room_for_it),
        LIMIT_TEST(a_container_counts_its_networks_and_the_new_one),
    };
    return cmocka_run_group_tests_name("address_limit", tests, NULL, NULL);
}
