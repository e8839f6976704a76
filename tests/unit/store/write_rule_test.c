/* SPDX-License-Identifier: Apache-2.0 */
#include "world.h"

#include "store/db/internal.h"
#include "store/level.h"
#include "store/storage/write_rule.h"

/* Only a failover moves a volume from under a held task, so this writes the row itself. */
static void move_home(struct store *store, int64_t node_id)
{
    cleanup_of(volume) struct volume volume = {0};
    assert_int_equal(store_find(store, TABLE_VOLUME, "app_data", &volume), 0);
    volume.home_node_id = node_id;
    row_put(store, TABLE_VOLUME, &volume);
}

static void a_task_is_neither_created_nor_released_away_from_its_volume(void **state)
{
    struct world *w = *state;
    struct mount_spec data = {.kind = MOUNT_VOLUME, .source = "app_data", .target = "/data"};
    struct deploy_service file = {
        .name = "db", .spec = {.image = "db", .replicas = 2, .mounts = &data, .mounts_n = 1}};
    init_three(w);
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){LEVEL_KNOWN});
    deploy_app(w, &file, 1, false);
    cleanup_of(service) struct service db = get_service(w, "app.db");
    struct change_task_create create = {.service_id = db.id,
                                        .service_index = db.modified_index,
                                        .slot = 1,
                                        .node_id = 1,
                                        .hold = true};
    const struct change_task_release release = {must(w, CHANGE_TASK_CREATE, &create)};
    create.slot = create.node_id = 2;
    refused(w, CHANGE_TASK_CREATE, &create, ERR_CONFLICT, "app_data is on another node");
    move_home(w->store, 2);
    move_home(w->twin, 2);
    refused(w, CHANGE_TASK_RELEASE, &release, ERR_CONFLICT, "app_data is on another node");
}

static void a_new_task_does_not_start_where_a_host_path_has_lost_its_home(void **state)
{
    const struct node nodes[] = {{.id = 1, .name = "n1"}, {.id = 2, .name = "n2"}};
    struct path_home home = {.service = "app.db", .node = "n2", .held_data = true};
    const struct host_path path = {.path = "/srv/db", .homes = &home, .homes_n = 1};
    struct mount_spec mount = {.kind = MOUNT_BIND, .source = "/srv/db", .target = "/data"};
    const struct service db = {
        .stack = "app", .name = "db", .spec = {.mounts = &mount, .mounts_n = 1}};
    struct task task = {.id = 7, .slot = 1, .node_id = 1};
    const struct write_claim claim = {.task = &task, .spec = &db.spec, .service = &db};
    struct data_index *index = data_index_new(
        &(struct data_rows){.nodes = nodes, .nodes_n = 2, .paths = &path, .paths_n = 1});
    (void)state;
    assert_int_equal(write_rule_ask(index, &claim, NULL, 0).refusal, WRITE_NOT_HOME);
    task.node_id = 2;
    assert_int_equal(write_rule_ask(index, &claim, NULL, 0).refusal, WRITE_ALLOWED);
    data_index_free(index);
}

/* One deploy takes the path from db, and brings back heir, which had it before its removal. */
static void an_old_task_waits_for_a_service_that_has_come_back(void **state)
{
    struct world *w = *state;
    struct mount_spec mount = {.kind = MOUNT_BIND, .source = "/srv/data", .target = "/data"};
    const struct spec writer = {.mounts = &mount, .mounts_n = 1};
    const struct service db = {.id = 1, .stack = "app", .name = "db", .revision = 2};
    const struct service heir = {
        .id = 2, .stack = "app", .name = "heir", .revision = 2, .spec = writer};
    const struct task old = {
        .id = 3, .service_id = 1, .stack = "app", .service = "db", .revision = 1, .node_id = 1};
    const struct task new = {.id = 4,
                             .service_id = 2,
                             .stack = "app",
                             .service = "heir",
                             .revision = 2,
                             .node_id = 1,
                             .state = TASK_RUNNING};
    struct revision revisions[] = {
        {.service_id = 1, .revision = 1, .spec = writer, .created_index = 9},
        {.service_id = 2, .revision = 1, .spec = writer, .created_index = 9}};
    const struct write_claim claims[] = {{&old, &writer, &db, revisions, 2},
                                         {&new, &writer, &heir, revisions, 2}};
    init_cluster(w);
    assert_int_equal(write_rule_ask_store(w->store, claims, claims + 1, 1).refusal, WRITE_ALLOWED);
    revisions[1].removed = true;
    assert_int_equal(write_rule_ask_store(w->store, claims, claims + 1, 1).refusal,
                     WRITE_OTHER_SERVICE);
}

/* One deploy gives the path of db to heir. The next one gives it back and removes heir, while the
 * first task of db still runs. */
static void a_removed_service_does_not_start_beside_the_writer_that_it_waited_for(void **state)
{
    struct world *w = *state;
    struct mount_spec mount = {.kind = MOUNT_BIND, .source = "/srv/data", .target = "/data"};
    const struct spec writer = {.mounts = &mount, .mounts_n = 1};
    const struct service db = {
        .id = 1, .stack = "app", .name = "db", .revision = 3, .spec = writer};
    const struct service heir = {
        .id = 2, .stack = "app", .name = "heir", .revision = 1, .spec = writer, .removed = true};
    struct task old = {.id = 3,
                       .service_id = 1,
                       .stack = "app",
                       .service = "db",
                       .revision = 1,
                       .node_id = 1,
                       .state = TASK_RUNNING};
    const struct task new = {
        .id = 4, .service_id = 2, .stack = "app", .service = "heir", .revision = 1, .node_id = 1};
    const struct write_claim claims[] = {{&new, &writer, &heir, NULL, 0},
                                         {&old, &writer, &db, NULL, 0}};
    init_cluster(w);
    assert_int_equal(write_rule_ask_store(w->store, claims, claims + 1, 1).refusal,
                     WRITE_OTHER_SERVICE);
    old.state = TASK_WAITING; /* then it waits for heir, and only one of them may wait */
    assert_int_equal(write_rule_ask_store(w->store, claims, claims + 1, 1).refusal, WRITE_ALLOWED);
}

/* The sidecar goes on until the pod is replaced, so it must not wait for its own partner to end. */
static void a_removed_sidecar_starts_beside_its_partner(void **state)
{
    struct world *w = *state;
    struct mount_spec mount = {.kind = MOUNT_BIND, .source = "/srv/data", .target = "/data"};
    const struct service db = {
        .id = 1, .stack = "app", .name = "db", .spec = {.mounts = &mount, .mounts_n = 1}};
    const struct service agent = {
        .id = 2,
        .stack = "app",
        .name = "agent",
        .spec = {.mounts = &mount, .mounts_n = 1, .network_of = "db", .sidecar = true},
        .removed = true};
    const struct task partner = {.id = 3,
                                 .service_id = 1,
                                 .stack = "app",
                                 .service = "db",
                                 .node_id = 1,
                                 .state = TASK_RUNNING};
    struct task sidecar = {.id = 4,
                           .service_id = 2,
                           .stack = "app",
                           .service = "agent",
                           .node_id = 1,
                           .desired = DESIRED_RUN};
    const struct write_claim claims[] = {{&sidecar, &agent.spec, &agent, NULL, 0},
                                         {&partner, &db.spec, &db, NULL, 0}};
    init_cluster(w);
    assert_int_equal(write_rule_ask_store(w->store, claims, claims + 1, 1).refusal, WRITE_ALLOWED);
    sidecar.desired = DESIRED_END;
    assert_int_equal(write_rule_ask_store(w->store, claims, claims + 1, 1).refusal,
                     WRITE_OTHER_SERVICE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_task_is_neither_created_nor_released_away_from_its_volume,
                                        world_setup, world_teardown),
        cmocka_unit_test(a_new_task_does_not_start_where_a_host_path_has_lost_its_home),
        cmocka_unit_test_setup_teardown(an_old_task_waits_for_a_service_that_has_come_back,
                                        world_setup, world_teardown),
        cmocka_unit_test_setup_teardown(
            a_removed_service_does_not_start_beside_the_writer_that_it_waited_for, world_setup,
            world_teardown),
        cmocka_unit_test_setup_teardown(a_removed_sidecar_starts_beside_its_partner, world_setup,
                                        world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
