/* SPDX-License-Identifier: Apache-2.0 */
/* When the network's job runs, and when it reads the state anew. The job itself and the clock are
 * replaced: the file is part of this program, so that its timer fires when the test says so. */
#include "tests/unit/store/world.h"

#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/task/agent/agent_view.h"
#include "tests/unit/node/controllers.h"

#include <uv.h>

static uint64_t turn_ms; /* that the turn of the loop has taken so far */
static uv_loop_t *the_loop;
#define uv_hrtime() ((uv_now(the_loop) + turn_ms) * 1000000)

static struct net_job *running;
#define controller_job(c, pool, work, done, job)                                                   \
    (check(!running), (void)(work), (void)(running = (job)))

#include "node/task/network/netsync.c" /* NOLINT(bugprone-suspicious-include) */

static struct daemon d;
static struct member_parts member_parts;
static struct task_parts task_parts;
static struct netsync *netsync;
static int reads;         /* of the state */
static uint32_t vxlan_id; /* in it */
static const struct agent_view *agents;

const struct agent_view *reconcile_agents(const struct reconcile *r)
{
    (void)r;
    return agents;
}

void reconcile_on_network(struct reconcile *r, const char *id, int64_t generation, bool connected)
{
    (void)r, (void)id, (void)generation, (void)connected;
}

bool reconcile_has_read(const struct reconcile *r)
{
    (void)r;
    return true;
}

bool netstate_init(struct netstate *net, struct daemon *daemon, const struct netpaths *paths)
{
    (void)daemon, (void)paths;
    *net = (struct netstate){.ipv6 = network_has_ipv6(), .state.vxlan_id = vxlan_id};
    reads++;
    return true;
}

struct netpaths *netpaths_new(struct daemon *daemon, void (*on_path)(void *arg), void *arg)
{
    (void)daemon, (void)on_path, (void)arg;
    return NULL;
}

static void on_applied(struct daemon *daemon)
{
    (void)daemon;
}

static uint64_t due_in(void)
{
    return (uint64_t)controller_due_in_ms(netsync->controller);
}

/* Time passes until the timer is due. Returns true if a job has run then. */
static bool take_next_step(void)
{
    d.loop.time += due_in();
    controller_rest(netsync->controller);
    step(netsync);
    if (!running)
        return false;
    done(steal(&running));
    return true;
}

static void run_next_job(void)
{
    assert_true(take_next_step());
}

static int set_up(void **state)
{
    world_setup(state);
    d = (struct daemon){
        .store = ((struct world *)*state)->store, .task = &task_parts, .member = &member_parts};
    assert_int_equal(uv_loop_init(&d.loop), 0);
    the_loop = &d.loop;
    turn_ms = 0;
    netsync = netsync_new(&d, on_applied);
    netsync_request(netsync);
    run_next_job();
    reads = 0;
    return 0;
}

static int tear_down(void **state)
{
    assert_int_equal(end_controllers(&d), 0);
    return world_teardown(state);
}

static void requests_that_keep_coming_do_not_put_the_job_off(void **state)
{
    (void)state;
    for (uint64_t ms = 0; ms < GATHER_MS; ms++, d.loop.time++) {
        netsync_request(netsync);
        assert_int_equal(due_in(), GATHER_MS - ms);
    }
}

static void a_burst_of_changes_of_services_shares_a_later_job(void **state)
{
    (void)state;
    for (int i = 0; i < BURST_MAX; i++) {
        controllers_on_change(&d, TABLE_BIT(TABLE_SERVICE));
        assert_int_equal(due_in(), GATHER_MS);
        take_next_step();
    }
    controllers_on_change(&d, TABLE_BIT(TABLE_SERVICE));
    assert_int_equal(due_in(), PUT_OFF_MS);
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    assert_int_equal(due_in(), GATHER_MS);
}

static void an_idle_member_reads_the_state_once(void **state)
{
    for (int i = 0; i < 3; i++) {
        assert_int_equal(due_in(), NETSYNC_MEND_MS * (i == 0 ? 1 : PERIODS_UNUSED));
        run_next_job();
    }
    assert_int_equal(reads, 1);
    init_cluster(*state);
    run_next_job();
    assert_int_equal(reads, 2);
}

static void only_a_change_that_alters_the_network_gets_a_job(void **state)
{
    init_cluster(*state);
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    assert_false(take_next_step());
    assert_int_equal(netsync_applied_index(netsync), store_index(d.store));
    vxlan_id++;
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    assert_true(take_next_step());
    netsync_request(netsync);
    controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    assert_true(take_next_step());
}

static void changes_without_a_job_do_not_put_off_the_routine_one(void **state)
{
    (void)state;
    const uint64_t began = d.loop.time;
    do {
        assert_true(d.loop.time < began + NETSYNC_MEND_MS);
        controllers_on_change(&d, TABLE_BIT(TABLE_TASK));
    } while (!take_next_step());
    assert_int_equal(d.loop.time, began + NETSYNC_MEND_MS);
}

static void a_long_turn_leaves_the_job_to_the_next(void **state)
{
    (void)state;
    netsync_request(netsync);
    turn_ms = LONG_TURN_MS + 1;
    controller_rest(netsync->controller);
    step(netsync);
    assert_null(running);
    assert_int_equal(due_in(), 1);
    turn_ms = 0;
    run_next_job();
}

/* A job runs, and cannot connect the container t1. */
static void fail_to_connect(void)
{
    netsync_request(netsync);
    controller_rest(netsync->controller);
    step(netsync);
    check(running);
    struct netstate *net = &running->net;
    net->endpoints = mem_alloc(1, sizeof(*net->endpoints));
    net->endpoints[0].id = str_copy("t1");
    net->connected = mem_alloc(1, sizeof(*net->connected));
    net->state.endpoints_n = 1;
    err_set(&running->err, ERR_NOTFOUND, "no namespace");
    done(steal(&running));
}

static void a_container_removed_during_the_job_is_no_network_error(void **state)
{
    (void)state;
    struct agent_view agent = {.id = "t1", .phase = AGENT_REMOVE, .has_netns = true};
    agent.task.addresses_n = 1;
    fail_to_connect();
    assert_string_equal(netsync_error(netsync), "");
    assert_int_equal(due_in(), GATHER_MS);
    agents = &agent;
    fail_to_connect();
    assert_string_equal(netsync_error(netsync), "");
    agent.phase = AGENT_RUN;
    fail_to_connect();
    assert_string_equal(netsync_error(netsync), "no namespace");
    agents = NULL;
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(requests_that_keep_coming_do_not_put_the_job_off),
        TEST(a_burst_of_changes_of_services_shares_a_later_job),
        TEST(an_idle_member_reads_the_state_once),
        TEST(only_a_change_that_alters_the_network_gets_a_job),
        TEST(changes_without_a_job_do_not_put_off_the_routine_one),
        TEST(a_long_turn_leaves_the_job_to_the_next),
        TEST(a_container_removed_during_the_job_is_no_network_error),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
