/* SPDX-License-Identifier: Apache-2.0 */
/* How many records of deploys a stack keeps, and what a new cluster key does to their files. */
#include "world.h"

#include "base/base.h"
#include "store/deploy/deploy_history.h"

static void set_key(struct world *w, int64_t generation, struct record_key *records, size_t n,
                    int code)
{
    const struct change_key_set change = {
        .expected_revision = generation - 1,
        .keys = {.generation = generation,
                 .check = generation % 2 ? HASH_A : HASH_B,
                 .ca_key = {.generation = generation, .data = BYTES("sealed")}},
        .records = records,
        .records_n = n};
    assert_int_equal(submit(w, CHANGE_KEY_SET, &change).err.code, code);
}

static int setup(void **state)
{
    const struct change_cluster_init init = {.cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                                                         .ca = "PEM",
                                                         .pool = "10.192.0.0/10",
                                                         .vxlan_id = 77,
                                                         .level = LEVEL_KNOWN},
                                             .node = {.name = "n1",
                                                      .address = "10.0.0.1:7400",
                                                      .level = LEVEL_KNOWN,
                                                      .public_key = BYTES("key1")}};
    world_setup(state);
    must(*state, CHANGE_CLUSTER_INIT, &init);
    set_key(*state, 1, NULL, 0, 0);
    return 0;
}

/* Its service has @filler variables of a kilobyte. */
static int deploy_release(struct world *w, int release, size_t filler, struct sealed key)
{
    cleanup_free char *image = str_printf("web:%d", release);
    cleanup_of(stack) struct stack stack = {0};
    struct deploy_service web = {"web", {.image = image, .replicas = 1}};
    for (size_t i = 0; i < filler; i++)
        LIST_ADD(web.spec.environment) = str_printf("V%zu=%01000d", i, release);
    store_find(w->store, TABLE_STACK, "app", &stack);
    const struct change_stack_deploy deploy = {.name = "app",
                                               .project = "p1",
                                               .expected_revision = stack.revision,
                                               .services = &web,
                                               .services_n = 1,
                                               .stored = {.key = key, .data.data = BYTES("files")}};
    const int code = submit(w, CHANGE_STACK_DEPLOY, &deploy).err.code;
    for (size_t i = 0; i < filler; i++)
        free(web.spec.environment[i]);
    free(web.spec.environment);
    return code;
}

static struct deploy_history read_records(struct world *w)
{
    struct deploy_history history = {0};
    store_list(w->store, TABLE_DEPLOY_RECORD, BY_NONE, 0, &history.records, &history.n);
    return history;
}

#define KEY(generation_, text) ((struct sealed){.generation = (generation_), .data = BYTES(text)})

static void records_are_limited_in_number_and_size(void **state)
{
    struct world *w = *state;
    for (int release = 1; release <= 12; release++)
        assert_int_equal(deploy_release(w, release, 0, KEY(1, "a")), 0);
    cleanup_history struct deploy_history small = read_records(w);
    assert_int_equal(small.n, DEPLOY_RECORDS_KEPT);
    assert_int_equal(small.records[0].number, 3);

    for (int release = 13; release <= 20; release++)
        assert_int_equal(deploy_release(w, release, 400, KEY(1, "a")), 0);
    cleanup_history struct deploy_history large = read_records(w);
    assert_int_equal(large.n, 5);
    assert_int_equal(large.records[4].number, 20);
}

static void a_rotation_that_has_missed_a_deploy_is_refused(void **state)
{
    struct world *w = *state;
    struct record_key keys[] = {{KEY(1, "a"), KEY(2, "A")}, {.before = KEY(1, "damaged")}};
    assert_int_equal(deploy_release(w, 1, 0, KEY(1, "a")), 0);
    assert_int_equal(deploy_release(w, 2, 0, KEY(1, "damaged")), 0);
    set_key(w, 2, keys, 1, ERR_CONFLICT);
    set_key(w, 2, keys, 2, 0);
    cleanup_history struct deploy_history history = read_records(w);
    assert_true(record_equal(&sealed_type, &history.records[0].files.stored.key, &keys[0].key));
    assert_false(deploy_record_has_files(&history.records[1]));
}

static void a_deploy_that_has_missed_a_rotation_is_refused(void **state)
{
    struct world *w = *state;
    set_key(w, 2, NULL, 0, 0);
    assert_int_equal(deploy_release(w, 1, 0, KEY(1, "a")), ERR_CONFLICT);
    assert_int_equal(deploy_release(w, 1, 0, KEY(2, "a")), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(records_are_limited_in_number_and_size, setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(a_rotation_that_has_missed_a_deploy_is_refused, setup,
                                        world_teardown),
        cmocka_unit_test_setup_teardown(a_deploy_that_has_missed_a_rotation_is_refused, setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
