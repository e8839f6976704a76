/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/unit/store/world.h"

#include "node/network/dns/names.h"
#include "store/level.h"

#include <arpa/inet.h>
#include <stdio.h>

/* A service whose tasks are in "default"; @alias may be NULL. */
static struct deploy_service service_of(char *name, struct attachment *attachment, char **alias)
{
    *attachment = (struct attachment){.network = "default", .aliases = alias, .aliases_n = !!alias};
    return (struct deploy_service){
        .name = name,
        .spec = {.image = "i", .replicas = 3, .networks = attachment, .networks_n = 1}};
}

static int setup(void **state)
{
    world_setup(state);
    struct world *w = *state;
    init_cluster(w);
    struct attachment in[2];
    char *alias[] = {"www"};
    struct deploy_service services[] = {service_of("web", &in[0], alias),
                                        service_of("db", &in[1], NULL)};
    deploy_app(w, services, 2, false);
    return 0;
}

static int64_t run_task(struct world *w, const char *service, int64_t slot, enum task_health health)
{
    struct change_result placed = place(w, service, slot, 1);
    assert_int_equal(placed.err.code, 0);
    report(w, 1,
           (struct task_observation){.task_id = placed.id,
                                     .state = TASK_RUNNING,
                                     .health = health,
                                     .run = 1,
                                     .sequence = 1});
    return placed.id;
}

static struct in_addr address_of(struct world *w, int64_t task_id)
{
    struct in_addr address;
    struct task task = get_task(w, task_id);
    assert_int_equal(inet_pton(AF_INET, task.addresses[0].address, &address), 1);
    record_release(&task_type, &task);
    return address;
}

static const struct in_addr nobody;

static struct name_answer found;

static int64_t silent_node;

static enum reachability is_up(void *arg, const struct node *node)
{
    (void)arg;
    if (node->status != NODE_UP)
        return PEER_LOST;
    return node->id == silent_node ? PEER_SILENT : PEER_REACHABLE;
}

/* How many addresses @name has for @from; -1: the cluster does not know it. */
static int count(struct world *w, struct in_addr from, const char *name)
{
    struct names *names = names_new(w->store, is_up, NULL);
    bool known = names_lookup(names, from, name, &found);
    names_free(names);
    return known ? (int)found.n : -1;
}

static struct in_addr address(const char *text)
{
    struct in_addr a;
    assert_int_equal(inet_pton(AF_INET, text, &a), 1);
    return a;
}

static struct in_addr service_address(struct world *w, const char *name)
{
    struct service service;
    assert_int_equal(store_find(w->store, TABLE_SERVICE, name, &service), 0);
    assert_int_equal(service.addresses_n, 1);
    struct in_addr a = address(service.addresses[0].address);
    record_release(&service_type, &service);
    return a;
}

static void healthy_tasks_of_the_askers_stack_answer(void **state)
{
    struct world *w = *state;
    int64_t one = run_task(w, "app.web", 1, HEALTH_NONE);
    int64_t two = run_task(w, "app.web", 2, HEALTH_HEALTHY);
    run_task(w, "app.web", 3, HEALTH_UNHEALTHY);
    struct in_addr asker = address_of(w, one);
    assert_int_equal(count(w, asker, "tasks.web"), 2);
    assert_int_equal(found.items[0].address.s_addr, asker.s_addr);
    assert_int_equal(found.items[1].address.s_addr, address_of(w, two).s_addr);
    assert_string_equal(found.items[1].target, "web.2.app");
    assert_string_equal(found.items[1].node, "n1");
    assert_int_equal(count(w, asker, "TASKS.Web.App."), 2);
    assert_int_equal(count(w, asker, "web.2"), 1);
    assert_int_equal(count(w, asker, "web.2.app"), 1);
    assert_int_equal(count(w, asker, "web.3"), 1); /* it is the only task of that name */
    assert_int_equal(count(w, asker, "tasks.db"), 0);
}

static void tasks_of_a_silent_node_are_an_answer_only_if_there_is_no_other(void **state)
{
    struct world *w = *state;
    const int64_t other = add_node(w, "n2");
    struct in_addr asker = address_of(w, run_task(w, "app.web", 1, HEALTH_NONE));
    report(w, other,
           (struct task_observation){.task_id = place(w, "app.web", 2, other).id,
                                     .state = TASK_RUNNING,
                                     .run = 1,
                                     .sequence = 1});
    assert_int_equal(count(w, asker, "tasks.web"), 2);
    silent_node = other;
    assert_int_equal(count(w, asker, "tasks.web"), 1);
    assert_string_equal(found.items[0].node, "n1");
    assert_int_equal(count(w, asker, "web.2"), 1);
    silent_node = 0;
}

static void a_service_has_one_address(void **state)
{
    struct world *w = *state;
    struct in_addr asker = address_of(w, run_task(w, "app.db", 1, HEALTH_NONE));
    struct in_addr web = service_address(w, "app.web");
    static const char *const names[] = {"web", "WEB.App.", "www", "www.app"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        assert_int_equal(count(w, asker, names[i]), 1);
        assert_int_equal(found.items[0].address.s_addr, web.s_addr);
    }
}

static void with_dnsrr_a_name_is_its_tasks(void **state)
{
    struct world *w = *state;
    struct attachment in;
    struct deploy_service rr = service_of("rr", &in, NULL);
    rr.spec.endpoint_mode = ENDPOINT_DNSRR;
    deploy_app(w, &rr, 1, false);
    run_task(w, "app.rr", 1, HEALTH_NONE);
    struct in_addr asker = address_of(w, run_task(w, "app.rr", 2, HEALTH_NONE));
    assert_int_equal(count(w, asker, "rr"), 2);
}

/* As netip.h has it; valid until the next call. */
static const struct in6_addr *wide(struct in_addr a)
{
    static struct in6_addr ip;
    ip = netip_from4(a);
    return &ip;
}

static void addresses_have_names(void **state)
{
    struct world *w = *state;
    char out[NAME_BYTES];
    struct names *names = names_new(w->store, is_up, NULL);
    struct in_addr asker = address_of(w, run_task(w, "app.web", 2, HEALTH_NONE));
    assert_true(names_of(names, asker, wide(asker), out));
    assert_string_equal(out, "web.2.app");
    assert_true(names_of(names, asker, wide(service_address(w, "app.db")), out));
    assert_string_equal(out, "db.app");
    assert_false(names_of(names, asker, wide(address("10.192.16.250")), out));
    assert_true(names_is_ours(names, wide(address("10.192.16.250"))));
    assert_false(names_is_ours(names, wide(address("10.1.0.1"))));
    assert_false(names_is_shut_in(names, asker));
    names_free(names);
}

static void members_have_names(void **state)
{
    struct world *w = *state;
    assert_int_equal(count(w, nobody, "N1"), 1);
    assert_int_equal(count(w, nobody, "n1.node"), 1);
    assert_int_equal(count(w, nobody, "n7"), -1);
}

static void ports_of_tasks(void **state)
{
    struct world *w = *state;
    struct attachment in;
    struct deploy_service both = service_of("both", &in, NULL);
    struct port_spec ports[] = {{.published = 8080, .target = 80},
                                {.published = 8443, .target = 443}};
    both.spec.ports = ports;
    both.spec.ports_n = 2;
    deploy_app(w, &both, 1, false);
    struct in_addr asker = address_of(w, run_task(w, "app.both", 1, HEALTH_NONE));
    struct names *names = names_new(w->store, is_up, NULL);
    assert_true(names_services(names, asker, "both", &found));
    assert_int_equal(found.n, 2);
    assert_int_equal(found.items[1].port, 443);
    assert_true(names_services(names, asker, "_9000._tcp.both.app", &found));
    assert_int_equal(found.n, 1);
    assert_int_equal(found.items[0].port, 9000);
    assert_string_equal(found.items[0].target, "both.1.app");
    assert_false(names_services(names, asker, "_99999._tcp.both", &found));
    assert_true(names_services(names, asker, "n1.node", &found)); /* it is there, and has none */
    assert_int_equal(found.n, 0);
    names_free(names);
}

static void records_of_the_users_own(void **state)
{
    struct world *w = *state;
    const struct dns_record *records;
    size_t n;
    struct change_dns_set one = {.name = "printer.lan", .type = "A", .value = "192.168.1.20"};
    struct change_dns_set wild = {.name = "*.lan", .type = "A", .value = "192.168.1.1"};
    must(w, CHANGE_DNS_SET, &one);
    must(w, CHANGE_DNS_SET, &wild);
    struct names *names = names_new(w->store, is_up, NULL);
    assert_true(names_records(names, "printer.lan", &records, &n));
    assert_int_equal(n, 1);
    assert_string_equal(records[0].value, "192.168.1.20");
    assert_true(names_records(names, "a.b.lan", &records, &n));
    assert_string_equal(records[0].value, "192.168.1.1");
    assert_false(names_records(names, "lan", &records, &n));
    names_free(names);
}

static void a_task_that_is_to_end_does_not_answer(void **state)
{
    struct world *w = *state;
    int64_t one = run_task(w, "app.web", 1, HEALTH_NONE);
    struct in_addr asker = address_of(w, run_task(w, "app.db", 1, HEALTH_NONE));
    assert_int_equal(count(w, asker, "tasks.web"), 1);
    struct change_task_end end = {.task_id = one};
    must(w, CHANGE_TASK_END, &end);
    assert_int_equal(count(w, asker, "tasks.web"), 0);
}

static void a_task_on_a_lost_member_does_not_answer(void **state)
{
    struct world *w = *state;
    struct in_addr asker = address_of(w, run_task(w, "app.db", 1, HEALTH_NONE));
    assert_int_equal(add_node(w, "n2"), 2);
    struct change_result placed = place(w, "app.web", 2, 2);
    struct task_observation runs = {
        .task_id = placed.id, .state = TASK_RUNNING, .run = 1, .sequence = 1};
    report(w, 2, runs);
    assert_int_equal(count(w, asker, "tasks.web"), 1);
    struct change_node_status status = {.node_id = 2, .status = NODE_DOWN};
    must(w, CHANGE_NODE_STATUS, &status);
    assert_int_equal(count(w, asker, "tasks.web"), 0);
    assert_int_equal(count(w, asker, "web.2"), 0);
    assert_int_equal(count(w, asker, "web"), 1); /* which refuses */
    status.status = NODE_UP;
    must(w, CHANGE_NODE_STATUS, &status);
    assert_int_equal(count(w, asker, "tasks.web"), 1);
}

static void who_is_in_no_stack_must_name_it(void **state)
{
    struct world *w = *state;
    run_task(w, "app.web", 1, HEALTH_NONE);
    assert_int_equal(count(w, nobody, "web"), -1);
    assert_int_equal(count(w, nobody, "web.app"), 1);
    assert_int_equal(count(w, nobody, "web.other"), -1);
}

static void hostile_names_are_unknown(void **state)
{
    struct world *w = *state;
    struct in_addr asker = address_of(w, run_task(w, "app.web", 1, HEALTH_NONE));
    char longest[400];
    memset(longest, 'a', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    static const char *const names[] = {"",
                                        ".",
                                        "...",
                                        "web.1.app.more",
                                        "a.b.c.d.e",
                                        "web.99999999999999999999",
                                        "web.0x1",
                                        "\\000\\255",
                                        "1.0.0.10.in-addr.arpa"};
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++)
        assert_int_equal(count(w, asker, names[i]), -1);
    assert_int_equal(count(w, asker, longest), -1);
    longest[255] = '\0'; /* the most that fits */
    assert_int_equal(count(w, asker, longest), -1);
    longest[256 - 2] = '.';
    assert_int_equal(count(w, asker, longest), -1);
}

static void an_answer_has_a_limit(void **state)
{
    struct world *w = *state;
    struct attachment in;
    struct deploy_service many = service_of("many", &in, NULL);
    many.spec.replicas = NAMES_MAX + 10;
    deploy_app(w, &many, 1, false);
    for (int64_t slot = 1; slot <= many.spec.replicas; slot++)
        run_task(w, "app.many", slot, HEALTH_NONE);
    assert_int_equal(count(w, nobody, "tasks.many.app"), NAMES_MAX);
}

/* The service "cache" in the networks default and lan, where it is also called "store". Its first
 * task is placed, and has not said that it runs. */
static struct task place_cache(struct world *w, int64_t replicas, enum endpoint_mode mode)
{
    char *alias[] = {"store"};
    struct attachment in[] = {{.network = "default"},
                              {.network = "lan", .full = true, .aliases = alias, .aliases_n = 1}};
    struct deploy_service cache = {.name = "cache",
                                   .spec = {.image = "i",
                                            .replicas = replicas,
                                            .endpoint_mode = mode,
                                            .networks = in,
                                            .networks_n = 2}};
    must(w, CHANGE_NETWORK_CREATE, &(struct change_network_create){.network = {.name = "lan"}});
    deploy_app(w, &cache, 1, false);
    return get_task(w, place(w, "app.cache", 1, 1).id);
}

static bool resolves_to(struct world *w, struct in_addr asker, const char *name, const char *ip)
{
    return count(w, asker, name) == 1 && found.items[0].address.s_addr == address(ip).s_addr;
}

static void a_single_task_gets_its_own_address_for_its_own_names(void **state)
{
    struct world *w = *state;
    cleanup_of(task) struct task task = place_cache(w, 1, ENDPOINT_DEFAULT);
    const char *own = task.addresses[0].address;
    struct in_addr other = address_of(w, run_task(w, "app.db", 1, HEALTH_NONE));
    static const char *const names[] = {"cache", "cache.app", "app-cache-1", "cache.1"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        assert_true(resolves_to(w, address(own), names[i], own));
    assert_true(resolves_to(w, address(own), "store", task.addresses[1].address));
    assert_int_equal(count(w, other, "cache"), 1);
    assert_false(resolves_to(w, other, "cache", own));
}

/* Deploy @stack with the one @service, which is in the network lan, there with @alias or none. */
static void deploy_to_lan(struct world *w, char *stack, char *service, char *alias,
                          bool by_deployer)
{
    struct attachment in = {
        .network = "lan", .full = true, .aliases = &alias, .aliases_n = !!alias};
    struct deploy_service one = {
        .name = service, .spec = {.image = "i", .replicas = 1, .networks = &in, .networks_n = 1}};
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){
             .name = stack, .services = &one, .services_n = 1, .by_deployer = by_deployer});
}

static bool means(struct world *w, struct in_addr asker, const char *name, const char *service)
{
    return count(w, asker, name) == 1 &&
           found.items[0].address.s_addr == service_address(w, service).s_addr;
}

static void a_shared_name_is_of_the_own_stack_and_else_of_an_admin(void **state)
{
    struct world *w = *state;
    cleanup_of(task) struct task task = place_cache(w, 1, ENDPOINT_DEFAULT);
    const struct in_addr asker = address(task.addresses[0].address);
    deploy_to_lan(w, "other", "db", "store", false);
    assert_true(resolves_to(w, asker, "store", task.addresses[1].address));
    deploy_to_lan(w, "first", "web", "postgres", true);
    assert_true(means(w, asker, "postgres", "first.web"));
    deploy_to_lan(w, "second", "postgres", NULL, true);
    deploy_to_lan(w, "infra", "postgres", NULL, false);
    assert_true(means(w, asker, "postgres", "infra.postgres"));
}

/* --- tenants ---------------------------------------------------------------------------------- */

enum deployer {
    BY_CI,
    BY_TENANT,
};

#define IN_LAN        "'networks': [{'network': 'lan', 'full': true}]"
#define ALIASED(name) "'networks': [{'network': 'lan', 'full': true, 'aliases': ['" name "']}]"

/* Deploy @stack with the one @service, whose spec has the @keys, with ' for ". */
static void deploy_by(struct world *w, enum deployer who, const char *stack, const char *service,
                      const char *keys)
{
    cleanup_of(change_stack_deploy) struct change_stack_deploy change = {0};
    cleanup_of(stack) struct stack row = {0};
    cleanup_free char *json =
        str_printf("{'name': '%s', 'services': [{'name': '%s', 'spec': {'image': 'i', %s}}]}",
                   stack, service, keys);
    for (char *c = json; (c = strchr(c, '\''));)
        *c = '"';
    assert_int_equal(record_from_json(&change_stack_deploy_type, json, strlen(json), &change, NULL),
                     0);
    store_find(w->store, TABLE_STACK, stack, &row);
    change.expected_revision = row.revision;
    change.by_deployer = true;
    change.by_tenant = who == BY_TENANT;
    must(w, CHANGE_STACK_DEPLOY, &change);
}

static void remove_stack(struct world *w, char *stack, const char *service)
{
    cleanup_of(service) struct service row = {0};
    assert_int_equal(store_find_service(w->store, stack, service, &row), 0);
    must(w, CHANGE_STACK_REMOVE, &(struct change_stack_remove){.name = stack});
    must(w, CHANGE_SERVICE_REMOVE, &(struct change_service_remove){.service_id = row.id});
}

/* Return the address of app.cache, which is in the networks app_default and lan. */
static struct in_addr begin_tenants(struct world *w, int level)
{
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = level});
    cleanup_of(task) struct task task = place_cache(w, 1, ENDPOINT_DEFAULT);
    return address(task.addresses[0].address);
}

static void add_token(struct world *w, char *a, char *b)
{
    char *stacks[] = {a, b};
    unsigned char hash[32] = {(unsigned char)*a};
    must(w, CHANGE_TOKEN_CREATE,
         &(struct change_token_create){{.name = a,
                                        .kind = TOKEN_CALL,
                                        .role = TOKEN_DEPLOYER,
                                        .stacks = stacks,
                                        .stacks_n = b ? 2 : 1,
                                        .hash = {hash, sizeof(hash)}}});
}

/* The ways in which a service can have the name @name. */
static void deploy_with_name(struct world *w, enum deployer who, const char *stack, size_t way,
                             const char *name)
{
    cleanup_free char *keys = way == 0   ? str_copy(IN_LAN)
                              : way == 1 ? str_printf(ALIASED("%s"), name)
                              : way == 2 ? str_printf(IN_LAN ", 'hostname': '%s'", name)
                                         : str_printf(IN_LAN ", 'names': [{'name': '%s'}]", name);
    deploy_by(w, who, stack, way == 0 ? name : "s", keys);
}

enum {
    WAYS = 4,
};

static void a_name_stays_with_the_stack_that_had_it_first(void **state)
{
    struct world *w = *state;
    const struct in_addr asker = begin_tenants(w, LEVEL_KNOWN);
    for (size_t i = 0; i < 2 * WAYS * WAYS; i++) {
        const size_t first = i % WAYS, second = i / WAYS % WAYS;
        cleanup_free char *name = str_printf("sql%zu", i);
        cleanup_free char *owner = str_printf("owner%zu", i);
        cleanup_free char *rival = str_printf("a%zu", i);
        cleanup_free char *title = str_printf("%s.%s", owner, first == 0 ? name : "s");
        cleanup_free char *in_lan = str_printf("%s.lan", name);
        deploy_by(w, BY_TENANT, rival, second == 0 ? name : "s", "'replicas': 0"); /* it is older */
        deploy_with_name(w, i < WAYS * WAYS ? BY_CI : BY_TENANT, owner, first, name);
        deploy_with_name(w, BY_TENANT, rival, second, name);
        if (!means(w, asker, name, title) || (first != 3 && !means(w, asker, in_lan, title)))
            fail_msg("the name of way %zu goes to way %zu", first, second);
    }
}

static void a_tenant_hides_no_node_record_or_other_form_of_a_name(void **state)
{
    static const char *const names[] = {"n1", "printer", "db", "infra_sql", "infra-sql-1"};
    struct world *w = *state;
    const struct in_addr asker = begin_tenants(w, LEVEL_KNOWN);
    must(w, CHANGE_DNS_SET,
         &(struct change_dns_set){.name = "printer", .type = "A", .value = "192.168.1.20"});
    deploy_by(w, BY_TENANT, "infra", "sql", IN_LAN ", 'replicas': 1");
    run_task(w, "infra.sql", 1, HEALTH_NONE);
    for (size_t i = 0; i < WAYS * ARRAY_SIZE(names); i++) {
        const char *name = names[i / WAYS];
        const struct in_addr askers[] = {asker, nobody};
        cleanup_free char *rival = str_printf("a%zu", i);
        int before[2];
        struct in_addr first[2];
        for (size_t k = 0; k < 2; k++) {
            before[k] = count(w, askers[k], name);
            first[k] = found.items[0].address;
        }
        deploy_with_name(w, BY_TENANT, rival, i % WAYS, name);
        for (size_t k = 0; k < 2; k++)
            if ((before[k] > 0 || i / WAYS == 1) &&
                (count(w, askers[k], name) != before[k] ||
                 (before[k] > 0 && found.items[0].address.s_addr != first[k].s_addr)))
                fail_msg("way %zu hides %s from asker %zu", i % WAYS, name, k);
    }
    deploy_by(w, BY_TENANT, "sql", "tasks", IN_LAN);
    assert_int_equal(count(w, asker, "tasks.sql"), 1);
    assert_string_equal(found.items[0].target, "sql.1.infra");
    deploy_by(w, BY_TENANT, "lan", "sql", IN_LAN);
    assert_true(means(w, asker, "sql.lan", "infra.sql"));
    deploy_by(w, BY_TENANT, "dotted", "s", ALIASED("sql.infra"));
    assert_true(means(w, asker, "sql.infra", "infra.sql"));
    deploy_by(w, BY_TENANT, "x_y", "z", IN_LAN);
    deploy_by(w, BY_TENANT, "x", "y_z", IN_LAN);
    assert_true(means(w, asker, "x_y_z", "x_y.z"));
}

static void a_name_waits_for_a_removed_stack_and_passes_on_when_it_is_given_up(void **state)
{
    struct world *w = *state;
    const struct in_addr asker = begin_tenants(w, LEVEL_KNOWN);
    deploy_by(w, BY_TENANT, "infra", "s", ALIASED("sql"));
    deploy_by(w, BY_TENANT, "shop", "sql", IN_LAN);
    assert_true(means(w, asker, "sql.shop", "shop.sql"));
    remove_stack(w, "infra", "s");
    deploy_by(w, BY_TENANT, "shop", "sql", IN_LAN);
    assert_int_equal(count(w, asker, "sql"), -1);
    deploy_by(w, BY_TENANT, "infra", "s", ALIASED("sql"));
    assert_true(means(w, asker, "sql", "infra.s"));
    deploy_by(w, BY_TENANT, "infra", "s", IN_LAN);
    deploy_by(w, BY_TENANT, "late", "sql", IN_LAN);
    assert_true(means(w, asker, "sql", "shop.sql"));
    deploy_by(w, BY_CI, "ci", "sql", IN_LAN);
    remove_stack(w, "ci", "sql");
    assert_int_equal(count(w, asker, "sql"), -1);
    deploy_by(w, BY_CI, "late", "sql", IN_LAN); /* grants it */
    assert_true(means(w, asker, "sql", "late.sql"));
}

static void names_that_worked_before_the_upgrade_still_do(void **state)
{
    struct world *w = *state;
    const struct in_addr asker = begin_tenants(w, LEVEL_KNOWN - 1);
    add_token(w, "blue", "green");
    add_token(w, "shop", NULL);
    deploy_by(w, BY_TENANT, "blue", "web", ALIASED("api"));
    deploy_by(w, BY_TENANT, "green", "web", ALIASED("api"));
    deploy_by(w, BY_TENANT, "shop", "api", ALIASED("granted.test"));
    deploy_by(w, BY_CI, "one", "s", ALIASED("pool"));
    deploy_by(w, BY_CI, "two", "s", ALIASED("pool"));
    for (int is_upgraded = 0; is_upgraded <= 1; is_upgraded++) {
        if (is_upgraded)
            must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
        assert_int_equal(store_count(w->store, TABLE_KEPT_NAME) > 0, is_upgraded);
        assert_int_equal(count(w, asker, "api"), 2);
        assert_int_equal(count(w, asker, "pool"), 2);
        assert_true(means(w, asker, "granted.test", "shop.api"));
        assert_true(means(w, asker, "shop_api", "shop.api"));
    }
    deploy_by(w, BY_TENANT, "late", "granted", ALIASED("granted.test"));
    assert_true(means(w, asker, "granted.test", "shop.api"));
}

static void a_replica_gets_the_address_of_its_service(void **state)
{
    struct world *w = *state;
    struct in_addr asker = address_of(w, run_task(w, "app.web", 1, HEALTH_NONE));
    assert_int_equal(count(w, asker, "web"), 1);
    assert_int_equal(found.items[0].address.s_addr, service_address(w, "app.web").s_addr);
}

static void with_dnsrr_a_task_finds_itself_before_it_is_reported(void **state)
{
    struct world *w = *state;
    cleanup_of(task) struct task task = place_cache(w, 2, ENDPOINT_DNSRR);
    const char *own = task.addresses[0].address;
    assert_true(resolves_to(w, address(own), "cache", own));
}

static void a_name_may_end_in_a_network_of_the_asker(void **state)
{
    struct world *w = *state;
    cleanup_of(task) struct task task = place_cache(w, 1, ENDPOINT_DEFAULT);
    struct in_addr cache = address(task.addresses[0].address);
    struct in_addr web = address_of(w, run_task(w, "app.web", 1, HEALTH_NONE));
    assert_int_equal(count(w, cache, "web.app_default"), 1);
    assert_int_equal(found.items[0].address.s_addr, service_address(w, "app.web").s_addr);
    assert_int_equal(count(w, cache, "app-web-1.app_default"), 1);
    assert_int_equal(found.items[0].address.s_addr, web.s_addr);
    assert_true(resolves_to(w, cache, "cache.lan", task.addresses[1].address));
    assert_int_equal(count(w, cache, "web.lan"), -1);
    assert_int_equal(count(w, web, "cache.lan"), -1);
    must(w, CHANGE_DNS_SET,
         &(struct change_dns_set){.name = "cache.lan", .type = "A", .value = "192.168.1.20"});
    assert_int_equal(count(w, cache, "cache.lan"), -1); /* the record answers */
}

static void replicas_are_found_by_their_hostnames_before_they_are_healthy(void **state)
{
    struct world *w = *state;
    struct attachment in[2];
    struct deploy_service services[] = {service_of("web", &in[0], NULL),
                                        service_of("db", &in[1], NULL)};
    services[1].spec.stateful.on = true;
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = 10});
    deploy_app(w, services, 2, false);
    const struct in_addr web = address_of(w, run_task(w, "app.web", 1, HEALTH_NONE));
    const struct in_addr first = address_of(w, run_task(w, "app.db", 1, HEALTH_UNHEALTHY));
    const struct in_addr second = address_of(w, place(w, "app.db", 2, 1).id);
    assert_int_equal(count(w, web, "db-0"), 1);
    assert_int_equal(found.items[0].address.s_addr, first.s_addr);
    assert_int_equal(count(w, web, "DB-1"), 1);
    assert_int_equal(found.items[0].address.s_addr, second.s_addr);
    assert_int_equal(count(w, web, "db-2"), 0);
    assert_int_equal(count(w, web, "web-0"), -1);
}

static void a_hostname_with_dots_has_only_an_address(void **state)
{
    struct world *w = *state;
    struct attachment in[2];
    struct deploy_service services[] = {service_of("web", &in[0], NULL),
                                        service_of("db", &in[1], NULL)};
    services[1].spec.hostname = "Mail.example.org";
    deploy_app(w, services, 2, false);
    const struct in_addr web = address_of(w, run_task(w, "app.web", 1, HEALTH_NONE));
    assert_int_equal(count(w, web, "mail.example.org"), 1);
    assert_int_equal(found.items[0].address.s_addr, service_address(w, "app.db").s_addr);
    assert_true(found.has_public_records);
    must(
        w, CHANGE_DNS_SET,
        &(struct change_dns_set){.name = "mail.example.org", .type = "A", .value = "192.168.1.20"});
    assert_int_equal(count(w, web, "mail.example.org"), -1); /* the record answers */
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(healthy_tasks_of_the_askers_stack_answer),
        TEST(a_service_has_one_address),
        TEST(a_name_stays_with_the_stack_that_had_it_first),
        TEST(a_tenant_hides_no_node_record_or_other_form_of_a_name),
        TEST(a_name_waits_for_a_removed_stack_and_passes_on_when_it_is_given_up),
        TEST(names_that_worked_before_the_upgrade_still_do),
        TEST(a_hostname_with_dots_has_only_an_address),
        TEST(replicas_are_found_by_their_hostnames_before_they_are_healthy),
        TEST(tasks_of_a_silent_node_are_an_answer_only_if_there_is_no_other),
        TEST(with_dnsrr_a_name_is_its_tasks),
        TEST(addresses_have_names),
        TEST(members_have_names),
        TEST(ports_of_tasks),
        TEST(records_of_the_users_own),
        TEST(a_task_that_is_to_end_does_not_answer),
        TEST(a_task_on_a_lost_member_does_not_answer),
        TEST(who_is_in_no_stack_must_name_it),
        TEST(hostile_names_are_unknown),
        TEST(an_answer_has_a_limit),
        TEST(a_single_task_gets_its_own_address_for_its_own_names),
        TEST(a_replica_gets_the_address_of_its_service),
        TEST(a_shared_name_is_of_the_own_stack_and_else_of_an_admin),
        TEST(with_dnsrr_a_task_finds_itself_before_it_is_reported),
        TEST(a_name_may_end_in_a_network_of_the_asker),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
