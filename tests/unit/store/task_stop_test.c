/* SPDX-License-Identifier: Apache-2.0 */
/* Tasks that were stopped one by one, and the times of copied files. */
#include "world.h"

#define DIGEST(c) "sha256:" c "111111111111111111111111111111111111111111111111111111111111111"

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
    return 0;
}

static void deploy_web(struct world *w, char *image, int64_t replicas)
{
    deploy_app(
        w, &(struct deploy_service){.name = "web", .spec = {.image = image, .replicas = replicas}},
        1, false);
}

/* Replace the task *@id by another in its slot. True when that one is stopped. */
static bool replace(struct world *w, int64_t *id, int64_t slot)
{
    finish(w, *id, 1);
    *id = place(w, "app.web", slot, 1).id;
    cleanup_of(task) struct task task = get_task(w, *id);
    return task.stopped;
}

static void a_slot_stays_stopped_until_it_is_started(void **state)
{
    struct world *w = *state;
    deploy_web(w, "one", 2);
    int64_t first = place(w, "app.web", 1, 1).id, second = place(w, "app.web", 2, 1).id;
    must(w, CHANGE_TASK_STOP, &(struct change_task_stop){.task_id = second});
    deploy_web(w, "one", 3);
    assert_false(replace(w, &first, 1));
    assert_true(replace(w, &second, 2));
    must(w, CHANGE_TASK_STOP, &(struct change_task_stop){.task_id = second, .start = true});
    assert_false(replace(w, &second, 2));
}

static void an_update_or_scaling_down_forgets_a_stopped_slot(void **state)
{
    struct world *w = *state;
    deploy_web(w, "one", 2);
    int64_t id = place(w, "app.web", 2, 1).id;
    must(w, CHANGE_TASK_STOP, &(struct change_task_stop){.task_id = id});
    deploy_web(w, "two", 2);
    assert_false(replace(w, &id, 2));
    must(w, CHANGE_TASK_STOP, &(struct change_task_stop){.task_id = id});
    deploy_web(w, "two", 1);
    deploy_web(w, "two", 2);
    assert_false(replace(w, &id, 2));
}

/* Deploy the service @name with the files @digest, and return their time. */
static int64_t deploy_files(struct world *w, char *name, char *digest)
{
    struct mount_spec mount = {.kind = MOUNT_BIND,
                               .source = "./html",
                               .target = "/srv",
                               .read_only = true,
                               .digest = digest};
    deploy_app(
        w,
        &(struct deploy_service){
            .name = name, .spec = {.image = "one", .replicas = 1, .mounts = &mount, .mounts_n = 1}},
        1, false);
    cleanup_free char *title = str_printf("app.%s", name);
    cleanup_of(service) struct service service = get_service(w, title);
    for (size_t i = 0; i < service.files_times_n; i++)
        if (str_equal(service.files_times[i].digest, digest))
            return service.files_times[i].modified_ms;
    return 0;
}

static void each_change_of_files_gets_a_later_second(void **state)
{
    struct world *w = *state;
    assert_int_equal(deploy_files(w, "web", DIGEST("a")), w->now_ms);
    assert_int_equal(deploy_files(w, "web", DIGEST("b")), w->now_ms + 1000);
    assert_int_equal(deploy_files(w, "web", DIGEST("a")), w->now_ms + 2000);
}

static void unchanged_files_keep_their_time_in_all_services(void **state)
{
    struct world *w = *state;
    int64_t first_ms = deploy_files(w, "web", DIGEST("a"));
    w->now_ms += 60000;
    must(w, CHANGE_SERVICE_RESTART,
         &(struct change_service_restart){.stack = "app", .service = "web"});
    assert_int_equal(deploy_files(w, "web", DIGEST("a")), first_ms);
    assert_int_equal(deploy_files(w, "cdn", DIGEST("a")), first_ms);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, world_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(a_slot_stays_stopped_until_it_is_started),
        TEST(an_update_or_scaling_down_forgets_a_stopped_slot),
        TEST(each_change_of_files_gets_a_later_second),
        TEST(unchanged_files_keep_their_time_in_all_services),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
