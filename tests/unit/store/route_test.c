/* SPDX-License-Identifier: Apache-2.0 */
/* Who may have which address, and weights by hand. */
#include "world.h"

#include "store/network/route.h"

static struct attachment network = {.network = "default"};

#define SERVICE(called, ...)                                                                       \
    {                                                                                              \
        .name = (called), .spec = {                                                                \
            .image = "one",                                                                        \
            .networks = &network,                                                                  \
            .networks_n = 1,                                                                       \
            .routes = &(struct route_spec){.port = 80, __VA_ARGS__},                               \
            .routes_n = 1                                                                          \
        }                                                                                          \
    }

static struct world *begin(void **state)
{
    init_cluster(*state);
    must(*state, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LEVEL_KNOWN});
    return *state;
}

/* The first deploy of stack "new". */
static struct change_stack_deploy new_stack(struct deploy_service *services, size_t n)
{
    static char *networks[] = {"default"};
    return (struct change_stack_deploy){.name = "new",
                                        .services = services,
                                        .services_n = n,
                                        .networks = networks,
                                        .networks_n = 1};
}

static void a_host_belongs_to_one_stack(void **state)
{
    struct world *w = begin(state);
    struct deploy_service first = SERVICE("web", .host = "a.test");
    struct deploy_service moved = SERVICE("web", .host = "b.test");
    struct change_stack_deploy other = new_stack(&first, 1);
    struct change_service_rollback back = {
        .stack = "app", .service = "web", .expected_revision = 2};
    deploy_app(w, &first, 1, false);
    refused(w, CHANGE_STACK_DEPLOY, &other, ERR_EXISTS, "a.test is in use by stack app");
    deploy_app(w, &moved, 1, false);
    must(w, CHANGE_STACK_DEPLOY, &other);
    refused(w, CHANGE_SERVICE_ROLLBACK, &back, ERR_EXISTS, "a.test is in use by stack new");
    must(w, CHANGE_STACK_REMOVE, &(struct change_stack_remove){"new"});
    must(w, CHANGE_SERVICE_ROLLBACK, &back);
}

static void services_that_share_an_address_agree(void **state)
{
    struct world *w = begin(state);
    const struct {
        struct deploy_service second;
        int code;
        const char *text;
    } cases[] = {
        {SERVICE("b", .host = "a.test"), ERR_EXISTS,
         "share it. If you renamed the service, add --prune"},
        {SERVICE("b", .host = "a.test", .weight = 5, .rules.compress = true), ERR_INVALID,
         "settings must match"},
        {SERVICE("b", .host = "a.test", .path = "/b", .tls = ROUTE_TLS_NONE), ERR_INVALID,
         "only one"},
        {SERVICE("b", .host = "b.test\nbackend x"), ERR_INVALID, "invalid host name"},
        {SERVICE("b", .host = "b.test", .rules.auth = "gone@1"), ERR_CONFLICT, "does not exist"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct deploy_service both[] = {SERVICE("a", .host = "a.test"), cases[i].second};
        struct change_stack_deploy deploy = new_stack(both, 2);
        refused(w, CHANGE_STACK_DEPLOY, &deploy, cases[i].code, cases[i].text);
    }
}

static void the_ingress_keeps_its_ports(void **state)
{
    struct world *w = begin(state);
    struct deploy_service site = SERVICE("web", .host = "a.test"), proxy = site;
    struct port_spec port = {.published = 443, .target = 443, .mode = PORT_HOST};
    proxy.spec.routes_n = 0;
    proxy.spec.ports = &port;
    proxy.spec.ports_n = 1;
    struct change_stack_deploy other = new_stack(&proxy, 1);
    deploy_app(w, &site, 1, false);
    refused(w, CHANGE_STACK_DEPLOY, &other, ERR_EXISTS, "needs ports 80 and 443 for a.test");
    port.protocol = PROTOCOL_UDP;
    must(w, CHANGE_STACK_DEPLOY, &other);
}

static void services_that_are_not_named_get_the_rest(void **state)
{
    struct world *w = begin(state);
    struct deploy_service services[] = {SERVICE("a", .host = "a.test"),
                                        SERVICE("b", .host = "a.test", .weight = 1),
                                        SERVICE("c", .host = "a.test", .weight = 1)};
    struct service_weight weight = {"b", 25};
    struct service *routed;
    size_t n;
    deploy_app(w, services, 3, false);
    must(w, CHANGE_INGRESS_WEIGHT, &(struct change_ingress_weight){"app", &weight, 1});
    store_routed(w->store, &routed, &n);
    assert_int_equal(n, 3);
    assert_int_equal(route_weight_of(&routed[0], routed[0].spec.routes), 37);
    assert_int_equal(route_weight_of(&routed[1], routed[1].spec.routes), 25);
    assert_int_equal(route_weight_of(&routed[2], routed[2].spec.routes), 38);
    assert_int_equal(routed[1].revision, 1);
    record_free_list(&service_type, routed, n);
}

/* --- canaries --------------------------------------------------------------------------------- */

static void deploy_canary(struct world *w, char *image)
{
    struct deploy_service services[] = {SERVICE("web", .host = "a.test"),
                                        SERVICE("next", .host = "a.test", .weight = 5)};
    services[0].spec.image = image;
    deploy_app(w, services, 2, false);
}

static void promote(struct world *w)
{
    struct service_weight all = {"next", 100};
    must(w, CHANGE_INGRESS_WEIGHT, &(struct change_ingress_weight){"app", &all, 1});
}

static void roll_back(struct world *w, char *name, int64_t from, int64_t to)
{
    must(w, CHANGE_SERVICE_ROLLBACK,
         &(struct change_service_rollback){
             .stack = "app", .service = name, .expected_revision = from, .revision = to});
}

static void assert_weights(struct world *w, int64_t of_web, int64_t of_next)
{
    cleanup_of(service) struct service web = get_service(w, "app.web");
    cleanup_of(service) struct service next = get_service(w, "app.next");
    assert_int_equal(route_weight_of(&web, web.spec.routes), of_web);
    assert_int_equal(route_weight_of(&next, next.spec.routes), of_next);
}

static void a_promotion_is_an_event_and_stays_out_of_revisions(void **state)
{
    struct world *w = begin(state);
    struct event *events;
    struct revision *revisions;
    size_t n;
    deploy_canary(w, "one");
    promote(w);
    store_list(w->store, TABLE_EVENT, BY_NONE, 0, &events, &n);
    assert_string_equal(events[n - 1].text, "promoted: receives 100% of requests");
    record_free_list(&event_type, events, n);
    assert_weights(w, -1, 100);
    deploy_canary(w, "two");
    assert_weights(w, 0, 5);
    store_list(w->store, TABLE_REVISION, BY_NONE, 0, &revisions, &n);
    assert_int_equal(n, 1); /* of web: next has not changed */
    assert_int_equal(revisions->spec.routes->weight, 0);
    record_free_list(&revision_type, revisions, n);
    roll_back(w, "web", 2, 1);
    assert_weights(w, 0, 5);
}

static void a_promotion_lasts_until_a_deploy_to_its_address(void **state)
{
    struct world *w = begin(state);
    struct deploy_service other = SERVICE("other", .host = "b.test");
    struct deploy_service next = SERVICE("next", .host = "a.test", .weight = 5);
    deploy_canary(w, "one");
    deploy_canary(w, "two");
    promote(w);
    roll_back(w, "web", 2, 1);
    deploy_app(w, &other, 1, false);
    assert_weights(w, -1, 100);
    deploy_app(w, &next, 1, false);
    assert_weights(w, 0, 5);
}

static void a_rollback_ignores_weights_that_an_older_release_stored(void **state)
{
    struct world *w = *state;
    init_cluster(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){9});
    deploy_canary(w, "one");
    promote(w);
    cleanup_of(service) struct service promoted = get_service(w, "app.web");
    assert_int_equal(promoted.spec.routes->weight, -1); /* as nodes of 0.9.0 apply it */
    assert_int_equal(promoted.weights_n, 0);
    deploy_canary(w, "two");
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LEVEL_KNOWN});
    roll_back(w, "web", 2, 1);
    assert_weights(w, 0, 5);
    struct change_service_rollback back = {
        .stack = "app", .service = "next", .expected_revision = 2, .revision = 1};
    refused(w, CHANGE_SERVICE_ROLLBACK, &back, ERR_INVALID, "already at revision 1");
}

static void a_route_follows_its_config(void **state)
{
    struct world *w = begin(state);
    struct change_content_add add = {.content = {.base = "page", .version = 1}};
    struct deploy_service site = SERVICE("web", .host = "a.test", .rules.page = "page@1");
    must(w, CHANGE_CONTENT_ADD, &add);
    deploy_app(w, &site, 1, false);
    add.content.version = 2;
    must(w, CHANGE_CONTENT_ADD, &add);
    cleanup_of(service) struct service web = get_service(w, "app.web");
    assert_string_equal(web.spec.routes->rules.page, "page@2");
    refused(w, CHANGE_CONTENT_REMOVE, &(struct change_content_remove){.base = "page"}, ERR_CONFLICT,
            "in use by app.web");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_host_belongs_to_one_stack),
        TEST(services_that_share_an_address_agree),
        TEST(the_ingress_keeps_its_ports),
        TEST(services_that_are_not_named_get_the_rest),
        TEST(a_route_follows_its_config),
        TEST(a_promotion_is_an_event_and_stays_out_of_revisions),
        TEST(a_promotion_lasts_until_a_deploy_to_its_address),
        TEST(a_rollback_ignores_weights_that_an_older_release_stored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
