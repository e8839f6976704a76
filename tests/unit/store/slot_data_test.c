/* SPDX-License-Identifier: Apache-2.0 */
/* Which generation of a slot's volumes is the current one. */
#include "world.h"

#include "store/apply/apply.h"

static char *targets[] = {"/data"};

static int64_t put(struct world *w, int64_t node_id)
{
    struct change_result result = place(w, "app.db", 1, node_id);
    assert_int_equal(result.err.code, 0);
    return result.id;
}

static void keep(struct world *w, int64_t task_id)
{
    must(w, CHANGE_SLOT_CLAIM,
         &(struct change_slot_claim){.task_id = task_id, .targets = targets, .targets_n = 1});
}

static struct slot_data get_data(struct world *w)
{
    struct slot_data data;
    assert_int_equal(store_find(w->store, TABLE_SLOT_DATA, "app.db.1", &data), 0);
    return data;
}

static void take_over(struct world *w, int64_t task_id, enum slot_outcome outcome)
{
    cleanup_of(slot_data) struct slot_data data = get_data(w);
    must(w, CHANGE_SLOT_CLAIM,
         &(struct change_slot_claim){.task_id = task_id,
                                     .outcome = outcome,
                                     .from_node = data.current.node,
                                     .from_generation = data.current.generation});
    keep(w, task_id);
}

static int64_t generation_of(struct world *w, int64_t task_id)
{
    cleanup_of(task) struct task task = get_task(w, task_id);
    return task.volume_generation;
}

/* The slot has data on n1, and no task. */
static void begin(struct world *w)
{
    struct deploy_service db = {.name = "db", .spec = {.image = "db", .replicas = 1}};
    init_three(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = SLOT_DATA_LEVEL});
    deploy_app(w, &db, 1, false);
    int64_t task = put(w, 1);
    keep(w, task);
    finish(w, task, 1);
}

static void a_slot_that_returns_to_a_node_gets_a_new_generation(void **state)
{
    struct world *w = *state;
    begin(w);
    int64_t task = put(w, 1);
    assert_int_equal(generation_of(w, task), 0);
    finish(w, task, 1);
    task = put(w, 2);
    take_over(w, task, SLOT_COPIED);
    finish(w, task, 2);
    task = put(w, 1);
    assert_int_equal(generation_of(w, task), task);
}

static void a_task_elsewhere_cannot_claim_without_saying_how(void **state)
{
    struct world *w = *state;
    begin(w);
    struct change_slot_claim claim = {.task_id = put(w, 2), .targets = targets, .targets_n = 1};
    refused(w, CHANGE_SLOT_CLAIM, &claim, ERR_CONFLICT, "changed in the meantime");
    claim = (struct change_slot_claim){
        .task_id = claim.task_id, .outcome = SLOT_COPIED, .from_node = "n3"};
    refused(w, CHANGE_SLOT_CLAIM, &claim, ERR_CONFLICT, "changed in the meantime");
}

static void a_takeover_ends_a_successor_that_was_placed_for_the_old_copy(void **state)
{
    struct world *w = *state;
    begin(w);
    int64_t task = put(w, 2);
    cleanup_of(service) struct service service = get_service(w, "app.db");
    int64_t held = must(w, CHANGE_TASK_CREATE,
                        &(struct change_task_create){.service_id = service.id,
                                                     .service_index = service.modified_index,
                                                     .slot = 1,
                                                     .node_id = 1,
                                                     .beside = true,
                                                     .hold = true});
    take_over(w, task, SLOT_COPIED);
    cleanup_of(task) struct task stale = get_task(w, held), owner = get_task(w, task);
    assert_int_equal(stale.desired, DESIRED_END);
    assert_int_equal(owner.desired, DESIRED_RUN);
}

static void a_second_loss_keeps_pointing_at_the_first_data(void **state)
{
    struct world *w = *state;
    begin(w);
    for (int64_t node = 2; node <= 3; node++) {
        int64_t task = put(w, node);
        take_over(w, task, SLOT_MISSED);
        finish(w, task, node);
    }
    cleanup_of(slot_data) struct slot_data data = get_data(w);
    assert_true(slot_copy_is(&data.previous, "n1", 0));
    assert_int_not_equal(data.lost_ms, 0);
}

static void a_renewal_after_a_loss_keeps_pointing_at_the_lost_data(void **state)
{
    struct world *w = *state;
    begin(w);
    int64_t task = put(w, 2);
    take_over(w, task, SLOT_MISSED);
    finish(w, task, 2);
    must(w, CHANGE_SLOT_ACT, &(struct change_slot_act){"app", "db", 0, SLOT_RENEW});
    take_over(w, put(w, 2), SLOT_RENEWED);
    cleanup_of(slot_data) struct slot_data data = get_data(w);
    assert_true(slot_copy_is(&data.previous, "n1", 0));
    assert_int_not_equal(data.lost_ms, 0);
}

static void deleting_the_old_data_clears_the_loss(void **state)
{
    struct world *w = *state;
    begin(w);
    take_over(w, put(w, 2), SLOT_MISSED);
    cleanup_free char *volume = slot_volume_name("app", "db", 1, 0, "/data");
    struct change_slot_forget forget = {.node = "n3", .volumes = &volume, .volumes_n = 1};
    must(w, CHANGE_SLOT_FORGET, &forget);
    cleanup_of(slot_data) struct slot_data before = get_data(w);
    assert_int_not_equal(before.lost_ms, 0);
    forget.node = "n1";
    must(w, CHANGE_SLOT_FORGET, &forget);
    cleanup_of(slot_data) struct slot_data after = get_data(w);
    assert_int_equal(after.lost_ms, 0);
    assert_true(slot_data_is_used(&after));
    refused(w, CHANGE_SLOT_ACT, &(struct change_slot_act){"app", "db", 1, SLOT_RECOVER},
            ERR_NOTFOUND, "no lost data");
}

static void a_renewal_applies_to_one_revision_only(void **state)
{
    struct world *w = *state;
    begin(w);
    must(w, CHANGE_SLOT_ACT, &(struct change_slot_act){"app", "db", 0, SLOT_RENEW});
    int64_t task = put(w, 1);
    assert_int_equal(generation_of(w, task), task);
    finish(w, task, 1);
    must(w, CHANGE_SERVICE_RESTART, &(struct change_service_restart){"app", "db", NULL, 0});
    assert_int_equal(generation_of(w, put(w, 1)), 0);
}

static void no_stack_can_name_a_slot_volume(void **state)
{
    (void)state;
    struct err err;
    const char *name = "a23456789012345678901234567890123456789012345678901234567890123";
    cleanup_free char *volume =
        slot_volume_name(name, name, 65536, INT64_MAX, "/x/a long näme with all kinds of/bytes ü?");
    assert_true(slot_volume_is_name(volume));
    assert_int_equal(slot_volume_slot(volume, name, name), 65536);
    assert_in_range(strlen(volume), 1, 127);
    assert_int_equal(volume_name_check(volume, &err), ERR_INVALID);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_slot_that_returns_to_a_node_gets_a_new_generation),
        TEST(a_task_elsewhere_cannot_claim_without_saying_how),
        TEST(a_takeover_ends_a_successor_that_was_placed_for_the_old_copy),
        TEST(a_second_loss_keeps_pointing_at_the_first_data),
        TEST(a_renewal_after_a_loss_keeps_pointing_at_the_lost_data),
        TEST(deleting_the_old_data_clears_the_loss),
        TEST(a_renewal_applies_to_one_revision_only),
        cmocka_unit_test(no_stack_can_name_a_slot_volume),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
