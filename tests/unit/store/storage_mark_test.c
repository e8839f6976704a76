/* SPDX-License-Identifier: Apache-2.0 */
/* What the state remembers of storage that has held data, when nodes and volumes come and go. */
#include "world.h"

#include "store/apply/refound/refound.h"
#include "store/storage/storage.h"

static char *data[] = {"app_data"};

static struct mount_spec mounts[] = {
    {.source = "app_data", .target = "/data"},
    {.kind = MOUNT_BIND, .source = "/srv//media/", .target = "/media"},
    {.kind = MOUNT_BIND, .source = "/srv/read", .target = "/read", .read_only = true},
    {.kind = MOUNT_BIND, .source = "/tmp/cache", .target = "/cache"}};

static void deploy_db(struct world *w)
{
    struct deploy_service db = {
        .name = "db",
        .spec = {.image = "db", .replicas = 1, .mounts = mounts, .mounts_n = ARRAY_SIZE(mounts)}};
    deploy_app(w, &db, 1, false);
}

/* app.db has run on n2, which has @level like the cluster. Returns its task. */
static int64_t run_db(struct world *w, int level)
{
    init_three(w);
    for (int64_t id = 1; id <= 3; id++) {
        cleanup_of(change_node_update) struct change_node_update update = {.node_id = id,
                                                                           .set_self = true};
        assert_int_equal(store_get(w->store, TABLE_NODE, id, &update.node), 0);
        update.node.level = level;
        must(w, CHANGE_NODE_UPDATE, &update);
    }
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = level});
    deploy_db(w);
    int64_t task = place(w, "app.db", 1, 2).id;
    report(
        w, 2,
        (struct task_observation){.task_id = task, .state = TASK_RUNNING, .run = 1, .sequence = 1});
    return task;
}

static void mark_data(struct world *w)
{
    must(w, CHANGE_STORAGE_MARK,
         &(struct change_storage_mark){.node_id = 2, .held = data, .held_n = 1});
}

static void remove_n2(struct world *w)
{
    must(w, CHANGE_NODE_REMOVE, &(struct change_node_remove){.node_id = 2, .force = true});
}

/* The caller frees the result. */
static struct store *restore(struct world *w, bool forget_homes)
{
    cleanup_buf struct buf image = BUF_INIT;
    struct store *store = store_new();
    struct refound_result result;
    struct err err;
    const struct refound refound = {.cluster = {.uuid = "ffffffffffffffffffffffffffffffff",
                                                .ca = "PEM",
                                                .vxlan_id = 9,
                                                .level = STORAGE_MARK_LEVEL},
                                    .founder = {.name = "n2",
                                                .address = "10.9.9.9:7400",
                                                .level = STORAGE_MARK_LEVEL,
                                                .public_key = BYTES("new")},
                                    .forget_homes = forget_homes};
    store_snapshot(w->store, &image);
    assert_int_equal(store_restore(store, image.data, image.len, &err), 0);
    assert_int_equal(store_refound(store, &refound, &result, &err), 0);
    refound_result_release(&result);
    return store;
}

static void a_volume_with_data_waits_for_its_removed_node_until_it_is_given_up(void **state)
{
    struct world *w = *state;
    run_db(w, STORAGE_MARK_LEVEL);
    mark_data(w);
    remove_n2(w);
    assert_int_equal(place(w, "app.db", 1, 3).err.code, ERR_CONFLICT);
    must(w, CHANGE_VOLUME_HOME, &(struct change_volume_home){.name = "app_data"});
    assert_false(storage_mark_exists(w->store, "n2", "app_data"));
    cleanup_of(volume) struct volume volume = {0};
    assert_int_equal(store_find(w->store, TABLE_VOLUME, "app_data", &volume), 0);
    assert_string_equal(str_or_empty(volume.home_name), "");
}

static void a_volume_without_data_does_not_wait_for_its_removed_node(void **state)
{
    struct world *w = *state;
    cleanup_of(volume) struct volume volume = {0};
    run_db(w, STORAGE_MARK_LEVEL);
    remove_n2(w);
    assert_int_equal(store_find(w->store, TABLE_VOLUME, "app_data", &volume), 0);
    assert_int_equal(volume.home_node_id, 0);
    assert_string_equal(str_or_empty(volume.home_name), "");
}

static void a_restore_keeps_the_marks_unless_homes_are_forgotten(void **state)
{
    struct world *w = *state;
    run_db(w, STORAGE_MARK_LEVEL);
    mark_data(w);
    struct store *store = restore(w, false);
    assert_true(storage_mark_exists(store, "n2", "app_data"));
    assert_int_equal(store_count(store, TABLE_STORAGE_MARK), 1);
    store_free(store);
    store = restore(w, true);
    assert_int_equal(store_count(store, TABLE_STORAGE_MARK), 0);
    store_free(store);
}

static void a_backup_of_an_older_release_is_assumed_to_have_had_data(void **state)
{
    struct world *w = *state;
    run_db(w, 9);
    struct store *store = restore(w, false);
    assert_true(storage_mark_exists(store, "n2", "app_data"));
    assert_true(storage_mark_exists(store, "n2", "/srv/media"));
    assert_int_equal(store_count(store, TABLE_STORAGE_MARK), 2);
    store_free(store);
}

static int64_t revision_after_deploy(struct world *w)
{
    deploy_db(w);
    cleanup_of(service) struct service service = get_service(w, "app.db");
    return service.revision;
}

static void a_deploy_replaces_a_task_whose_directory_was_replaced_once(void **state)
{
    struct world *w = *state;
    int64_t task = run_db(w, STORAGE_MARK_LEVEL);
    assert_int_equal(revision_after_deploy(w), 1);
    report(w, 2,
           (struct task_observation){.task_id = task,
                                     .state = TASK_RUNNING,
                                     .run = 1,
                                     .sequence = 2,
                                     .message = "replaced",
                                     .reason = "storage_replaced"});
    assert_int_equal(revision_after_deploy(w), 2);
    assert_int_equal(revision_after_deploy(w), 2);
}

static void system_paths_and_sockets_have_no_identity(void **state)
{
    static const char *const paths[] = {
        "/", "/proc", "/sys/fs/cgroup", "/dev/shm", "/var/run/docker.sock", "./data"};
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(paths); i++)
        assert_null(storage_key_of_path(paths[i]));
    cleanup_free char *key = storage_key_of_path("/device/./a//");
    assert_string_equal(key, "/device/a");
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, world_setup, world_teardown)
    const struct CMUnitTest tests[] = {
        TEST(a_volume_with_data_waits_for_its_removed_node_until_it_is_given_up),
        TEST(a_volume_without_data_does_not_wait_for_its_removed_node),
        TEST(a_restore_keeps_the_marks_unless_homes_are_forgotten),
        TEST(a_backup_of_an_older_release_is_assumed_to_have_had_data),
        TEST(a_deploy_replaces_a_task_whose_directory_was_replaced_once),
        cmocka_unit_test(system_paths_and_sockets_have_no_identity),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
