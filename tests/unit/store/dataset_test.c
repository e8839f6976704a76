/* SPDX-License-Identifier: Apache-2.0 */
/* The first table of docs/reference/storage.md. */
#include "world.h"

#include "store/storage/datasets.h"

#define DIGEST "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
#define TWO_COPIES(state)                                                                          \
    {                                                                                              \
        .phase = REPLICATION_ACTIVE, .second_node_id = 2, .second_state = (state)                  \
    }

static char *targets[] = {"/data"};
static const struct service db = {.stack = "app", .name = "db"};
static const struct node nodes[] = {{.id = 1, .name = "n1", .joined_ms = 10},
                                    {.id = 2, .name = "n2", .joined_ms = 20}};
static const struct volume volumes[] = {
    {.name = "plain", .home_node_id = 1},
    {.name = "mirrored", .home_node_id = 1, .replication = TWO_COPIES(COPY_CURRENT)},
    {.name = "behind", .home_node_id = 1, .replication = TWO_COPIES(COPY_BEHIND)},
    {.name = "nfs", .options = &(struct pair){"type", "nfs"}, .options_n = 1},
    {.name = "tmpfs", .options = &(struct pair){"type", "tmpfs"}, .options_n = 1},
};
static const struct host_path paths[] = {
    {.path = "/srv/db",
     .homes = (struct path_home[]){{.node = "n2"}, {.service = "app.db", .node = "n1"}},
     .homes_n = 2},
    {.path = "/srv/fifo", .statuses = &(struct path_status){1, PATH_SPECIAL, 0}, .statuses_n = 1},
    {.path = "/srv/nas",
     .statuses = (struct path_status[]){{1, PATH_DATA, PATH_IDENTITY_NETWORK},
                                        {2, PATH_DATA, PATH_IDENTITY_NETWORK}},
     .statuses_n = 2},
    {.path = "app:./changed",
     .homes = &(struct path_home){.node = "n1", .digest = DIGEST},
     .homes_n = 1},
};
static const struct slot_data second_slot = {
    .name = "app.db.2",
    .current = {.node = "n1", .node_joined_ms = 10, .targets = targets, .targets_n = 1},
    .previous = {.node = "n2", .node_joined_ms = 5, .targets = targets, .targets_n = 1}};

static struct data_index *new_index(void)
{
    return data_index_new(&(struct data_rows){nodes, volumes, &second_slot, paths,
                                              ARRAY_SIZE(nodes), ARRAY_SIZE(volumes), 1,
                                              ARRAY_SIZE(paths)});
}

static void each_kind_of_mount_follows_the_manual(void **state)
{
    (void)state;
    struct {
        struct mount_spec mount;
        enum on_drain on_drain;
        enum on_loss on_loss;
        size_t copies;
    } cases[] = {
        {{.kind = MOUNT_VOLUME, .source = "plain"}, ON_DRAIN_WAIT, ON_LOSS_WAIT, 1},
        {{.kind = MOUNT_VOLUME, .source = "mirrored"}, ON_DRAIN_SWITCH, ON_LOSS_PROMOTE, 2},
        {{.kind = MOUNT_VOLUME, .source = "behind"}, ON_DRAIN_SWITCH, ON_LOSS_WAIT, 2},
        {{.kind = MOUNT_BIND, .source = "/srv/db"}, ON_DRAIN_WAIT, ON_LOSS_WAIT, 1},
        {{.kind = MOUNT_BIND, .source = "/srv/fifo"}, ON_DRAIN_MOVE, ON_LOSS_MOVE, 0},
        {{.kind = MOUNT_BIND, .source = "/srv/nas"}, ON_DRAIN_MOVE, ON_LOSS_MOVE, 0},
        {{.kind = MOUNT_VOLUME, .per_replica = "data"}, ON_DRAIN_COPY, ON_LOSS_WAIT, 0},
        {{.kind = MOUNT_VOLUME}, ON_DRAIN_COPY, ON_LOSS_START_EMPTY, 0},
        {{.kind = MOUNT_VOLUME, .source = "nfs"}, ON_DRAIN_MOVE, ON_LOSS_MOVE, 0},
        {{.kind = MOUNT_VOLUME, .source = "tmpfs"}, ON_DRAIN_MOVE, ON_LOSS_MOVE, 0},
        {{.kind = MOUNT_FILES, .source = "./site"}, ON_DRAIN_MOVE, ON_LOSS_MOVE, 0},
        {{.kind = MOUNT_BIND, .source = "./same", .digest = DIGEST},
         ON_DRAIN_MOVE,
         ON_LOSS_MOVE,
         0},
        {{.kind = MOUNT_BIND, .source = "./changed", .digest = DIGEST},
         ON_DRAIN_WAIT,
         ON_LOSS_WAIT,
         1},
    };
    struct data_index *index = new_index();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct spec spec = {.mounts = &cases[i].mount,
                                  .mounts_n = 1,
                                  .stateful.on = cases[i].mount.per_replica != NULL};
        cleanup_datasets struct datasets data = datasets_of(index, &db, &spec, 1);
        const size_t copies = data.list_n > 0 ? data.list->copies_n : 0;
        if (data.on_drain != cases[i].on_drain || data.on_loss != cases[i].on_loss ||
            copies != cases[i].copies || (copies > 0 && dataset_home(data.list) != &nodes[0]))
            fail_msg("case %zu: drain %u, loss %u, %zu copies", i, data.on_drain, data.on_loss,
                     copies);
    }
    data_index_free(index);
}

static void a_volume_of_the_image_is_on_a_machine_and_not_on_its_name(void **state)
{
    (void)state;
    struct data_index *index = new_index();
    cleanup_datasets struct datasets data =
        datasets_of(index, &db, &(struct spec){.failover_ms = -1}, 2);
    assert_int_equal(data.on_loss, ON_LOSS_WAIT);
    assert_int_equal(data.list->copies_n, 2);
    assert_ptr_equal(data.list->copies[0].node, &nodes[0]);
    assert_null(data.list->copies[1].node);
    assert_ptr_equal(data.list->copies[1].namesake, &nodes[1]);
    data_index_free(index);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_kind_of_mount_follows_the_manual),
        cmocka_unit_test(a_volume_of_the_image_is_on_a_machine_and_not_on_its_name),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
