/* SPDX-License-Identifier: Apache-2.0 */
/* What readers see while a batch is applied aside. Every test with a world shows that it ends
 * as store_apply() does: the twin is fed aside. */
#include "world.h"

#include "store/network/route.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>

enum {
    MANY = 1000, /* services: several times what SQLite's cache holds */
};

static void encode(enum change_kind kind, const void *body, struct buf *batch)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    change_encode(&(struct change){.kind = kind, .body = (void *)(uintptr_t)body}, &encoded);
    batch_encode(1700000000000, &encoded, 1, batch);
}

/* The stack "many"; its last service is called @last. */
static void encode_many(char *last, struct buf *batch)
{
    static char names[MANY][8], text[600];
    static struct pair label = {.key = "text", .value = text};
    cleanup_free struct deploy_service *services = mem_alloc(MANY, sizeof(*services));
    memset(text, 'x', sizeof(text) - 1);
    for (int i = 0; i < MANY; i++) {
        snprintf(names[i], sizeof(names[i]), "s%d", i);
        services[i] = (struct deploy_service){
            .name = names[i], .spec = {.image = "x:1", .labels = &label, .labels_n = 1}};
    }
    services[MANY - 1].name = last;
    if (strcmp(last, "bad") == 0)
        services[MANY - 1].spec.replicas = -1;
    struct change_stack_deploy deploy = {.name = "many", .services = services, .services_n = MANY};
    encode(CHANGE_STACK_DEPLOY, &deploy, batch);
}

/* A cluster with one service, which has a route. */
static int set_up(void **state)
{
    world_setup(state);
    struct world *w = *state;
    struct attachment network = {.network = "default"};
    struct route_spec route = {.host = "a.example", .port = 80};
    struct deploy_service web = {.name = "web",
                                 .spec = {.image = "x:1",
                                          .networks = &network,
                                          .networks_n = 1,
                                          .routes = &route,
                                          .routes_n = 1}};
    init_cluster(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LEVEL_KNOWN});
    deploy_app(w, &web, 1, false);
    return 0;
}

/* Ends @aside, which applied @batch, and gives the twin the same. The change's own code. */
static int end(struct world *w, struct async_apply *aside, const struct buf *batch)
{
    cleanup_free struct change_result *results = NULL;
    size_t n;
    struct err err;
    assert_int_equal(async_apply_end(aside, &results, &n, &err), 0);
    assert_int_equal(n, 1);
    assert_int_equal(feed(w->twin, ++w->index, batch).err.code, results[0].err.code);
    return results[0].err.code;
}

static void assert_as_before(struct world *w)
{
    struct service *routed;
    size_t n;
    store_rest(w->store); /* no page comes from a cache */
    assert_int_equal(store_index(w->store), w->index);
    assert_int_equal(store_count(w->store, TABLE_SERVICE), 1);
    store_routed(w->store, &routed, &n);
    assert_int_equal(n, 1);
    record_free_list(&service_type, routed, n);
}

struct worker {
    struct async_apply *aside;
    atomic_bool done;
};

static void *work(void *arg)
{
    struct worker *worker = arg;
    async_apply_work(worker->aside);
    worker->done = true;
    return NULL;
}

static void count_calls(void *arg, uint64_t tables)
{
    *(int *)arg += (tables & TABLE_BIT(TABLE_SERVICE)) != 0;
}

static void readers_see_all_of_a_batch_or_nothing(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf batch = BUF_INIT;
    pthread_t thread;
    int calls = 0;
    encode_many("last", &batch);
    struct worker worker = {.aside =
                                async_apply_begin(w->store, w->index + 1, batch.data, batch.len)};
    store_watch(w->store, count_calls, &calls);
    assert_int_equal(pthread_create(&thread, NULL, work, &worker), 0);
    while (!worker.done)
        assert_as_before(w);
    assert_int_equal(pthread_join(thread, NULL), 0);
    assert_as_before(w);
    assert_int_equal(calls, 0);
    assert_int_equal(end(w, worker.aside, &batch), 0);
    assert_int_equal(calls, 1);
    assert_int_equal(store_count(w->store, TABLE_SERVICE), MANY + 1);
}

static void a_snapshot_meanwhile_has_the_state_before(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf batch = BUF_INIT;
    cleanup_buf struct buf image = BUF_INIT;
    struct err err;
    encode_many("last", &batch);
    struct async_apply *aside = async_apply_begin(w->store, w->index + 1, batch.data, batch.len);
    async_apply_work(aside);
    struct store *copy = store_copy(w->store);
    assert_int_equal(store_count(copy, TABLE_SERVICE), 1);
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(copy, image.data, image.len, &err), 0);
    assert_same_digest(copy, w->twin);
    assert_as_before(w);
    store_free(copy);
    assert_int_equal(end(w, aside, &batch), 0);
}

static void a_change_that_is_refused_late_leaves_nothing(void **state)
{
    struct world *w = *state;
    cleanup_buf struct buf batch = BUF_INIT;
    encode_many("bad", &batch);
    struct async_apply *aside = async_apply_begin(w->store, w->index + 1, batch.data, batch.len);
    async_apply_work(aside);
    assert_as_before(w);
    assert_int_equal(end(w, aside, &batch), ERR_INVALID);
    assert_as_before(w);
}

static void a_damaged_batch_changes_nothing(void **state)
{
    struct world *w = *state;
    struct change_result *results;
    size_t n;
    struct err err;
    struct async_apply *aside =
        async_apply_begin(w->store, w->index + 1, "no batch, but long enough", 25);
    async_apply_work(aside);
    assert_int_equal(async_apply_end(aside, &results, &n, &err), ERR_CORRUPT);
    assert_as_before(w);
    must(w, CHANGE_STACK_REMOVE, &(struct change_stack_remove){.name = "app"});
}

static bool is_slow(enum change_kind kind, const void *body)
{
    cleanup_buf struct buf batch = BUF_INIT;
    encode(kind, body, &batch);
    return batch_is_slow(batch.data, batch.len);
}

static void large_batches_and_whole_stacks_are_slow(void **state)
{
    (void)state;
    static char text[BATCH_SLOW_BYTES];
    memset(text, 'x', sizeof(text) - 1);
    assert_false(is_slow(CHANGE_SERVICE_SCALE, &(struct change_service_scale){.stack = "a"}));
    assert_true(is_slow(CHANGE_SERVICE_SCALE, &(struct change_service_scale){.stack = text}));
    assert_true(is_slow(CHANGE_STACK_REMOVE, &(struct change_stack_remove){.name = "a"}));
    assert_true(is_slow(CHANGE_STACK_DEPLOY, &(struct change_stack_deploy){.name = "a"}));
    assert_false(batch_is_slow("", 0));

    struct buf changes[BATCH_SLOW_CHANGES];
    cleanup_buf struct buf one = BUF_INIT;
    struct change_service_remove removal = {.service_id = 1};
    change_encode(&(struct change){.kind = CHANGE_SERVICE_REMOVE, .body = &removal}, &one);
    for (size_t n = 1; n <= BATCH_SLOW_CHANGES; n++) {
        cleanup_buf struct buf batch = BUF_INIT;
        changes[n - 1] = one;
        batch_encode(1, changes, n, &batch);
        assert_int_equal(batch_is_slow(batch.data, batch.len), n == BATCH_SLOW_CHANGES);
    }
}

int main(void)
{
#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(readers_see_all_of_a_batch_or_nothing),
        TEST(a_snapshot_meanwhile_has_the_state_before),
        TEST(a_change_that_is_refused_late_leaves_nothing),
        TEST(a_damaged_batch_changes_nothing),
        cmocka_unit_test(large_batches_and_whole_stacks_are_slow),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
