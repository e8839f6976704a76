/* SPDX-License-Identifier: Apache-2.0 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/base.h"
#include "base/buf.h"
#include "base/list.h"
#include "base/net/hostport.h"
#include "node/network/mesh/path.h"
#include "node/network/mesh/punch.h"
#include "runtime/net/netname.h"

/* This node is at home. Its twin has the same address in another home. */
enum {
    SERVER = 1,
    SELF,
    TWIN,
    SPARE,
    NEIGHBOR,
    NODES
};

#define TWIN_PUBLIC "198.51.100.3:7400"

static const char *const announced[NODES] = {[SERVER] = "203.0.113.1:7400",
                                             [SELF] = "192.168.1.10:7400",
                                             [TWIN] = "192.168.1.10:7400",
                                             [SPARE] = "203.0.113.4:7400",
                                             [NEIGHBOR] = "192.168.1.11:7400"};

static struct world {
    struct paths paths;
    struct wireguard_peer_status device[NODES];
    bool arrives[NODES];
    unsigned sets[NODES]; /* how often the endpoint was set */
    int64_t now_ms;
} w;

static struct wireguard_endpoint at(const char *text)
{
    struct wireguard_endpoint endpoint = {0};
    int port = 0;
    assert_true(hostport_parse(text, &endpoint.address, &port));
    endpoint.port = (uint16_t)port;
    return endpoint;
}

static struct path *to(int64_t id)
{
    struct path *path = paths_find(&w.paths, id);
    check(path);
    return path;
}

static int begin(void **state)
{
    (void)state;
    w = (struct world){.paths = {.self_id = SELF, .has_ipv4 = true, .own = at(announced[SELF])},
                       .now_ms = 100000};
    for (int id = SERVER; id < NODES; id++)
        if (id != SELF)
            ARRAY_ADD(w.paths.all, w.paths.n) = (struct path){
                .id = id, .known = true, .announced = {at(announced[id])}, .announced_n = 1};
    return 0;
}

static int end(void **state)
{
    (void)state;
    for (size_t i = 0; i < w.paths.n; i++)
        record_release(&hints_type, &w.paths.all[i].hints);
    free(w.paths.all);
    return 0;
}

static void run(int seconds)
{
    while (seconds-- > 0) {
        w.now_ms += 1000;
        for (size_t i = 0; i < w.paths.n; i++) {
            struct path *path = &w.paths.all[i];
            struct wireguard_peer_status *status = &w.device[path->id];
            status->received_bytes += w.arrives[path->id];
            status->handshake_ms |= w.arrives[path->id];
            path_observe(path, path_needs_tunnel(&w.paths, path) ? status : NULL, w.now_ms);
        }
        paths_judge(&w.paths, w.now_ms);
        paths_step(&w.paths, w.now_ms);
        for (size_t i = 0; i < w.paths.n; i++) {
            struct wireguard_endpoint next = path_take_endpoint(&w.paths.all[i]);
            w.sets[w.paths.all[i].id] += next.port != 0;
            if (next.port)
                w.device[w.paths.all[i].id].endpoint = next;
        }
    }
}

static void connect_from(int64_t id, const char *source)
{
    const struct wireguard_endpoint from = at(source);
    path_set_bus(&w.paths, to(id), PATH_BUS_OUTSIDE, &from.address);
}

static void hear(int64_t from, struct hint *nodes, size_t n, bool behind_nat, bool own_source)
{
    struct hints copy;
    record_copy(&hints_type,
                &(struct hints){.behind_nat = behind_nat, .nodes = nodes, .nodes_n = n}, &copy);
    path_take_hints(&w.paths, to(from), &copy, own_source);
}

/* Server @id has tunnels to both homes. */
static void server_is_up(int64_t id)
{
    struct hint seen[] = {{.node_id = SELF,
                           .connected = true,
                           .bus_source = "198.51.100.2",
                           .address = "198.51.100.2",
                           .port = 7400},
                          {.node_id = TWIN,
                           .connected = true,
                           .behind_nat = true,
                           .address = "198.51.100.3",
                           .port = 7400}};
    connect_from(id, announced[id]);
    hear(id, seen, ARRAY_SIZE(seen), false, false);
    w.device[id].endpoint = at(announced[id]);
    w.arrives[id] = true;
}

static void twin_is_relayed(void)
{
    server_is_up(SERVER);
    run(10);
    assert_int_equal(to(TWIN)->relay, SERVER);
    w.arrives[TWIN] = true;
    run(1);
}

static bool points_at(int64_t id, const char *text)
{
    const struct wireguard_endpoint wanted = at(text);
    return endpoint_equal(&w.device[id].endpoint, &wanted);
}

static bool routes_relay_address(int64_t peer, uint32_t of)
{
    size_t n;
    cleanup_free struct wireguard_route *routes = path_routes(&w.paths, to(peer), &n);
    for (size_t i = 0; i < n; i++)
        if (routes[i].address.s_addr == netname_relay_address(of).s_addr)
            return true;
    return false;
}

static void a_lan_has_nothing_to_tell(void **state)
{
    struct hints hints;
    (void)state;
    connect_from(NEIGHBOR, "192.168.1.11:50000");
    run(60);
    assert_false(paths_describe(&w.paths, &hints));
    for (size_t i = 0; i < w.paths.n; i++) {
        assert_false(path_needs_tunnel(&w.paths, &w.paths.all[i]));
        assert_int_equal(path_poll_ms(&w.paths, &w.paths.all[i]), 0);
    }
}

static void a_node_that_can_be_dialed_is_not_behind_nat(void **state)
{
    struct hints hints;
    (void)state;
    connect_from(SERVER, "203.0.113.99:50000");
    assert_int_equal(to(SERVER)->check, PATH_CHECK_DUE);
    to(SERVER)->check = PATH_CHECK_OPEN;
    run(10);
    assert_false(paths_describe(&w.paths, &hints));
}

static void a_second_address_of_this_machine_is_not_nat(void **state)
{
    (void)state;
    connect_from(SERVER, announced[SERVER]);
    hear(SERVER, &(struct hint){.node_id = SELF, .bus_source = "10.1.1.1"}, 1, false, true);
    run(10);
    assert_false(path_needs_tunnel(&w.paths, to(SERVER)));
}

static void the_verdict_changes_only_on_evidence(void **state)
{
    (void)state;
    server_is_up(SERVER);
    run(1);
    assert_true(path_needs_encryption(&w.paths, to(SERVER)));
    path_set_bus(&w.paths, to(SERVER), PATH_BUS_NONE, NULL);
    run(60);
    connect_from(SERVER, announced[SERVER]);
    hear(SERVER, &(struct hint){.node_id = SELF, .checking = true}, 1, false, false);
    run(60);
    assert_true(path_needs_encryption(&w.paths, to(SERVER)));
    hear(SERVER, &(struct hint){.node_id = SELF}, 1, false, false);
    run(1);
    assert_false(path_needs_tunnel(&w.paths, to(SERVER)));
    assert_false(paths_behind_nat(&w.paths));
}

static void a_neighbor_that_is_down_needs_no_tunnel(void **state)
{
    (void)state;
    server_is_up(SERVER);
    run(60);
    assert_true(path_needs_tunnel(&w.paths, to(TWIN)));
    assert_false(path_needs_tunnel(&w.paths, to(NEIGHBOR)));
}

static void a_witness_needs_a_tunnel_only_if_two_nodes_are_apart(void **state)
{
    (void)state;
    to(SERVER)->witness = true;
    connect_from(SERVER, announced[SERVER]);
    hear(SERVER, &(struct hint){.node_id = SELF, .bus_source = "10.1.1.1"}, 1, false, false);
    run(10);
    assert_false(path_needs_tunnel(&w.paths, to(SERVER)));
    twin_is_relayed();
    assert_false(path_needs_encryption(&w.paths, to(SERVER)));
}

static void a_learned_endpoint_is_left_alone(void **state)
{
    (void)state;
    server_is_up(SERVER);
    w.device[TWIN].endpoint = at("198.51.100.77:1234");
    w.arrives[TWIN] = true;
    run(600);
    assert_int_equal(w.sets[TWIN] + w.sets[SERVER], 0);
    assert_int_equal(path_detour(&w.paths, to(TWIN), w.now_ms), PATH_DETOUR_ONLY);
    assert_int_equal(path_detour(&w.paths, to(SERVER), w.now_ms), PATH_DETOUR_NONE);
}

static void a_quiet_peer_is_pinged_and_its_endpoint_set_again(void **state)
{
    (void)state;
    server_is_up(SERVER);
    run(2);
    w.arrives[SERVER] = false;
    run(4);
    assert_true(path_wants_ping(&w.paths, to(SERVER)));
    assert_true(to(SERVER)->alive);
    assert_int_equal(w.sets[SERVER], 1);
    run(2);
    assert_false(to(SERVER)->alive);
}

static void a_twin_is_sought_where_the_server_sees_it(void **state)
{
    struct wireguard_endpoint all[PATH_CANDIDATES_MAX];
    (void)state;
    server_is_up(SERVER);
    run(5);
    assert_int_equal(path_candidates(&w.paths, to(TWIN), all), 1);
    assert_true(points_at(TWIN, TWIN_PUBLIC));
    assert_int_equal(to(TWIN)->relay, 0);
}

static void probing_does_not_touch_a_relayed_session(void **state)
{
    unsigned probes = 0;
    (void)state;
    twin_is_relayed();
    assert_true(points_at(TWIN, "240.88.0.3:7400"));
    assert_true(routes_relay_address(SERVER, TWIN));
    assert_false(routes_relay_address(TWIN, TWIN));
    run(20);
    w.sets[TWIN] = 0;
    for (int i = 0; i < 100; i++) {
        run(1);
        probes += path_probes_due(&w.paths, to(TWIN), w.now_ms);
    }
    assert_int_equal(probes, 20);
    assert_int_equal(w.sets[TWIN], 0);
}

static void an_answered_probe_ends_the_relaying(void **state)
{
    const struct wireguard_endpoint direct = at(TWIN_PUBLIC);
    (void)state;
    twin_is_relayed();
    path_on_answer(&w.paths, to(TWIN), &direct, w.now_ms);
    run(30);
    assert_true(path_is_direct(to(TWIN)));
    assert_true(points_at(TWIN, TWIN_PUBLIC));
    assert_false(routes_relay_address(SERVER, TWIN));
}

static void probes_that_mislead_are_ignored_for_a_while(void **state)
{
    const struct wireguard_endpoint direct = at(TWIN_PUBLIC);
    (void)state;
    twin_is_relayed();
    path_on_answer(&w.paths, to(TWIN), &direct, w.now_ms);
    w.arrives[TWIN] = false;
    run(12);
    w.arrives[TWIN] = true;
    run(30);
    path_on_answer(&w.paths, to(TWIN), &direct, w.now_ms);
    assert_int_equal(to(TWIN)->relay, SERVER);
    run(PATH_DISTRUST_MS / 1000);
    path_on_answer(&w.paths, to(TWIN), &direct, w.now_ms);
    assert_int_equal(to(TWIN)->relay, 0);
}

static void a_lost_relay_is_replaced(void **state)
{
    (void)state;
    server_is_up(SPARE);
    twin_is_relayed();
    w.arrives[SERVER] = w.arrives[TWIN] = false;
    run(7);
    assert_int_equal(to(TWIN)->relay, SPARE);
    assert_true(routes_relay_address(SPARE, TWIN));
    assert_false(routes_relay_address(SERVER, TWIN));
    w.arrives[SPARE] = false;
    run(7);
    assert_int_equal(to(TWIN)->relay, 0);
    assert_true(points_at(TWIN, TWIN_PUBLIC));
}

static void a_relay_whose_daemon_is_down_is_kept(void **state)
{
    (void)state;
    server_is_up(SPARE);
    twin_is_relayed();
    path_set_bus(&w.paths, to(SERVER), PATH_BUS_NONE, NULL);
    run(60);
    assert_int_equal(to(TWIN)->relay, SERVER);
    /* And this node's daemon restarts. */
    record_release(&hints_type, &to(SERVER)->hints);
    to(SERVER)->hints = (struct hints){0};
    to(SERVER)->has_hints = false;
    run(60);
    assert_int_equal(to(TWIN)->relay, SERVER);
}

static int decode(struct hint hint)
{
    cleanup_buf struct buf bytes = BUF_INIT;
    cleanup_of(hints) struct hints decoded = {0};
    record_encode(&hints_type, &(struct hints){.nodes = &hint, .nodes_n = 1}, &bytes);
    return hints_decode(bytes.data, bytes.len, &decoded, &(struct err){0});
}

static void a_relay_is_the_last_until_another_node_reaches_both(void **state)
{
    struct hint both[] = {{.node_id = SELF, .connected = true},
                          {.node_id = TWIN, .connected = true}};
    int64_t pair[2];
    (void)state;
    twin_is_relayed();
    assert_true(paths_is_last_relay(&w.paths, SERVER, pair));
    assert_true(pair[0] == SELF && pair[1] == TWIN);
    assert_false(paths_is_last_relay(&w.paths, SPARE, pair));
    hear(NEIGHBOR, both, ARRAY_SIZE(both), true, false); /* behind NAT, without direct tunnels */
    hear(SPARE, both, 1, false, false);
    assert_true(paths_is_last_relay(&w.paths, SERVER, pair));
    hear(SPARE, both, ARRAY_SIZE(both), false, false);
    assert_false(paths_is_last_relay(&w.paths, SERVER, pair));
}

static void invalid_hints_are_rejected(void **state)
{
    char *const invalid[] = {"127.0.0.1", "240.88.0.3", "224.0.0.1", "169.254.1.1", "::1", "x"};
    (void)state;
    assert_int_equal(decode((struct hint){.node_id = 1, .address = "fd00::1", .port = 1}), 0);
    for (size_t i = 0; i < ARRAY_SIZE(invalid); i++)
        assert_int_equal(decode((struct hint){.node_id = 1, .address = invalid[i], .port = 1}),
                         ERR_CORRUPT);
    assert_int_equal(decode((struct hint){.node_id = 1, .address = "10.0.0.1", .port = 65536}),
                     ERR_CORRUPT);
    assert_int_equal(decode((struct hint){.node_id = 65536}), ERR_CORRUPT);
    assert_int_equal(decode((struct hint){.node_id = 1, .bus_source = "x"}), ERR_CORRUPT);
}

static void a_probe_is_valid_for_one_pair_in_one_direction(void **state)
{
    const struct wireguard_key a = {{1}}, b = {{2}}, c = {{3}};
    struct punch_probe probe = {.answer = true, .from = 258, .to = 3, .nonce = 99};
    uint8_t packet[PUNCH_BYTES];
    (void)state;
    punch_encode(&probe, &a, &b, packet);
    probe = (struct punch_probe){0};
    assert_true(punch_decode(packet, &probe));
    assert_true(probe.answer && probe.from == 258 && probe.to == 3 && probe.nonce == 99);
    assert_true(punch_verify(packet, &a, &b));
    assert_false(punch_verify(packet, &b, &a));
    assert_false(punch_verify(packet, &a, &c));
    for (size_t i = 0; i < PUNCH_BYTES; i++) {
        packet[i] ^= 1;
        assert_false(punch_verify(packet, &a, &b));
        packet[i] ^= 1;
    }
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, end)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_lan_has_nothing_to_tell),
        TEST(a_node_that_can_be_dialed_is_not_behind_nat),
        TEST(a_second_address_of_this_machine_is_not_nat),
        TEST(the_verdict_changes_only_on_evidence),
        TEST(a_neighbor_that_is_down_needs_no_tunnel),
        TEST(a_witness_needs_a_tunnel_only_if_two_nodes_are_apart),
        TEST(a_learned_endpoint_is_left_alone),
        TEST(a_quiet_peer_is_pinged_and_its_endpoint_set_again),
        TEST(a_twin_is_sought_where_the_server_sees_it),
        TEST(probing_does_not_touch_a_relayed_session),
        TEST(an_answered_probe_ends_the_relaying),
        TEST(probes_that_mislead_are_ignored_for_a_while),
        TEST(a_lost_relay_is_replaced),
        TEST(a_relay_whose_daemon_is_down_is_kept),
        TEST(a_relay_is_the_last_until_another_node_reaches_both),
        TEST(invalid_hints_are_rejected),
        TEST(a_probe_is_valid_for_one_pair_in_one_direction),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
