/* SPDX-License-Identifier: Apache-2.0 */
/* Connections to a backend that is gone, in the kernel's table of a network namespace of our own.
 */
#include "base/base.h"
#include "runtime/net/firewall/conntrack.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netplan.h"
#include "runtime/net/network.h"
#include "tests/unit/obstacle.h"

#include <arpa/inet.h>
#include <libmnl/libmnl.h>
#include <libnftnl/expr.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/netfilter/nfnetlink_conntrack.h>
#include <linux/rtnetlink.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define CLIENT "192.0.2.9"
#define MEMBER "192.0.2.1"
#define GONE   "10.192.0.5"
#define ALIVE  "10.192.0.6"

enum {
    PORT = 8080,
    CLIENT_PORT = 40000,
};

static bool reconnects, lacks_zones;
static int zone_rules;

static void put_tuple(struct nlmsghdr *msg, uint16_t direction, uint16_t client_port)
{
    bool back = direction == CTA_TUPLE_REPLY;
    struct nlattr *tuple = mnl_attr_nest_start(msg, direction);
    struct nlattr *part = mnl_attr_nest_start(msg, CTA_TUPLE_IP);
    mnl_attr_put_u32(msg, back ? CTA_IP_V4_DST : CTA_IP_V4_SRC, inet_addr(CLIENT));
    mnl_attr_put_u32(msg, back ? CTA_IP_V4_SRC : CTA_IP_V4_DST, inet_addr(MEMBER));
    mnl_attr_nest_end(msg, part);
    part = mnl_attr_nest_start(msg, CTA_TUPLE_PROTO);
    mnl_attr_put_u8(msg, CTA_PROTO_NUM, IPPROTO_TCP);
    mnl_attr_put_u16(msg, back ? CTA_PROTO_DST_PORT : CTA_PROTO_SRC_PORT, htons(client_port));
    mnl_attr_put_u16(msg, back ? CTA_PROTO_SRC_PORT : CTA_PROTO_DST_PORT, htons(PORT));
    mnl_attr_nest_end(msg, part);
    mnl_attr_nest_end(msg, tuple);
}

static struct nlmsghdr *request(struct netlink *nl, int type, uint16_t flags, uint16_t client_port)
{
    struct nfgenmsg info = {.nfgen_family = AF_INET};
    struct nlmsghdr *msg = netlink_request(nl, (uint16_t)(NFNL_SUBSYS_CTNETLINK << 8 | type), flags,
                                           &info, sizeof(info), "a connection");
    put_tuple(msg, CTA_TUPLE_ORIG, client_port);
    return msg;
}

/* False when the kernel refuses it, as it does while it knows a connection from that port. */
static bool add_connection(struct netlink *nl, uint16_t client_port, const char *backend)
{
    struct nlmsghdr *msg = request(nl, IPCTNL_MSG_CT_NEW, NLM_F_CREATE | NLM_F_EXCL, client_port);
    put_tuple(msg, CTA_TUPLE_REPLY, client_port);
    mnl_attr_put_u32(msg, CTA_TIMEOUT, htonl(3600));
    struct nlattr *nat = mnl_attr_nest_start(msg, CTA_NAT_DST);
    mnl_attr_put_u32(msg, CTA_NAT_V4_MINIP, inet_addr(backend));
    mnl_attr_nest_end(msg, nat);
    return netlink_flush(nl, &(struct err){0}) == 0;
}

/* The linker puts this around the dump, so that a client can act before the deletions. */
int real_dump(struct netlink *nl, netlink_dump_cb cb, void *arg,
              struct err *err) __asm__("__real_netlink_dump_run");
int wrapped_dump(struct netlink *nl, netlink_dump_cb cb, void *arg,
                 struct err *err) __asm__("__wrap_netlink_dump_run");

int wrapped_dump(struct netlink *nl, netlink_dump_cb cb, void *arg, struct err *err)
{
    int rv = real_dump(nl, cb, arg, err);
    if (reconnects) {
        request(nl, IPCTNL_MSG_CT_DELETE, 0, CLIENT_PORT);
        assert_true(add_connection(nl, CLIENT_PORT, ALIVE));
    }
    return rv;
}

static struct in6_addr address(const char *text)
{
    return netip_from4((struct in_addr){inet_addr(text)});
}

static void a_new_connection_from_the_same_port_is_kept(void **state)
{
    (void)state;
    struct network_backend backend = {.address = address(ALIVE), .port = PORT};
    struct network_publish publish = {
        .protocol = IPPROTO_TCP, .port = PORT, .backends = &backend, .backends_n = 1};
    struct network_state network = {.node_id = 1,
                                    .underlay = {inet_addr(MEMBER)},
                                    .pool = {address("10.192.0.0"), NETIP_4_BITS + 10},
                                    .networks = &network.pool,
                                    .networks_n = 1,
                                    .vxlan_port = 4789,
                                    .vxlan_id = 7401,
                                    .publishes = &publish,
                                    .publishes_n = 1};
    cleanup_netlink struct netlink *nl = NULL;
    struct netplan plan;
    struct err err;
    if (obstacle_reported() || unshare(CLONE_NEWNET) < 0)
        skip();
    assert_int_equal(netlink_open(NETLINK_NETFILTER, &nl, &err), 0);
    assert_int_equal(netplan_init(&plan, &network, NULL, &err), 0);
    assert_true(add_connection(nl, CLIENT_PORT, GONE));
    assert_true(add_connection(nl, CLIENT_PORT + 1, GONE));
    assert_true(add_connection(nl, CLIENT_PORT + 2, ALIVE));
    reconnects = true;
    assert_int_equal(conntrack_prune(nl, &plan, &(bool){false}, &err), 2);
    netplan_release(&plan);
    assert_true(add_connection(nl, CLIENT_PORT + 1, ALIVE));
    assert_false(add_connection(nl, CLIENT_PORT + 2, ALIVE));
    assert_false(add_connection(nl, CLIENT_PORT, ALIVE));
}

/* The kernel's table is long to walk: not for each container that is added. */
static void connections_are_looked_at_when_something_goes(void **state)
{
    (void)state;
    struct network_backend backends[] = {{address(ALIVE), PORT}, {address(GONE), PORT}};
    struct network_publish publishes[] = {
        {.protocol = IPPROTO_TCP, .port = PORT, .backends = backends, .backends_n = 2},
        {.protocol = IPPROTO_TCP, .port = PORT + 1, .backends = backends, .backends_n = 2}};
    struct network_state network = {.node_id = 1,
                                    .underlay = {htonl(INADDR_LOOPBACK)},
                                    .pool = {address("10.192.0.0"), NETIP_4_BITS + 10},
                                    .networks = &network.pool,
                                    .networks_n = 1,
                                    .vxlan_port = 4789,
                                    .vxlan_id = 7401,
                                    .publishes = publishes,
                                    .publishes_n = 1};
    cleanup_netlink struct netlink *nl = NULL;
    struct err err;
    bool connected;
    reconnects = false;
    if (obstacle_reported() || unshare(CLONE_NEWNET) < 0)
        skip();
    struct network_memory *memory = network_memory_new();
    assert_int_equal(netlink_open(NETLINK_NETFILTER, &nl, &err), 0);
    for (int i = 0; i < 2; i++) /* the first brings up lo, which then counts as the link */
        assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_true(add_connection(nl, CLIENT_PORT, GONE));
    assert_true(add_connection(nl, CLIENT_PORT + 1, "10.192.0.7")); /* any look takes it away */
    network.publishes_n = 2;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_false(add_connection(nl, CLIENT_PORT + 1, ALIVE));
    publishes[0].backends_n = 1;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_true(add_connection(nl, CLIENT_PORT, ALIVE));
    /* One more backend deals out the slots anew, but none is lost. */
    assert_true(add_connection(nl, CLIENT_PORT + 2, "10.192.0.7"));
    publishes[0].backends_n = 2;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_false(add_connection(nl, CLIENT_PORT + 2, ALIVE));
    backends[1].port++;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_true(add_connection(nl, CLIENT_PORT + 2, ALIVE));
    network_memory_free(memory);
}

/* A rollout takes a backend out, and removes its container later. */
static void a_container_that_goes_matters_only_if_it_had_connections_to_finish(void **state)
{
    (void)state;
    struct network_backend backends[] = {
        {address(ALIVE), PORT}, {address(GONE), PORT}, {address("10.192.0.4"), PORT}};
    const struct network_remote remotes[] = {
        {backends[0].address, 2}, {backends[1].address, 2}, {backends[2].address, 2}};
    const struct network_peer peer = {.id = 2, .underlay = {inet_addr("192.0.2.2")}};
    const struct network_prefix networks[] = {{address("10.192.0.0"), NETIP_4_BITS + 20},
                                              {address("10.192.16.0"), NETIP_4_BITS + 20}};
    struct network_publish publish = {
        .protocol = IPPROTO_TCP, .port = PORT, .backends = backends, .backends_n = 3};
    struct network_state network = {.node_id = 1,
                                    .underlay = {inet_addr(MEMBER)},
                                    .pool = {address("10.192.0.0"), NETIP_4_BITS + 10},
                                    .vxlan_port = 4789,
                                    .vxlan_id = 7401,
                                    .networks = networks,
                                    .networks_n = 1,
                                    .peers = &peer,
                                    .peers_n = 1,
                                    .remotes = remotes,
                                    .remotes_n = 3,
                                    .publishes = &publish,
                                    .publishes_n = 1};
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netlink struct netlink *route = NULL;
    struct err err;
    bool connected;
    reconnects = false;
    if (obstacle_reported() || unshare(CLONE_NEWNET) < 0)
        skip();
    struct network_memory *memory = network_memory_new();
    const struct in6_addr own = address(MEMBER);
    assert_int_equal(netlink_open(NETLINK_ROUTE, &route, &err), 0);
    netdev_add_address(route, if_nametoindex("lo"), &own, RT_SCOPE_UNIVERSE);
    assert_int_equal(netlink_flush(route, &err), 0);
    assert_int_equal(netlink_open(NETLINK_NETFILTER, &nl, &err), 0);
    for (int i = 0; i < 2; i++)
        assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);

    /* The last backend has no connection. The one to nowhere shows whether anybody looks. */
    publish.backends_n = 2;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_true(add_connection(nl, CLIENT_PORT + 1, "10.192.0.7"));
    network.remotes_n = 2;
    network.networks_n = 2; /* nor does a table that we replace ourselves need a look */
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_false(add_connection(nl, CLIENT_PORT + 1, ALIVE));

    assert_true(add_connection(nl, CLIENT_PORT, GONE));
    publish.backends_n = 1;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_false(add_connection(nl, CLIENT_PORT, ALIVE));
    network.remotes_n = 1;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_true(add_connection(nl, CLIENT_PORT, ALIVE));
    network_memory_free(memory);
}

/* Send a datagram to PORT of this node, and return true if it gets to @server. */
static bool is_delivered(int client, int server)
{
    const struct sockaddr_in to = {
        .sin_family = AF_INET, .sin_port = htons(PORT), .sin_addr = {inet_addr(MEMBER)}};
    char byte = 0;
    sendto(client, &byte, 1, 0, (const struct sockaddr *)&to, sizeof(to));
    return poll(&(struct pollfd){.fd = server, .events = POLLIN}, 1, 2000) == 1 &&
           recv(server, &byte, 1, 0) == 1;
}

static void a_udp_flow_that_is_older_than_its_published_port_reaches_it(void **state)
{
    (void)state;
    const struct network_backend backend = {.address = address(ALIVE), .port = PORT + 1};
    const struct network_publish publish = {
        .protocol = IPPROTO_UDP, .port = PORT, .backends = &backend, .backends_n = 1};
    struct network_state network = {.node_id = 1,
                                    .underlay = {inet_addr(MEMBER)},
                                    .pool = {address("10.192.0.0"), NETIP_4_BITS + 10},
                                    .networks = &network.pool,
                                    .networks_n = 1,
                                    .vxlan_port = 4789,
                                    .vxlan_id = 7401,
                                    .publishes = &publish};
    const struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    const struct in6_addr own = address(MEMBER);
    cleanup_netlink struct netlink *route = NULL;
    struct err err;
    bool connected;
    reconnects = false;
    if (obstacle_reported() || unshare(CLONE_NEWNET) < 0)
        skip();
    struct network_memory *memory = network_memory_new();
    assert_int_equal(netlink_open(NETLINK_ROUTE, &route, &err), 0);
    netdev_add_address(route, if_nametoindex("lo"), &own, RT_SCOPE_UNIVERSE);
    assert_int_equal(netlink_flush(route, &err), 0);
    for (int i = 0; i < 2; i++)
        assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);

    /* The socket on the node itself gets what is not translated. */
    cleanup_close int client = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    cleanup_close int server = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(server, (const struct sockaddr *)&at, sizeof(at)), 0);
    assert_true(is_delivered(client, server));
    network.publishes_n = 1;
    assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    assert_false(is_delivered(client, server));
    network_memory_free(memory);
}

/* To a kernel without zones, the zone is one more key that cannot be set, like the state. */
void real_set(struct nftnl_expr *expr, uint16_t type,
              uint32_t value) __asm__("__real_nftnl_expr_set_u32");
void wrapped_set(struct nftnl_expr *expr, uint16_t type,
                 uint32_t value) __asm__("__wrap_nftnl_expr_set_u32");

void wrapped_set(struct nftnl_expr *expr, uint16_t type, uint32_t value)
{
    if (lacks_zones && type == NFTNL_EXPR_CT_KEY && value == NFT_CT_ZONE &&
        str_equal(nftnl_expr_get_str(expr, NFTNL_EXPR_NAME), "ct")) {
        value = NFT_CT_STATE;
        zone_rules++;
    }
    real_set(expr, type, value);
}

static void a_kernel_without_zones_gets_the_other_rules(void **state)
{
    (void)state;
    const struct network_state network = {.node_id = 1,
                                          .underlay = {htonl(INADDR_LOOPBACK)},
                                          .pool = {address("10.192.0.0"), NETIP_4_BITS + 10},
                                          .vxlan_port = 4789,
                                          .vxlan_id = 7401};
    struct err err;
    bool connected;
    reconnects = false;
    if (obstacle_reported() || unshare(CLONE_NEWNET) < 0)
        skip();
    struct network_memory *memory = network_memory_new();
    lacks_zones = true;
    for (int i = 0; i < 2; i++)
        assert_int_equal(network_apply_each(memory, &network, &connected, &err), 0);
    lacks_zones = false;
    assert_int_equal(zone_rules, 1); /* it is not asked again */
    network_memory_free(memory);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_new_connection_from_the_same_port_is_kept),
        cmocka_unit_test(connections_are_looked_at_when_something_goes),
        cmocka_unit_test(a_container_that_goes_matters_only_if_it_had_connections_to_finish),
        cmocka_unit_test(a_udp_flow_that_is_older_than_its_published_port_reaches_it),
        cmocka_unit_test(a_kernel_without_zones_gets_the_other_rules),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
