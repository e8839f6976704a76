/* SPDX-License-Identifier: Apache-2.0 */
/* Restores in the state: their phases, their nodes, and the tasks that wait for them. */
#include "tests/unit/store/offsite_world.h"

#include "base/fs/fileset.h"
#include "store/offsite/data_operation.h"

#define DATA "app_data"

static struct mount_spec data_mount = {.source = DATA, .target = "/data"};

/* "db" has the volume and depends on "init". */
static void deploy_shop(struct world *w)
{
    struct depends_spec init = {.service = "init"};
    struct deploy_service services[] = {
        {"db",
         {.image = "db",
          .replicas = 1,
          .mounts = &data_mount,
          .mounts_n = 1,
          .depends_on = &init,
          .depends_on_n = 1}},
        {"init", {.image = "init", .replicas = 1}},
        {"web", {.image = "web", .replicas = 1}},
    };
    deploy_app(w, services, ARRAY_SIZE(services), true);
}

static struct data_operation restore_of(char *volume)
{
    struct data_operation row = {
        .kind = OFFSITE_VOLUME, .target = "main", .snapshot = "abcd", .phase = RESTORE_FETCHING};
    row.destination = row.source = volume;
    return row;
}

static int change(struct world *w, enum offsite_restore_operation operation, int64_t node_id,
                  struct data_operation row)
{
    return submit(w, CHANGE_OFFSITE_RESTORE,
                  &(struct change_offsite_restore){operation, node_id, &row, 1})
        .err.code;
}

static int create(struct world *w, struct data_operation row, int64_t node_id)
{
    return change(w, RESTORE_OP_CREATE, node_id, row);
}

/* Its fields that are not strings. */
static struct data_operation get_row(struct world *w)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    assert_int_equal(store_find(w->store, TABLE_OFFSITE_RESTORE, "volume/" DATA, &row), 0);
    return (struct data_operation){.id = row.id,
                                   .phase = row.phase,
                                   .fresh = row.fresh,
                                   .undoing = row.undoing,
                                   .node_id = row.node_id,
                                   .modified_index = row.modified_index};
}

static int take_on(struct world *w, int64_t node_id)
{
    return change(w, RESTORE_OP_CLAIM, node_id, get_row(w));
}

static int advance(struct world *w, int64_t node_id, enum offsite_restore_phase phase)
{
    struct data_operation row = get_row(w);
    row.phase = phase;
    row.service = "app.db";
    return change(w, RESTORE_OP_REPORT, node_id, row);
}

static int cancel(struct world *w, bool start_empty)
{
    return change(w, RESTORE_OP_CANCEL, 0,
                  (struct data_operation){.name = "volume/" DATA, .fresh = start_empty});
}

static int64_t home_of(struct world *w)
{
    cleanup_of(volume) struct volume volume = {0};
    assert_int_equal(store_find(w->store, TABLE_VOLUME, DATA, &volume), 0);
    return volume.home_node_id;
}

static void assert_held(struct world *w, enum restore_stage stage, const char *expected)
{
    struct restore_waits *waits = restore_waits_read(w->store);
    cleanup_buf struct buf names = BUF_INIT;
    struct service *services;
    size_t n;
    store_list(w->store, TABLE_SERVICE, BY_NONE, 0, &services, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task task = {
            .stack = services[i].stack, .service = services[i].name, .slot = 1};
        if (restore_waits_find(waits, 0, &task, &services[i].spec, stage))
            buf_printf(&names, "%s%s", names.len ? " " : "", services[i].name);
    }
    record_free_list(&service_type, services, n);
    restore_waits_free(waits);
    assert_string_equal(str_or_empty(names.data), expected);
}

static void assert_waiting(struct world *w, const char *expected)
{
    assert_held(w, RESTORE_BEFORE_START, expected);
}

/* The volume is on n2, which has taken on its restore. Returns the task that mounts it. */
static int64_t begin_in_place(struct world *w, char *loader)
{
    struct data_operation row = restore_of(DATA);
    row.service = loader;
    deploy_shop(w);
    const int64_t task = start_task(w, "app.db", 1, 2);
    assert_int_equal(create(w, row, 0), 0);
    assert_int_equal(take_on(w, 1), ERR_CONFLICT);
    assert_int_equal(take_on(w, 2), 0);
    return task;
}

static void test_tasks_wait_only_while_the_files_are_replaced(void **state)
{
    struct world *w = *state;
    begin_in_place(w, NULL);
    assert_waiting(w, "");
    assert_int_equal(advance(w, 2, RESTORE_DONE), ERR_INVALID);
    assert_int_equal(advance(w, 3, RESTORE_EXCHANGING), ERR_CONFLICT);
    assert_int_equal(advance(w, 2, RESTORE_EXCHANGING), 0);
    assert_waiting(w, "db");
    assert_int_equal(advance(w, 2, RESTORE_FAILED), ERR_INVALID);
    assert_int_equal(advance(w, 2, RESTORE_DONE), 0);
    assert_waiting(w, "");
}

static void test_only_a_database_and_its_dependencies_run_while_it_loads(void **state)
{
    struct world *w = *state;
    struct attachment shared = {.network = "app_default", .full = true},
                      own = {.network = "default"};
    struct deploy_service others[] = {
        {"near", {.image = "a", .networks = &shared, .networks_n = 1}}, {"far", {.image = "a"}}};
    begin_in_place(w, "app.db");
    cleanup_of(service) struct service db = get_service(w, "app.db");
    struct deploy_service attached = {"db", db.spec};
    attached.spec.networks = &own;
    attached.spec.networks_n = 1;
    deploy_app(w, &attached, 1, false);
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "other", .services = others, .services_n = 2});
    assert_int_equal(advance(w, 2, RESTORE_EXCHANGING), 0);
    assert_waiting(w, "db web near");
    assert_int_equal(advance(w, 2, RESTORE_LOADING), 0);
    assert_waiting(w, "web near");
    must(w, CHANGE_SERVICE_STOP, &(struct change_service_stop){.stack = "app", .service = "db"});
    assert_waiting(w, "");
}

static void test_running_neighbors_stop_only_once_the_dump_is_downloaded(void **state)
{
    struct world *w = *state;
    struct data_operation row = restore_of(DATA);
    row.service = "app.db";
    deploy_shop(w);
    assert_int_equal(create(w, row, 2) | take_on(w, 2), 0);
    assert_waiting(w, "db web");
    assert_held(w, RESTORE_WHILE_RUNNING, "db");
    assert_int_equal(advance(w, 2, RESTORE_EXCHANGING), 0);
    assert_held(w, RESTORE_WHILE_RUNNING, "db web");
}

static void test_an_image_holds_only_new_tasks_of_the_restored_stack(void **state)
{
    struct world *w = *state;
    char digest[DIGEST_TEXT];
    struct deploy_service copy = {"copy", {.image = "web"}};
    fileset_digest("web", strlen("web"), digest);
    struct data_operation row = restore_of(digest);
    row.kind = OFFSITE_IMAGE;
    row.stack = "old";
    row.fresh = true;
    deploy_shop(w);
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "old", .services = &copy, .services_n = 1});
    assert_int_equal(create(w, row, 0), 0);
    row.stack = "another";
    assert_int_equal(create(w, row, 0), 0);
    assert_held(w, RESTORE_BEFORE_FETCH, "copy");
    assert_held(w, RESTORE_WHILE_RUNNING, "");
}

static void test_a_volume_without_a_home_is_restored_where_its_task_is_placed(void **state)
{
    struct world *w = *state;
    deploy_shop(w);
    assert_int_equal(create(w, restore_of(DATA), 0), 0);
    assert_waiting(w, "db");
    assert_int_equal(take_on(w, 1), ERR_CONFLICT);
    assert_int_equal(place(w, "app.db", 1, 3).err.code, 0);
    assert_int_equal(take_on(w, 3), 0);
    assert_int_equal(advance(w, 3, RESTORE_FAILED), ERR_INVALID);
    assert_int_equal(cancel(w, false), ERR_CONFLICT);
    assert_int_equal(cancel(w, true), 0);
    assert_waiting(w, "");
}

static void test_a_volume_that_no_longer_exists_goes_to_the_first_node_that_asks(void **state)
{
    struct world *w = *state;
    cleanup_of(volume) struct volume volume = {0};
    assert_int_equal(create(w, restore_of(DATA), 0), 0);
    assert_int_equal(take_on(w, 3), 0);
    assert_int_equal(take_on(w, 1), ERR_CONFLICT);
    deploy_shop(w);
    cleanup_of(service) struct service db = get_service(w, "app.db");
    assert_int_equal(store_find(w->store, TABLE_VOLUME, DATA, &volume), 0);
    assert_int_equal(volume.home_node_id, 3);
    assert_int_equal(volume.stack_id, db.stack_id);
}

static void test_a_volume_gets_another_node_only_if_its_home_is_lost(void **state)
{
    struct world *w = *state;
    deploy_shop(w);
    start_task(w, "app.db", 1, 2);
    assert_int_equal(create(w, restore_of(DATA), 3), ERR_INVALID);
    set_status(w, 2, NODE_DOWN);
    assert_int_equal(create(w, restore_of(DATA), 0), ERR_CONFLICT);
    assert_int_equal(create(w, restore_of(DATA), 3), 0);
    assert_int_equal(home_of(w), 3);
    assert_waiting(w, "db");
}

/* "web" mounts two volumes on n2, which is down. Returns its task. */
static int64_t lose_two_volumes(struct world *w)
{
    struct mount_spec mounts[] = {data_mount, {.source = "app_more", .target = "/more"}};
    struct deploy_service web = {
        "web", {.image = "web", .replicas = 1, .mounts = mounts, .mounts_n = ARRAY_SIZE(mounts)}};
    struct change_volume_create more = {.volume.name = "app_more"};
    assert_int_equal(submit(w, CHANGE_VOLUME_CREATE, &more).err.code, 0);
    deploy_app(w, &web, 1, true);
    const int64_t task = start_task(w, "app.web", 1, 2);
    set_status(w, 2, NODE_DOWN);
    return task;
}

static void test_a_restore_on_another_node_ends_the_task_that_has_the_old_copy(void **state)
{
    struct world *w = *state;
    const int64_t id = lose_two_volumes(w);
    assert_int_equal(create(w, restore_of(DATA), 3), 0);
    cleanup_of(task) struct task task = get_task(w, id);
    assert_int_equal(task.desired, DESIRED_END);
}

static void test_the_volumes_of_a_service_are_restored_on_the_same_node(void **state)
{
    struct world *w = *state;
    lose_two_volumes(w);
    assert_int_equal(create(w, restore_of(DATA), 3), 0);
    assert_int_equal(create(w, restore_of("app_more"), 1), ERR_INVALID);
    assert_int_equal(create(w, restore_of("app_more"), 3), 0);
}

static void test_a_cancel_keeps_tasks_waiting_until_the_old_files_are_back(void **state)
{
    struct world *w = *state;
    begin_in_place(w, "app.db");
    assert_int_equal(advance(w, 2, RESTORE_EXCHANGING) | advance(w, 2, RESTORE_LOADING), 0);
    struct data_operation late = get_row(w);
    late.phase = RESTORE_DONE;
    assert_int_equal(cancel(w, false), 0);
    assert_true(get_row(w).undoing);
    assert_int_equal(change(w, RESTORE_OP_REPORT, 2, late), ERR_CONFLICT);
    assert_int_equal(advance(w, 2, RESTORE_LOADING), ERR_INVALID);
    assert_waiting(w, "db web");
    assert_int_equal(advance(w, 2, RESTORE_FAILED), 0);
    assert_waiting(w, "");
}

static void test_a_stuck_restore_can_be_replaced_without_opening_the_gate(void **state)
{
    struct world *w = *state;
    begin_in_place(w, NULL);
    assert_int_equal(advance(w, 2, RESTORE_EXCHANGING), 0);
    assert_int_equal(create(w, restore_of(DATA), 0), ERR_EXISTS);
    struct data_operation failing = get_row(w);
    failing.failures = 1;
    assert_int_equal(change(w, RESTORE_OP_REPORT, 2, failing), 0);
    assert_int_equal(create(w, restore_of(DATA), 0), 0);
    assert_waiting(w, "db");
}

static void remove_n2(struct world *w)
{
    must(w, CHANGE_STORAGE_MARK,
         &(struct change_storage_mark){.node_id = 2, .held = (char *[]){DATA}, .held_n = 1});
    must(w, CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 2, .force = true});
}

static void test_a_download_fails_when_its_node_is_removed(void **state)
{
    struct world *w = *state;
    begin_in_place(w, NULL);
    remove_n2(w);
    assert_int_equal(get_row(w).phase, RESTORE_FAILED);
}

static void test_a_swap_begins_again_elsewhere_when_its_node_is_removed(void **state)
{
    struct world *w = *state;
    begin_in_place(w, NULL);
    assert_int_equal(advance(w, 2, RESTORE_EXCHANGING), 0);
    remove_n2(w);
    assert_waiting(w, "db");
    assert_int_equal(place(w, "app.db", 1, 3).err.code, 0);
    assert_int_equal(take_on(w, 3), 0);
    assert_int_equal(get_row(w).phase, RESTORE_FETCHING);
}

static void test_a_restore_blocks_a_move_and_ends_with_its_volume(void **state)
{
    struct world *w = *state;
    assert_int_equal(create(w, restore_of(DATA), 2), 0);
    refused(w, CHANGE_VOLUME_HOME,
            &(struct change_volume_home){.name = DATA, .from_node_id = 2, .to_node_id = 3},
            ERR_CONFLICT, "is being restored");
    must(w, CHANGE_VOLUME_REMOVE, &(struct change_volume_remove){DATA, 2});
    assert_int_equal(get_row(w).phase, RESTORE_FAILED);
}

static void test_the_deploy_of_a_stack_starts_the_restores_held_for_it(void **state)
{
    struct world *w = *state;
    struct data_operation row = restore_of(DATA);
    row.phase = RESTORE_HELD;
    row.stack = "app";
    assert_int_equal(create(w, row, 0), 0);
    assert_int_equal(take_on(w, 1), ERR_CONFLICT);
    deploy_shop(w);
    assert_int_equal(get_row(w).phase, RESTORE_FETCHING);
}

static void test_a_slot_volume_is_restored_under_the_name_that_its_task_mounts(void **state)
{
    struct world *w = *state;
    cleanup_free char *item = slot_volume_name("app", "web", 1, 0, "/x");
    cleanup_of(restore_place) struct restore_place where = {0};
    deploy_shop(w);
    const int64_t first = start_task(w, "app.web", 1, 2);
    must(
        w, CHANGE_SLOT_CLAIM,
        &(struct change_slot_claim){.task_id = first, .targets = (char *[]){"/x"}, .targets_n = 1});
    finish(w, first, 2);
    const int64_t second = start_task(w, "app.web", 1, 3);
    cleanup_free char *moved = slot_volume_name("app", "web", 1, second, "/x");
    struct data_operation row = restore_of(item);
    row.fresh = true;
    assert_int_equal(create(w, row, 0), 0);
    assert_waiting(w, "web");
    data_operation_place(w->store, &row, &where);
    assert_int_equal(where.node_id, 3);
    assert_string_equal(where.storage, moved);
}

static void test_invalid_restores_are_refused(void **state)
{
    struct world *w = *state;
    char *entries[] = {"..", "a/../b", "/a", "a/", "./a"};
    struct data_operation row = restore_of(DATA);
    for (size_t i = 0; i < ARRAY_SIZE(entries); i++) {
        row.entry = entries[i];
        assert_int_equal(create(w, row, 0), ERR_INVALID);
    }
    assert_int_equal(create(w, restore_of("../x"), 0), ERR_INVALID);
    assert_int_equal(create(w, restore_of("_a/../x-0123456789ab"), 0), ERR_INVALID);
    row = restore_of(DATA);
    row.target = "other";
    assert_int_equal(create(w, row, 0), ERR_NOTFOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        OFFSITE_TEST(test_tasks_wait_only_while_the_files_are_replaced),
        OFFSITE_TEST(test_only_a_database_and_its_dependencies_run_while_it_loads),
        OFFSITE_TEST(test_running_neighbors_stop_only_once_the_dump_is_downloaded),
        OFFSITE_TEST(test_an_image_holds_only_new_tasks_of_the_restored_stack),
        OFFSITE_TEST(test_a_volume_without_a_home_is_restored_where_its_task_is_placed),
        OFFSITE_TEST(test_a_volume_that_no_longer_exists_goes_to_the_first_node_that_asks),
        OFFSITE_TEST(test_a_volume_gets_another_node_only_if_its_home_is_lost),
        OFFSITE_TEST(test_a_restore_on_another_node_ends_the_task_that_has_the_old_copy),
        OFFSITE_TEST(test_the_volumes_of_a_service_are_restored_on_the_same_node),
        OFFSITE_TEST(test_a_cancel_keeps_tasks_waiting_until_the_old_files_are_back),
        OFFSITE_TEST(test_a_stuck_restore_can_be_replaced_without_opening_the_gate),
        OFFSITE_TEST(test_a_download_fails_when_its_node_is_removed),
        OFFSITE_TEST(test_a_swap_begins_again_elsewhere_when_its_node_is_removed),
        OFFSITE_TEST(test_a_restore_blocks_a_move_and_ends_with_its_volume),
        OFFSITE_TEST(test_the_deploy_of_a_stack_starts_the_restores_held_for_it),
        OFFSITE_TEST(test_a_slot_volume_is_restored_under_the_name_that_its_task_mounts),
        OFFSITE_TEST(test_invalid_restores_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
