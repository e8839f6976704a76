/* SPDX-License-Identifier: Apache-2.0 */
/* Real devices in three network namespaces: the kernel's WireGuard where there is one, and else
 * wireguard-go. Node 1 has a link to nodes 2 and 3, which have none to each other. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/digest.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/net/netname.h"
#include "runtime/net/network.h"
#include "runtime/net/wireguard/wg_device.h"
#include "tests/unit/obstacle.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <unistd.h>

enum {
    NODES = 3,
    PORT = 7400,
    TEST_PORT = 9,
    PATIENCE_MS = 30000,
    MANY = 1500
};

static struct node {
    int netns;
    char run_dir[64];
    struct wireguard_key public_key;
    struct in_addr addresses[2];
    struct wireguard_route routes[NODES + 1][2];
    struct wireguard_peer peers[2];
    struct wireguard_config config;
} nodes[NODES + 1];

static char directory[] = "/tmp/wherry-wireguard-XXXXXX";
static char cgroup[64];

static struct node *enter(uint32_t id)
{
    assert_int_equal(setns(nodes[id].netns, CLONE_NEWNET), 0);
    return &nodes[id];
}

__attribute__((format(printf, 2, 3))) static bool shell(uint32_t id, const char *fmt, ...)
{
    cleanup_buf struct buf command = BUF_INIT;
    va_list args;
    va_start(args, fmt);
    buf_vprintf(&command, fmt, args);
    va_end(args);
    enter(id);
    return system(command.data) == 0;
}

static void apply(uint32_t id)
{
    struct err err;
    if (wireguard_apply(&enter(id)->config, &err) < 0)
        fail_msg("node %u: %s", id, err.msg);
}

static struct wireguard_endpoint endpoint(const char *text)
{
    struct wireguard_endpoint e = {.port = PORT};
    assert_true(netip_parse(text, &e.address));
    return e;
}

static struct wireguard_peer *add_peer(uint32_t id, uint32_t other, const char *address)
{
    struct node *node = &nodes[id];
    struct wireguard_peer *peer = &node->peers[node->config.peers_n++];
    node->routes[other][0] = (struct wireguard_route){.address = netname_mesh_address(other),
                                                      .source = netname_mesh_address(id)};
    *peer = (struct wireguard_peer){.public_key = nodes[other].public_key,
                                    .endpoint = endpoint(address),
                                    .routes = node->routes[other],
                                    .routes_n = 1,
                                    .prefix6 = netname_mesh_prefix(other)};
    return peer;
}

static struct sockaddr_in test_address(uint32_t id)
{
    return (struct sockaddr_in){
        .sin_family = AF_INET, .sin_port = htons(TEST_PORT), .sin_addr = netname_mesh_address(id)};
}

/* Send a datagram to the mesh address of @to. Returns 0 or errno. */
static int send_one(uint32_t from, uint32_t to)
{
    static const char data[1200];
    const struct sockaddr_in there = test_address(to);
    enter(from);
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM, 0);
    return sendto(fd, data, sizeof(data), 0, (const void *)&there, sizeof(there)) < 0 ? errno : 0;
}

static bool reaches(uint32_t from, uint32_t to)
{
    const struct sockaddr_in here = test_address(to);
    enter(to);
    cleanup_close int fd = socket(AF_INET, SOCK_DGRAM, 0);
    assert_int_equal(bind(fd, (const void *)&here, sizeof(here)), 0);
    for (const int64_t end = clock_boot_ms() + PATIENCE_MS; clock_boot_ms() < end;)
        if (send_one(from, to) == 0 && poll(&(struct pollfd){fd, POLLIN, 0}, 1, 100) == 1)
            return true;
    return false;
}

/* What node @id knows of @other; zeroes if it is not a peer. */
static struct wireguard_peer_status status_of(uint32_t id, uint32_t other)
{
    struct wireguard_status status;
    struct wireguard_peer_status found = {0};
    struct err err;
    assert_int_equal(wireguard_read(enter(id)->run_dir, &status, &err), 0);
    for (size_t i = 0; i < status.peers_n; i++)
        if (memcmp(&status.peers[i].public_key, &nodes[other].public_key, WIREGUARD_KEY_BYTES) == 0)
            found = status.peers[i];
    wireguard_status_release(&status);
    return found;
}

static enum wireguard_kind kind_of(uint32_t id)
{
    struct wireguard_status status;
    struct err err;
    assert_int_equal(wireguard_read(enter(id)->run_dir, &status, &err), 0);
    const enum wireguard_kind kind = status.kind;
    wireguard_status_release(&status);
    return kind;
}

/* A shell command that sets $pid to the wireguard-go of the current namespace. */
#define FIND_PROCESS                                                                               \
    "pid=$(for p in $(grep -l '%s/wireguard$' /proc/[0-9]*/cgroup 2>/dev/null | cut -d/ -f3); do " \
    "[ /proc/$p/ns/net -ef /proc/self/ns/net ] && echo $p; done); [ -n \"$pid\" ] && "

static int set_up(void **state)
{
    (void)state;
    for (uint32_t id = 1; id <= NODES; id++) {
        struct node *node = &nodes[id];
        assert_int_equal(unshare(CLONE_NEWNET), 0);
        *node = (struct node){.netns = open("/proc/self/ns/net", O_RDONLY),
                              .addresses = {netname_mesh_address(id), netname_relay_address(id)},
                              .config = {.allow_userspace = true,
                                         .run_dir = node->run_dir,
                                         .cgroup_parent = cgroup,
                                         .port = PORT,
                                         .mtu = 1420,
                                         .addresses = node->addresses,
                                         .addresses_n = 2,
                                         .peers = node->peers}};
        snprintf(node->run_dir, sizeof(node->run_dir), "%s/%u", directory, id);
        wireguard_key_generate(&node->config.private_key);
        wireguard_key_public(&node->config.private_key, &node->public_key);
    }
    for (uint32_t id = 2; id <= NODES; id++) {
        assert_true(shell(1,
                          "i=%u; ip link add to$i up type veth peer eth0 netns /proc/self/fd/%d && "
                          "ip addr add 10.0.$i.1/24 dev to$i && "
                          "ip addr add fd00:$i::1/64 dev to$i nodad",
                          id, nodes[id].netns));
        assert_true(shell(id,
                          "i=%u; ip link set eth0 up && ip addr add 10.0.$i.$i/24 dev eth0 && "
                          "ip addr add fd00:$i::$i/64 dev eth0 nodad && "
                          "ip route add default via 10.0.$i.1",
                          id));
    }
    add_peer(1, 2, "10.0.2.2")->endpoint.port = 0;
    add_peer(2, 1, "10.0.2.1");
    return 0;
}

static int tear_down(void **state)
{
    struct err err;
    (void)state;
    unsetenv("WHERRY_WIREGUARD");
    for (uint32_t id = 1; id <= NODES; id++) {
        assert_int_equal(wireguard_remove(enter(id)->run_dir, &err), 0);
        close(nodes[id].netns);
    }
    return 0;
}

static void connect_pair(void)
{
    apply(1);
    apply(2);
    assert_true(reaches(2, 1));
}

static void test_public_key_matches_rfc_7748(void **state)
{
    struct wireguard_key key, public_key;
    char text[2 * WIREGUARD_KEY_BYTES + 1];
    (void)state;
    hex_decode("77076d0a7318a57d3c16c17251b26645df4c2f87ebc0992ab177fba51db92c2a", &key,
               sizeof(key));
    wireguard_key_public(&key, &public_key);
    hex_encode(&public_key, sizeof(public_key), text);
    assert_string_equal(text, "8520f0098930a754748b7ddcb43ef75a0dbf3a0d26381af4eba4a98eaa9b4e6a");
}

static void test_only_differences_are_sent(void **state)
{
    const struct wireguard_route route = {.address = netname_relay_address(3)};
    struct wireguard_peer peers[] = {{.public_key = {{1}}, .routes = &route, .routes_n = 1},
                                     {.public_key = {{2}}}};
    const struct wireguard_config config = {
        .private_key = {{0xff}}, .port = PORT, .peers = peers, .peers_n = 2};
    cleanup_wg_device struct wg_device device = {.private_key = {{0xf8, [31] = 0x40}},
                                                 .port = PORT};
    struct wg_changes changes;
    (void)state;
    wg_device_add_peer(&device, &peers[0].public_key);
    wg_device_add_peer(&device, &peers[1].public_key);
    LIST_ADD(device.peers[0].allowed) = route.address;
    wg_changes_find(&device, &config, &changes);
    assert_true(wg_changes_empty(&changes));

    /* An address that moves is only added to its new peer. */
    peers[0].routes_n = 0;
    peers[1].routes = &route;
    peers[1].routes_n = 1;
    wg_changes_find(&device, &config, &changes);
    assert_int_equal(changes.peers_n, 1);
    assert_ptr_equal(changes.peers[0].wanted, &peers[1]);
    assert_true(changes.peers[0].add_allowed && !changes.peers[0].replace_allowed);
    wg_changes_release(&changes);

    peers[1].routes_n = 0;
    wg_changes_find(&device, &config, &changes);
    assert_int_equal(changes.peers_n, 1);
    assert_true(changes.peers[0].wanted == &peers[0] && changes.peers[0].replace_allowed);
    wg_changes_release(&changes);

    /* An IPv6 prefix is added once, and replaces a different one. */
    peers[0].routes_n = 1;
    peers[1].prefix6 = netname_mesh_prefix(2);
    wg_changes_find(&device, &config, &changes);
    assert_int_equal(changes.peers_n, 1);
    assert_true(changes.peers[0].add_allowed && !changes.peers[0].replace_allowed);
    wg_changes_release(&changes);
    wg_peer_allow(&device.peers[1], &peers[1].prefix6);
    wg_changes_find(&device, &config, &changes);
    assert_true(wg_changes_empty(&changes));
    peers[1].prefix6 = netname_mesh_prefix(3);
    wg_changes_find(&device, &config, &changes);
    assert_true(changes.peers_n == 1 && changes.peers[0].replace_allowed);
    wg_changes_release(&changes);
}

static void test_a_pair_connects_and_keeps_its_session(void **state)
{
    (void)state;
    assert_int_equal(kind_of(1), WIREGUARD_NONE);
    connect_pair();
    assert_int_equal(kind_of(1), wireguard_support());
    const struct wireguard_peer_status before = status_of(1, 2);
    const struct wireguard_endpoint learned = endpoint("10.0.2.2");
    assert_true(netip_equal(&before.endpoint.address, &learned.address));
    assert_int_equal(before.endpoint.port, PORT);
    assert_in_range(before.handshake_ms, clock_wall_ms() - 2L * PATIENCE_MS, clock_wall_ms());
    assert_true(before.received_bytes > 1200 && before.sent_bytes > 0);

    nodes[1].config.mtu = 1400;
    nodes[1].routes[2][0].mtu = 1300;
    nodes[1].peers[0].keepalive_s = 25;
    apply(1);
    assert_true(reaches(1, 2));
    assert_int_equal(status_of(1, 2).handshake_ms, before.handshake_ms);
    assert_true(shell(1, "ip link show wherry1 | grep -q 'mtu 1400' && "
                         "ip route show 240.87.0.2 | grep -q 'src 240.87.0.1 mtu 1300'"));

    nodes[1].config.peers_n = 0;
    nodes[1].config.addresses_n = 1;
    apply(1);
    assert_int_equal(status_of(1, 2).received_bytes, 0);
    assert_int_equal(send_one(1, 2), EHOSTUNREACH);
    assert_false(shell(1, "ip addr show wherry1 | grep -q 240.88"));
}

static void test_ipv6_endpoints(void **state)
{
    (void)state;
    nodes[2].peers[0].endpoint = endpoint("fd00:2::1");
    connect_pair();
    const struct wireguard_endpoint seen = status_of(1, 2).endpoint, real = endpoint("fd00:2::2");
    assert_true(netip_equal(&seen.address, &real.address));
}

static void test_a_new_key_is_used(void **state)
{
    (void)state;
    connect_pair();
    wireguard_key_generate(&nodes[2].config.private_key);
    wireguard_key_public(&nodes[2].config.private_key, &nodes[2].public_key);
    nodes[1].peers[0].public_key = nodes[2].public_key;
    connect_pair();
    assert_true(status_of(1, 2).handshake_ms > 0);
}

/* The WireGuard packets of nodes 2 and 3 travel inside their tunnels to node 1. */
static void test_a_relayed_pair(void **state)
{
    (void)state;
    add_peer(1, 3, "10.0.3.3");
    add_peer(3, 1, "10.0.3.1");
    for (uint32_t id = 2; id <= 3; id++) {
        const uint32_t other = 5 - id;
        nodes[1].routes[id][1] = (struct wireguard_route){.address = netname_relay_address(id)};
        nodes[1].peers[id - 2].routes_n = 2;
        nodes[id].routes[1][1] = (struct wireguard_route){.address = netname_relay_address(other),
                                                          .source = netname_relay_address(id)};
        nodes[id].peers[0].routes_n = 2;
        add_peer(id, other, other == 2 ? "240.88.0.2" : "240.88.0.3");
        nodes[id].routes[other][0].mtu = 1360;
    }
    for (uint32_t id = 1; id <= NODES; id++)
        apply(id);
    assert_true(shell(1, "echo 1 >/proc/sys/net/ipv4/conf/wherry1/forwarding"));
    assert_true(reaches(2, 3));
    assert_true(reaches(3, 2));
    assert_true(status_of(1, 2).received_bytes > 1200);
}

/* More addresses than fit into one netlink request, or into one message of the answer. */
static void test_a_peer_with_many_addresses(void **state)
{
    static struct wireguard_route routes[MANY];
    (void)state;
    for (uint32_t i = 0; i < MANY; i++)
        routes[i] = (struct wireguard_route){.address = netname_mesh_address(MANY + 1 - i)};
    nodes[1].peers[0].routes = routes;
    nodes[1].peers[0].routes_n = MANY;
    connect_pair();
    assert_true(status_of(1, 2).handshake_ms > 0);
}

static void test_a_port_in_use_is_reported(void **state)
{
    const struct sockaddr_in any = {.sin_family = AF_INET, .sin_port = htons(PORT)};
    struct err err;
    (void)state;
    enter(1);
    const int fd = socket(AF_INET, SOCK_DGRAM, 0);
    assert_int_equal(bind(fd, (const void *)&any, sizeof(any)), 0);
    assert_int_equal(wireguard_apply(&nodes[1].config, &err), ERR_BUSY);
    close(fd);
    connect_pair();
}

static void test_without_wireguard_nothing_follows_the_default_route(void **state)
{
    struct err err;
    (void)state;
    assert_int_equal(send_one(2, 1), 0);
    setenv("WHERRY_WIREGUARD", "userspace", 1);
    nodes[2].config.allow_userspace = false;
    assert_int_equal(wireguard_apply(&enter(2)->config, &err), ERR_UNSUPPORTED);
    assert_int_equal(kind_of(2), WIREGUARD_NONE);
    assert_int_equal(send_one(2, 1), EHOSTUNREACH);
}

static void test_wireguard_go_is_confined_and_restarted(void **state)
{
    (void)state;
    apply(1);
    setenv("WHERRY_WIREGUARD", "userspace", 1);
    connect_pair();
    assert_int_equal(kind_of(2), WIREGUARD_USERSPACE);
    assert_true(shell(2,
                      FIND_PROCESS "! grep -q WHERRY /proc/$pid/environ && "
                                   "[ ! -e /proc/$pid/root/etc ] && "
                                   "grep -q 'CapEff.*0000000000001400' /proc/$pid/status",
                      cgroup));
    assert_true(shell(2, FIND_PROCESS "kill -9 $pid", cgroup));
    assert_true(shell(2, "timeout 30 sh -c 'while ip link | grep -q wherry1; do sleep .1; done'"));
    assert_int_equal(kind_of(2), WIREGUARD_NONE);
    assert_int_equal(send_one(2, 1), EHOSTUNREACH);
    unsetenv("WHERRY_WIREGUARD"); /* as after a reboot into a kernel that may have it */
    connect_pair();
    assert_int_equal(kind_of(2), wireguard_support());
}

static void test_clearing_the_network_leaves_nothing(void **state)
{
    struct err err;
    (void)state;
    setenv("WHERRY_WIREGUARD", "userspace", 1);
    apply(2);
    assert_int_equal(network_clear(&err), 0);
    assert_false(shell(2, "(ip link; ip route) | grep -q 'wherry1\\|240\\.8'"));
    const int64_t end = clock_boot_ms() + PATIENCE_MS;
    while (shell(2, FIND_PROCESS "sleep .1", cgroup))
        assert_true(clock_boot_ms() < end);
}

static void test_a_link_of_another_kind_is_left_alone(void **state)
{
    struct err err;
    (void)state;
    assert_true(shell(2, "ip link add wherry1 type bridge"));
    assert_int_equal(wireguard_apply(&nodes[2].config, &err), ERR_EXISTS);
    assert_int_equal(kind_of(2), WIREGUARD_NONE);
    assert_int_equal(wireguard_remove(nodes[2].run_dir, &err), 0);
    assert_true(shell(2, "ip link | grep -q wherry1"));
}

#define device_test(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_public_key_matches_rfc_7748),
        cmocka_unit_test(test_only_differences_are_sent),
        device_test(test_a_pair_connects_and_keeps_its_session),
        device_test(test_ipv6_endpoints),
        device_test(test_a_new_key_is_used),
        device_test(test_a_relayed_pair),
        device_test(test_a_peer_with_many_addresses),
        device_test(test_a_port_in_use_is_reported),
        device_test(test_without_wireguard_nothing_follows_the_default_route),
        device_test(test_wireguard_go_is_confined_and_restarted),
        device_test(test_clearing_the_network_leaves_nothing),
        device_test(test_a_link_of_another_kind_is_left_alone),
    };
    if (obstacle_reported())
        return 0;
    check(mkdtemp(directory));
    snprintf(cgroup, sizeof(cgroup), "/wherry-wireguard-test-%d", getpid());
    const int failed = cmocka_run_group_tests(tests, NULL, NULL);
    cleanup_free char *remove = str_printf("c=%s; rmdir /sys/fs/cgroup/*$c/wireguard "
                                           "/sys/fs/cgroup/*$c /sys/fs/cgroup$c/wireguard "
                                           "/sys/fs/cgroup$c 2>/dev/null; rm -r %s",
                                           cgroup, directory);
    return system(remove) != 0 || failed;
}
