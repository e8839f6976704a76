/* SPDX-License-Identifier: Apache-2.0 */
/* Who is behind a service's address and its published port while members come and go. What pings
 * say of them is replaced at link time. */
#include "tests/unit/store/world.h"

#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/network/netpath.h"
#include "node/task/network/netpaths.h"
#include "node/task/network/netstate.h"
#include "node/task/reconcile.h"

#include <arpa/inet.h>

static struct netpath ways[6]; /* by member */

const struct netpath *netpaths_find(const struct netpaths *paths, uint32_t peer)
{
    (void)paths;
    return &ways[peer];
}

const struct agent_view *reconcile_agents(const struct reconcile *r)
{
    (void)r;
    return NULL;
}

/* A task of app.web on each of three members; the fourth has none. */
static int setup(void **state)
{
    world_setup(state);
    struct world *w = *state;
    struct attachment network = {.network = "default"};
    struct port_spec port = {.published = 8080, .target = 80};
    struct deploy_service web = {.name = "web",
                                 .spec = {.image = "i",
                                          .replicas = 3,
                                          .networks = &network,
                                          .networks_n = 1,
                                          .ports = &port,
                                          .ports_n = 1}};
    init_three(w);
    assert_int_equal(add_node(w, "n4"), 4);
    deploy_app(w, &web, 1, false);
    for (int64_t node = 1; node <= 3; node++) {
        struct change_result placed = place(w, "app.web", node, node);
        assert_int_equal(placed.err.code, 0);
        report(w, node,
               (struct task_observation){
                   .task_id = placed.id, .state = TASK_RUNNING, .run = 1, .sequence = 1});
    }
    memset(ways, 0, sizeof(ways));
    return 0;
}

static void set_status(struct world *w, int64_t node_id, enum node_status status)
{
    struct change_node_status change = {.node_id = node_id, .status = status};
    must(w, CHANGE_NODE_STATUS, &change);
}

static struct daemon daemon_of(struct world *w, int64_t id, struct task_parts *parts)
{
    struct daemon d = {.id = id, .store = w->store, .task = parts};
    d.ip.s_addr = htonl(0x0a000100 + (uint32_t)id); /* 10.0.1.ID, as in the table of nodes */
    return d;
}

/* How many tasks member @id hands connections to. */
static size_t serving(struct world *w, int64_t id)
{
    struct task_parts parts = {0};
    struct daemon d = daemon_of(w, id, &parts);
    struct netstate net;
    assert_true(netstate_init(&net, &d, NULL));
    assert_int_equal(net.state.publishes_n, 1); /* without a task it refuses */
    assert_true(net.state.services_n >= 1);
    size_t n = net.publishes[0].backends_n;
    assert_int_equal(net.services[0].backends_n, n);
    netstate_release(&net);
    return n;
}

static void tasks_of_a_lost_member_do_not_serve(void **state)
{
    struct world *w = *state;
    assert_int_equal(serving(w, 1), 3);
    set_status(w, 3, NODE_DOWN);
    assert_int_equal(serving(w, 1), 2);
    set_status(w, 3, NODE_UP);
    assert_int_equal(serving(w, 1), 3);
}

static void tasks_serve_while_their_daemon_alone_is_away(void **state)
{
    struct world *w = *state;
    set_status(w, 2, NODE_DOWN);
    set_status(w, 3, NODE_DOWN);
    ways[2].up = true;
    ways[3].plain = true;
    assert_int_equal(serving(w, 1), 3);
    ways[3].plain = false;
    assert_int_equal(serving(w, 1), 2);
}

static void tasks_of_a_silent_node_serve_only_if_no_other_does(void **state)
{
    struct world *w = *state;
    ways[2].silent = ways[3].silent = true;
    assert_int_equal(serving(w, 4), 1);
    ways[1].silent = true;
    assert_int_equal(serving(w, 4), 3);
}

static void our_own_serve_whatever_the_state_says_of_us(void **state)
{
    struct world *w = *state;
    for (int64_t node = 1; node <= 3; node++)
        set_status(w, node, NODE_DOWN);
    assert_int_equal(serving(w, 1), 1);
}

static void without_a_living_member_it_refuses(void **state)
{
    struct world *w = *state;
    for (int64_t node = 1; node <= 3; node++)
        set_status(w, node, NODE_DOWN);
    assert_int_equal(serving(w, 4), 0); /* but its port and its address are there */
}

/* How many addresses of tasks elsewhere member @id knows a way to. */
static size_t remotes(struct world *w, int64_t id, size_t *ret_peers)
{
    struct task_parts parts = {0};
    struct daemon d = daemon_of(w, id, &parts);
    struct netstate net;
    assert_true(netstate_init(&net, &d, NULL));
    size_t n = net.state.remotes_n;
    *ret_peers = net.state.peers_n;
    netstate_release(&net);
    return n;
}

static void a_machine_has_the_address_of_one_that_is_lost(void **state)
{
    struct world *w = *state;
    struct change_node_add add = {
        .node = {.name = "new", .address = "10.0.1.3:7400", .level = LEVEL_FIRST},
        .token_hash = HASH_A};
    add.node.public_key.data = (unsigned char *)"new";
    add.node.public_key.len = 3;
    set_status(w, 3, NODE_DOWN);
    int64_t id = must(w, CHANGE_NODE_ADD, &add);
    struct task_parts parts = {0};
    struct daemon d = daemon_of(w, 1, &parts);
    struct netstate net;
    assert_true(netstate_init(&net, &d, NULL));
    assert_int_equal(net.state.peers_n, 3);
    for (size_t i = 0; i < net.state.peers_n; i++)
        assert_int_not_equal(net.peers[i].id, 3);
    netstate_release(&net);
    /* For itself that one is no other machine. */
    d = daemon_of(w, id, &parts);
    assert_int_equal(inet_pton(AF_INET, "10.0.1.3", &d.ip), 1);
    assert_true(netstate_init(&net, &d, NULL));
    assert_int_equal(net.state.peers_n, 3);
    for (size_t i = 0; i < net.state.peers_n; i++)
        assert_int_not_equal(net.peers[i].id, 3);
    netstate_release(&net);
    /* It goes, the other comes back. */
    set_status(w, 3, NODE_UP);
    set_status(w, id, NODE_DOWN);
    d = daemon_of(w, 1, &parts);
    assert_true(netstate_init(&net, &d, NULL));
    assert_int_equal(net.state.peers_n, 3);
    for (size_t i = 0; i < net.state.peers_n; i++)
        assert_int_not_equal(net.peers[i].id, id);
    netstate_release(&net);
}

static void a_task_that_was_given_up_has_no_way_to_it(void **state)
{
    struct world *w = *state;
    struct task *tasks;
    size_t peers, n;
    struct change_task_end end = {0};
    store_list(w->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        if (tasks[i].node_id == 3)
            end.task_id = tasks[i].id;
    record_free_list(&task_type, tasks, n);
    set_status(w, 3, NODE_DOWN);
    assert_int_equal(remotes(w, 1, &peers), 2); /* it may come back, and go on */
    must(w, CHANGE_TASK_END, &end);
    assert_int_equal(remotes(w, 1, &peers), 1);
    ways[3].up = true; /* its daemon alone is away */
    assert_int_equal(remotes(w, 1, &peers), 2);
    assert_int_equal(peers, 3);
}

/* Releases up to 0.9.0 accepted such a subnet, and a node can move into one. */
static void a_subnet_that_contains_a_node_is_disabled(void **state)
{
    struct world *w = *state;
    struct task_parts parts = {0};
    struct daemon d = daemon_of(w, 1, &parts);
    struct change_network_create lan = {
        .network = {.name = "lan", .prefix = "10.0.1.0/28", .internal = true}};
    struct change_network_create other = {.network = {.name = "other", .prefix = "10.0.2.0/24"}};
    struct netstate net;
    must(w, CHANGE_NETWORK_CREATE, &lan);
    must(w, CHANGE_NETWORK_CREATE, &other);
    assert_true(netstate_init(&net, &d, NULL));
    assert_int_equal(net.state.networks_n, 2); /* app_default and other */
    assert_int_equal(net.state.internals_n, 0);
    assert_non_null(strstr(net.conflict, "network lan is disabled"));
    netstate_release(&net);
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(tasks_of_a_lost_member_do_not_serve),
        TEST(tasks_serve_while_their_daemon_alone_is_away),
        TEST(a_machine_has_the_address_of_one_that_is_lost),
        TEST(a_task_that_was_given_up_has_no_way_to_it),
        TEST(tasks_of_a_silent_node_serve_only_if_no_other_does),
        TEST(our_own_serve_whatever_the_state_says_of_us),
        TEST(without_a_living_member_it_refuses),
        TEST(a_subnet_that_contains_a_node_is_disabled),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
