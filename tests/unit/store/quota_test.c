/* SPDX-License-Identifier: Apache-2.0 */
/* Quotas: what they cover and refuse, and how nodes share them. */
#include "world.h"

#include "store/quota/quota_demand.h"
#include "store/quota/quota_division.h"
#include "store/quota/quota_rooms.h"
#include "store/quota/quota_scope.h"

#define MIB(n) ((int64_t)(n) << 20)

static int setup(void **state)
{
    struct change_cluster_init init = {
        .cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                    .ca = "PEM",
                    .pool = "10.192.0.0/10",
                    .vxlan_id = 77,
                    .level = 10},
        .node = {
            .name = "n1", .address = "10.0.0.1:7400", .level = 10, .public_key = BYTES("key1")}};
    world_setup(state);
    must(*state, CHANGE_CLUSTER_INIT, &init);
    must(*state, CHANGE_TOKEN_ADD, &(struct change_token_add){.token.hash = HASH_A});
    must(*state, CHANGE_NODE_ADD,
         &(struct change_node_add){.node = {.name = "n2",
                                            .address = "10.0.0.2:7400",
                                            .level = 10,
                                            .public_key = BYTES("key2")},
                                   .token_hash = HASH_A});
    return 0;
}

static int64_t set(struct world *w, struct quota_amounts limits)
{
    return must(w, CHANGE_QUOTA_SET, &(struct change_quota_set){QUOTA_STACK, "app", limits});
}

/* Returns the code of a deploy of app.web. */
static int deploy(struct world *w, struct spec spec)
{
    cleanup_of(stack) struct stack stack = {0};
    store_find(w->store, TABLE_STACK, "app", &stack);
    spec.image = "one";
    struct change_stack_deploy change = {.name = "app",
                                         .project = "p",
                                         .expected_revision = stack.revision,
                                         .services = &(struct deploy_service){"web", spec},
                                         .services_n = 1};
    return submit(w, CHANGE_STACK_DEPLOY, &change).err.code;
}

static int deploy_sized(struct world *w, int64_t replicas, int64_t memory_bytes)
{
    return deploy(w, (struct spec){.replicas = replicas, .limits.memory_bytes = memory_bytes});
}

static int64_t tasks_left(struct world *w)
{
    cleanup_of(service) struct service service = get_service(w, "app.web");
    return quota_tasks_left(w->store, &service, NULL);
}

static void growth_beyond_it_is_refused(void **state)
{
    struct world *w = *state;
    set(w, (struct quota_amounts){.memory_bytes = MIB(2048), .tasks = 5});
    assert_int_equal(deploy_sized(w, 3, MIB(1024)), ERR_DENIED);
    assert_int_equal(store_count(w->store, TABLE_STACK), 0);
    assert_int_equal(deploy_sized(w, 3, MIB(512)), 0);
    assert_int_equal(tasks_left(w), 1);
    refused(w, CHANGE_SERVICE_SCALE, &(struct change_service_scale){"app", "web", 6}, ERR_DENIED,
            "memory 3 GiB (quota 2 GiB), tasks 6 (quota 5)");
    must(w, CHANGE_SERVICE_SCALE, &(struct change_service_scale){"app", "web", 4});
    assert_int_not_equal(deploy_sized(w, 4, INT64_C(1) << 62), 0);
}

static void a_lowered_quota_lets_a_stack_shrink_but_not_return(void **state)
{
    struct world *w = *state;
    assert_int_equal(deploy_sized(w, 4, MIB(100)), 0);
    assert_int_equal(tasks_left(w), INT64_MAX);
    set(w, (struct quota_amounts){.memory_bytes = MIB(150)});
    assert_int_equal(tasks_left(w), -3);
    must(w, CHANGE_SERVICE_RESTART, &(struct change_service_restart){"app", "web", NULL, 0});
    assert_int_equal(deploy_sized(w, 4, MIB(50)), 0);
    cleanup_of(service) struct service service = get_service(w, "app.web");
    refused(w, CHANGE_SERVICE_ROLLBACK,
            &(struct change_service_rollback){"app", "web", service.revision, 1}, ERR_DENIED,
            "memory 400 MiB");
    must(w, CHANGE_SERVICE_STOP,
         &(struct change_service_stop){"app", "web", false, STOP_MANUAL, NULL, 0});
    refused(w, CHANGE_SERVICE_STOP,
            &(struct change_service_stop){"app", "web", true, STOP_MANUAL, NULL, 0}, ERR_DENIED,
            "memory 200 MiB");
}

static void a_global_service_counts_its_nodes(void **state)
{
    struct world *w = *state;
    struct constraint only = {.key = "node.hostname", .value = "n2"};
    set(w, (struct quota_amounts){.tasks = 1});
    assert_int_equal(deploy(w, (struct spec){.mode = MODE_GLOBAL}), ERR_DENIED);
    assert_int_equal(
        deploy(w, (struct spec){.mode = MODE_GLOBAL, .constraints = &only, .constraints_n = 1}), 0);
}

static struct change_result start_run(struct world *w, int64_t scheduled_ms)
{
    cleanup_of(service) struct service service = get_service(w, "app.web");
    return submit(w, CHANGE_JOB_START,
                  &(struct change_job_start){service.id, service.modified_index, scheduled_ms,
                                             .cause = "test"});
}

static void a_run_that_does_not_fit_is_refused_or_skipped(void **state)
{
    struct world *w = *state;
    cleanup_of(job_run) struct job_run run = {0};
    set(w, (struct quota_amounts){.tasks = 5});
    assert_int_equal(
        deploy(w, (struct spec){.mode = MODE_REPLICATED_JOB, .replicas = 9, .job.parallelism = 2}),
        0);
    assert_int_equal(start_run(w, 0).err.code, 0);
    assert_int_equal(start_run(w, 0).err.code, 0);
    assert_int_equal(start_run(w, 0).err.code, ERR_DENIED);
    assert_int_equal(store_get(w->store, TABLE_JOB_RUN, start_run(w, 60000).id, &run), 0);
    assert_int_equal(run.state, JOB_SKIPPED);
}

static struct change_result create_token(struct world *w, char *name, char *stack, char seed)
{
    unsigned char hash[32];
    memset(hash, seed, sizeof(hash));
    return submit(w, CHANGE_TOKEN_CREATE,
                  &(struct change_token_create){{.name = name,
                                                 .kind = TOKEN_CALL,
                                                 .role = TOKEN_DEPLOYER,
                                                 .stacks = &stack,
                                                 .stacks_n = stack != NULL,
                                                 .hash = {hash, sizeof(hash)}}});
}

static size_t count_quotas(struct world *w, const char *stack)
{
    cleanup_of(quota_cover) struct quota_cover cover;
    quota_scope_cover_get(w->store, stack, &cover);
    return cover.quotas_n;
}

static void a_quota_outlives_its_token(void **state)
{
    struct world *w = *state;
    struct change_quota_set change = {QUOTA_TOKEN, "ci", {.tasks = 2}};
    refused(w, CHANGE_QUOTA_SET, &change, ERR_NOTFOUND, "no such token");
    const int64_t id = create_token(w, "ci", "app", '1').id;
    must(w, CHANGE_QUOTA_SET, &change);
    must(w, CHANGE_TOKEN_DELETE, &(struct change_token_delete){id});
    assert_int_equal(deploy_sized(w, 3, 0), ERR_DENIED);
    assert_int_equal(create_token(w, "ci", NULL, '2').err.code, ERR_INVALID);
    assert_int_equal(create_token(w, "ci", "blog", '3').err.code, 0);
    set(w, (struct quota_amounts){.tasks = 9});
    assert_int_equal(count_quotas(w, "app"), 2);
    assert_int_equal(count_quotas(w, "blog"), 1);
    assert_int_equal(count_quotas(w, "wiki"), 0);
    create_token(w, "other", "blog", '4');
    create_token(w, "all", NULL, '5');
    change.name = "other";
    refused(w, CHANGE_QUOTA_SET, &change, ERR_CONFLICT, "already under the quota of token ci");
    change.name = "all";
    refused(w, CHANGE_QUOTA_SET, &change, ERR_INVALID, "not limited to stacks");
}

static void limits_are_merged_and_checked(void **state)
{
    struct world *w = *state;
    cleanup_of(stack_quota) struct stack_quota quota = {0};
    cleanup_buf struct buf text = BUF_INIT;
    set(w, (struct quota_amounts){.memory_bytes = MIB(1536), .tasks = 3});
    const int64_t id = set(w, (struct quota_amounts){.cpu_milli = 250, .tasks = QUOTA_UNLIMITED});
    assert_int_equal(store_get(w->store, TABLE_STACK_QUOTA, id, &quota), 0);
    quota_limits_text(&quota.limits, &text);
    assert_string_equal(text.data, "memory=1536m cpus=0.25");
    refused(w, CHANGE_QUOTA_SET,
            &(struct change_quota_set){QUOTA_STACK, "app", {.memory_bytes = 2}}, ERR_INVALID,
            "memory must be");
    refused(w, CHANGE_QUOTA_SET, &(struct change_quota_set){QUOTA_STACK, "../x", {.tasks = 2}},
            ERR_INVALID, "invalid stack name");
    refused(w, CHANGE_QUOTA_SET, &(struct change_quota_set){.name = "new"}, ERR_INVALID,
            "at least one limit");
}

/* Returns what the node is granted. */
static int64_t claim(struct world *w, int64_t id, int64_t node_id, int64_t wanted, int64_t used)
{
    cleanup_of(stack_quota) struct stack_quota quota = {0};
    struct quota_claim one = {id, .wanted = {.memory_bytes = wanted, .used_bytes = used}};
    must(w, CHANGE_QUOTA_CLAIM, &(struct change_quota_claim){node_id, &one, 1});
    assert_int_equal(store_get(w->store, TABLE_STACK_QUOTA, id, &quota), 0);
    return quota_scope_grant_of(&quota, node_id)->memory_bytes;
}

static void a_node_gets_only_what_the_others_gave_back(void **state)
{
    struct world *w = *state;
    const int64_t id = set(w, (struct quota_amounts){.memory_bytes = MIB(200)});
    assert_int_equal(claim(w, id, 1, MIB(200), 0), MIB(200));
    assert_int_equal(claim(w, id, 2, MIB(100), 0), 0);
    assert_int_equal(claim(w, id, 1, MIB(150), MIB(120)), MIB(150));
    assert_int_equal(claim(w, id, 2, MIB(100), 0), MIB(50));
    /* Using all of a grant, or more with swap, does not raise it. */
    assert_int_equal(claim(w, id, 2, MIB(100), MIB(90)), MIB(50));
    must(w, CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = 1, .status = NODE_DOWN});
    assert_int_equal(claim(w, id, 2, MIB(900), 0), MIB(200));
}

/* app.one runs on n1 and app.two on n2, with these limits. */
static void run_two(struct world *w, int64_t first_bytes, int64_t second_bytes)
{
    struct deploy_service services[] = {
        {"one", {.image = "one", .replicas = 1, .limits.memory_bytes = first_bytes}},
        {"two", {.image = "one", .replicas = 1, .limits.memory_bytes = second_bytes}}};
    deploy_app(w, services, 2, false);
    assert_int_equal(place(w, "app.one", 1, 1).err.code, 0);
    assert_int_equal(place(w, "app.two", 1, 2).err.code, 0);
}

static int64_t memory_part(struct world *w, int64_t id, int64_t node_id)
{
    cleanup_of(stack_quota) struct stack_quota quota = {0};
    assert_int_equal(store_get(w->store, TABLE_STACK_QUOTA, id, &quota), 0);
    return quota_division_node_part(w->store, &quota, node_id).limits.memory_bytes;
}

static void limits_that_fill_the_quota_are_all_granted(void **state)
{
    struct world *w = *state;
    const int64_t id = set(w, (struct quota_amounts){.memory_bytes = MIB(80)});
    run_two(w, MIB(40), MIB(40));
    claim(w, id, 1, MIB(40), MIB(38));
    assert_int_equal(memory_part(w, id, 1), MIB(40));
    assert_int_equal(memory_part(w, id, 2), MIB(40));
}

static void a_task_without_a_limit_cannot_grow_into_another_nodes_part(void **state)
{
    struct world *w = *state;
    const int64_t id = set(w, (struct quota_amounts){.memory_bytes = MIB(120)});
    run_two(w, 0, MIB(60));
    claim(w, id, 1, MIB(60), MIB(58));
    claim(w, id, 2, MIB(60), MIB(5));
    assert_int_equal(memory_part(w, id, 2), MIB(60));
}

static bool fits_twice(struct world *w)
{
    size_t n;
    cleanup_free struct quota_room *rooms = quota_rooms_read(w->store, &n);
    assert_int_equal(n, 2);
    return rooms[0].fits_twice;
}

static void a_task_runs_twice_only_if_its_limit_or_its_use_fits(void **state)
{
    struct world *w = *state;
    const int64_t id = set(w, (struct quota_amounts){.memory_bytes = MIB(200)});
    run_two(w, MIB(100), MIB(100));
    claim(w, id, 1, MIB(100), MIB(10));
    assert_true(fits_twice(w));
    claim(w, id, 1, MIB(100), MIB(90));
    claim(w, id, 2, MIB(100), MIB(90));
    assert_false(fits_twice(w));
    set(w, (struct quota_amounts){.memory_bytes = MIB(300)});
    assert_true(fits_twice(w));
}

static void parts_never_exceed_the_total(void **state)
{
    uint64_t seed = 1;
    (void)state;
    for (int round = 0; round < 20000; round++) {
        int64_t random[13], sum = 0, used = 0;
        struct quota_sharer sharers[3];
        for (size_t i = 0; i < 13; i++)
            random[i] = (int64_t)((seed = seed * 6364136223846793005U + 1) >> 54);
        const int64_t total = 3 * random[12];
        for (size_t i = 0; i < 3; i++) {
            sharers[i] = (struct quota_sharer){random[i], random[3 + i], 1 + random[6 + i] % 4,
                                               .unlimited = random[9 + i] % 2};
            used += sharers[i].used;
        }
        quota_division_run(total, sharers, 3);
        for (size_t i = 0; i < 3; i++) {
            sum += sharers[i].part;
            assert_true(used > total || sharers[i].part >= sharers[i].used);
        }
        assert_true(sum <= total && sum > total - 3);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(growth_beyond_it_is_refused),
        TEST(a_lowered_quota_lets_a_stack_shrink_but_not_return),
        TEST(a_global_service_counts_its_nodes),
        TEST(a_run_that_does_not_fit_is_refused_or_skipped),
        TEST(a_quota_outlives_its_token),
        TEST(limits_are_merged_and_checked),
        TEST(a_node_gets_only_what_the_others_gave_back),
        TEST(limits_that_fill_the_quota_are_all_granted),
        TEST(a_task_without_a_limit_cannot_grow_into_another_nodes_part),
        TEST(a_task_runs_twice_only_if_its_limit_or_its_use_fits),
        cmocka_unit_test(parts_never_exceed_the_total),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
