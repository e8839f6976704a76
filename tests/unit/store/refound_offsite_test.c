/* SPDX-License-Identifier: Apache-2.0 */
/* A cluster from an off-site backup: what is restored, what waits, and what the user is told. */
#include "world.h"

#include "base/base.h"
#include "store/apply/refound/refound.h"
#include "store/offsite/data_operation.h"
#include "store/offsite/offsite_images.h"
#include "store/offsite/restored_cluster.h"
#include "store/replication/replication.h"
#include "tests/unit/texts.h"

#define OLD_UUID  "0123456789abcdef0123456789abcdef"
#define HEX(c)    c c c c c c c c
#define DIGEST(c) "sha256:" HEX(HEX(c))
#define STATE_MS  1700000005000

static struct refound_backup backups[16];
static struct refound_offsite offsite;
static struct store *restored;

static void add_backup(enum offsite_kind kind, const char *item, int64_t time_ms)
{
    backups[offsite.backups_n++] =
        (struct refound_backup){.path = offsite_path(kind, item),
                                .version = DIGEST("f"),
                                .snapshot = {.snapshot = "abcd", .snapshot_ms = time_ms}};
}

/* Three nodes at this release's feature level, with the target "vault". */
static int setup(void **state)
{
    world_setup(state);
    struct world *w = *state;
    init_three(w);
    for (int64_t id = 1; id <= 3; id++) {
        cleanup_of(change_node_update) struct change_node_update update = {.node_id = id,
                                                                           .set_self = true};
        assert_int_equal(store_get(w->store, TABLE_NODE, id, &update.node), 0);
        update.node.level = OFFSITE_LEVEL;
        LIST_ADD(update.node.labels) = (struct pair){str_copy(NODE_LABEL_DRBD), str_copy("8.4")};
        must(w, CHANGE_NODE_UPDATE, &update);
    }
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = OFFSITE_LEVEL});
    offsite = (struct refound_offsite){.target = {.name = "vault",
                                                  .url = "/old",
                                                  .repository_id = "r1",
                                                  .access.data = BYTES("old access"),
                                                  .settings.keep.daily = 3},
                                       .backups = backups};
    must(w, CHANGE_OFFSITE_SET, &(struct change_offsite_set){.target = offsite.target});
    add_backup(OFFSITE_STATE, "", STATE_MS);
    return 0;
}

static int teardown(void **state)
{
    for (size_t i = 0; i < offsite.backups_n; i++)
        free(backups[i].path);
    store_free(steal(&restored));
    return world_teardown(state);
}

static void refound(struct store *from, const struct refound_offsite *source)
{
    cleanup_buf struct buf image = BUF_INIT;
    struct refound_result result;
    struct err err;
    const struct refound given = {
        .cluster = {.uuid = "ffffffffffffffffffffffffffffffff",
                    .ca = "NEW PEM",
                    .vxlan_id = 99,
                    .level = store_level(from)},
        .founder = {PAIRS(labels, {NODE_LABEL_DRBD, "8.4"}),
                    .name = offsite.nodes_n ? offsite.nodes[0] : "a", .address = "10.9.9.9:7400",
                    .level = store_level(from), .public_key = BYTES("a new key")},
        .now_ms = 1800000000000,
        .offsite = source};
    store_snapshot(from, &image);
    store_free(restored);
    restored = store_new();
    assert_int_equal(store_restore(restored, image.data, image.len, &err), 0);
    if (store_refound(restored, &given, &result, &err) < 0)
        fail_msg("%s", err.msg);
    refound_result_release(&result);
}

#define RESTORE_ON(w, ...)                                                                         \
    do {                                                                                           \
        static char *names_[] = {__VA_ARGS__};                                                     \
        offsite.nodes = names_;                                                                    \
        offsite.nodes_n = ARRAY_SIZE(names_);                                                      \
        refound((w)->store, &offsite);                                                             \
    } while (0)

/* Go on with the restored cluster as @w. */
static void move_into_restored(struct world *w)
{
    cleanup_buf struct buf image = BUF_INIT;
    struct err err;
    store_snapshot(restored, &image);
    assert_int_equal(store_restore(w->store, image.data, image.len, &err), 0);
    assert_int_equal(store_restore(w->twin, image.data, image.len, &err), 0);
    w->index = store_index(restored);
}

static void release(struct world *w)
{
    must(w, CHANGE_OFFSITE_RESTORE,
         &(struct change_offsite_restore){.operation = RESTORE_OP_RELEASE});
}

static bool is_restored(enum offsite_kind kind, const char *destination)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    cleanup_free char *name = data_operation_name(kind, destination);
    return store_find(restored, TABLE_OFFSITE_RESTORE, name, &row) == 0 &&
           row.phase == RESTORE_HELD && row.fresh && str_equal(row.target, "vault");
}

static void assert_note(const char *text)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    assert_int_equal(restored_cluster_find(restored, &row), 0);
    if (!strstr(row.note, text))
        fail_msg("no \"%s\" in: %s", text, row.note);
}

static void assert_home(const char *name, int64_t node_id, const char *home_name)
{
    cleanup_of(volume) struct volume volume = {0};
    assert_int_equal(store_find(restored, TABLE_VOLUME, name, &volume), 0);
    assert_int_equal(volume.home_node_id, node_id);
    assert_string_equal(str_or_empty(volume.home_name), home_name);
    assert_string_equal(str_or_empty(volume.folder), "");
    assert_false(volume_is_replicated(&volume));
}

/* app.db runs on n2 with @mount, which @volume may describe. Returns its task. */
static int64_t run_with(struct world *w, struct mount_spec mount, struct deploy_volume *volume)
{
    struct deploy_service db = {
        .name = "db", .spec = {.image = "db", .replicas = 1, .mounts = &mount, .mounts_n = 1}};
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "app",
                                       .project = "p1",
                                       .services = &db,
                                       .services_n = 1,
                                       .own_volumes = volume,
                                       .own_volumes_n = volume != NULL});
    struct change_result placed = place(w, "app.db", 1, 2);
    assert_int_equal(placed.err.code, 0);
    return placed.id;
}

static void mark(struct world *w, char *key)
{
    must(w, CHANGE_STORAGE_MARK, &(struct change_storage_mark){.node_id = 2, TEXTS(held, key)});
}

static void run_with_volume(struct world *w, struct deploy_volume volume, char *marked)
{
    volume.name = "app_data";
    run_with(w, (struct mount_spec){.source = "app_data", .target = "/data"}, &volume);
    if (marked)
        mark(w, marked);
}

static void the_target_gets_the_new_access_and_the_old_cluster_as_an_ancestor(void **state)
{
    struct world *w = *state;
    cleanup_of(offsite_target) struct offsite_target target = {0};
    must(w, CHANGE_OFFSITE_BEGIN,
         &(struct change_offsite_begin){.target = "vault",
                                        .jobs = &(struct offsite_job_key){OFFSITE_STATE, ""},
                                        .jobs_n = 1,
                                        .node_id = 1,
                                        .seen_index = w->index});
    offsite.target.url = "/new";
    offsite.target.access.data = BYTES("new access");
    RESTORE_ON(w, "a");
    assert_int_equal(store_find(restored, TABLE_OFFSITE_TARGET, "vault", &target), 0);
    assert_string_equal(target.url, "/new");
    assert_memory_equal(target.access.data.data, "new access", 10);
    assert_true(offsite_snapshot_counts(&target, "new", "abcd", OLD_UUID, STATE_MS));
    assert_false(offsite_snapshot_counts(&target, "new", "abcd", OLD_UUID, 1800000000001));
    assert_int_equal(store_count(restored, TABLE_OFFSITE_JOB), 0);
}

static void a_volume_is_restored_on_any_node_also_from_a_backup_newer_than_the_state(void **state)
{
    run_with_volume(*state, (struct deploy_volume){0}, "app_data");
    add_backup(OFFSITE_VOLUME, "app_data", STATE_MS + 1);
    RESTORE_ON((struct world *)*state, "n2");
    assert_true(is_restored(OFFSITE_VOLUME, "app_data"));
    assert_home("app_data", 0, "");
    assert_false(storage_mark_exists(restored, "n2", "app_data"));
}

static void a_volume_that_held_data_and_has_no_backup_waits(void **state)
{
    struct world *w = *state;
    run_with_volume(w, (struct deploy_volume){0}, "app_data");
    RESTORE_ON(w, "a");
    assert_home("app_data", 0, "n2");
    assert_note("have no backup, so tasks wait: app_data.");
    RESTORE_ON(w, "n2");
    assert_home("app_data", 1, "");
    assert_true(storage_mark_exists(restored, "n2", "app_data"));
}

static void a_volume_that_never_held_data_starts_empty(void **state)
{
    run_with_volume(*state, (struct deploy_volume){0}, NULL);
    RESTORE_ON((struct world *)*state, "a");
    assert_home("app_data", 0, "");
}

static void an_excluded_volume_starts_empty_and_is_named(void **state)
{
    run_with_volume(*state, (struct deploy_volume){.backup = OFFSITE_OFF}, "app_data");
    add_backup(OFFSITE_VOLUME, "app_data", 1);
    RESTORE_ON((struct world *)*state, "n2");
    assert_false(is_restored(OFFSITE_VOLUME, "app_data"));
    assert_home("app_data", 0, "");
    assert_false(storage_mark_exists(restored, "n2", "app_data"));
    assert_note("start without their data: app_data.");
}

static void a_project_directory_becomes_a_volume_that_waits_without_a_backup(void **state)
{
    struct world *w = *state;
    run_with_volume(w, (struct deploy_volume){.folder = "/home/app/data", .home = "n2"},
                    "/home/app/data");
    RESTORE_ON(w, "n2");
    assert_true(storage_mark_exists(restored, "n2", "app_data"));
    add_backup(OFFSITE_VOLUME, "app_data", 1);
    RESTORE_ON(w, "a");
    assert_true(is_restored(OFFSITE_VOLUME, "app_data"));
    assert_home("app_data", 0, "");
    assert_note("become volumes: app_data.");
}

static void advance(struct world *w, enum offsite_restore_operation operation,
                    enum offsite_restore_phase phase)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    assert_int_equal(store_find(w->store, TABLE_OFFSITE_RESTORE, "volume/app_data", &row), 0);
    row.phase = phase;
    must(w, CHANGE_OFFSITE_RESTORE,
         &(struct change_offsite_restore){
             .operation = operation, .node_id = 1, .restores = &row, .restores_n = 1});
}

/* Restore a volume with two copies in a cluster of @nodes. Returns its row afterwards. */
static struct volume restore_replicated(struct world *w, int nodes)
{
    struct volume volume;
    run_with_volume(w, (struct deploy_volume){.copies = 2}, NULL);
    add_backup(OFFSITE_VOLUME, "app_data", 1);
    RESTORE_ON(w, "a");
    assert_home("app_data", 0, "");
    move_into_restored(w);
    must(w, CHANGE_TOKEN_ADD,
         &(struct change_token_add){.token = {.kind = TOKEN_JOIN, .hash = HASH_A}});
    for (int i = 2; i <= nodes; i++) {
        cleanup_free char *name = str_printf("10.0.1.%d", i);
        cleanup_free char *address = str_printf("%s:7400", name);
        must(w, CHANGE_NODE_ADD,
             &(struct change_node_add){.node = {.name = name,
                                                .address = address,
                                                .level = OFFSITE_LEVEL,
                                                .public_key = {(unsigned char *)name, strlen(name)},
                                                PAIRS(labels, {NODE_LABEL_DRBD, "8.4"})},
                                       .token_hash = HASH_A});
    }
    release(w);
    assert_int_equal(place(w, "app.db", 1, 1).err.code, 0);
    advance(w, RESTORE_OP_CLAIM, RESTORE_FETCHING);
    advance(w, RESTORE_OP_REPORT, RESTORE_EXCHANGING);
    advance(w, RESTORE_OP_REPORT, RESTORE_DONE);
    assert_int_equal(store_find(w->store, TABLE_VOLUME, "app_data", &volume), 0);
    return volume;
}

static void a_replicated_volume_gets_its_second_copy_once_it_is_restored(void **state)
{
    cleanup_of(volume) struct volume volume = restore_replicated(*state, 3);
    assert_int_equal(volume.replication.phase, REPLICATION_PREPARING);
}

static void a_replicated_volume_keeps_one_copy_on_a_single_node_and_says_so(void **state)
{
    struct world *w = *state;
    cleanup_of(volume) struct volume volume = restore_replicated(w, 1);
    cleanup_of(data_operation) struct data_operation row = {0};
    assert_false(volume_is_replicated(&volume));
    assert_int_equal(volume.copies, 0);
    assert_int_equal(store_find(w->store, TABLE_OFFSITE_RESTORE, "volume/app_data", &row), 0);
    assert_non_null(strstr(row.note, "only one copy"));
}

static void volumes_that_were_removed_before_the_state_was_saved_are_not_restored(void **state)
{
    struct world *w = *state;
    must(w, CHANGE_VOLUME_CREATE,
         &(struct change_volume_create){.volume = {.name = "kept", .home_node_id = 3}});
    add_backup(OFFSITE_VOLUME, "kept", 1);
    add_backup(OFFSITE_VOLUME, "removed", 1);
    RESTORE_ON(w, "a", "b");
    assert_true(is_restored(OFFSITE_VOLUME, "kept"));
    assert_home("kept", 1, ""); /* with all others that no service uses */
    assert_false(is_restored(OFFSITE_VOLUME, "removed"));
}

static void
a_stack_that_is_newer_than_the_state_gets_its_data_when_it_is_deployed_again(void **state)
{
    struct world *w = *state;
    struct mount_spec mount = {.source = "app_data", .target = "/data"};
    struct deploy_service db = {
        .name = "db", .spec = {.image = "db", .replicas = 1, .mounts = &mount, .mounts_n = 1}};
    add_backup(OFFSITE_VOLUME, "app_data", STATE_MS + 1);
    RESTORE_ON(w, "a", "b");
    assert_note("newer than the backup of the state: app_data.");
    move_into_restored(w);
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "app",
                                       .services = &db,
                                       .services_n = 1,
                                       .own_volumes = &(struct deploy_volume){.name = "app_data"},
                                       .own_volumes_n = 1});
    store_free(restored);
    restored = store_copy(w->store);
    assert_true(is_restored(OFFSITE_VOLUME, "app_data"));
    assert_home("app_data", 1, "");
}

/* Release the restored cluster, which has only its first node. */
static bool is_stopped_at_release(struct world *w)
{
    cleanup_of(service) struct service service = {0};
    move_into_restored(w);
    release(w);
    store_free(restored);
    restored = store_copy(w->store);
    assert_int_equal(store_find(w->store, TABLE_SERVICE, "app.db", &service), 0);
    assert_int_equal(service.stop_cause, STOP_MANUAL); /* level 10 has no other */
    return service.stopped;
}

static void raise_to_level_11(struct world *w)
{
    for (int64_t id = 1; id <= 3; id++) {
        cleanup_of(change_node_update) struct change_node_update update = {.node_id = id,
                                                                           .set_self = true};
        assert_int_equal(store_get(w->store, TABLE_NODE, id, &update.node), 0);
        update.node.level = 11;
        must(w, CHANGE_NODE_UPDATE, &update);
    }
    must(w, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = 11});
}

static void
a_global_service_is_stopped_if_new_node_names_would_leave_it_without_its_data(void **state)
{
    struct world *w = *state;
    struct mount_spec mount = {.source = "app_data", .target = "/data"};
    struct deploy_service db = {
        .name = "db",
        .spec = {.image = "db", .mode = MODE_GLOBAL, .mounts = &mount, .mounts_n = 1}};
    must(w, CHANGE_STACK_DEPLOY,
         &(struct change_stack_deploy){.name = "app",
                                       .services = &db,
                                       .services_n = 1,
                                       .own_volumes = &(struct deploy_volume){.name = "app_data"},
                                       .own_volumes_n = 1});
    struct store *old = store_copy(w->store);
    add_backup(OFFSITE_VOLUME, "app_data@n1", STATE_MS);
    add_backup(OFFSITE_VOLUME, "app_data@n2", STATE_MS);
    RESTORE_ON(w, "n1");
    assert_true(is_restored(OFFSITE_VOLUME, "app_data@n2")); /* for when n2 is added */
    assert_false(is_stopped_at_release(w));
    offsite.nodes_n = 0; /* by hand, on a node called "a" */
    refound(old, &offsite);
    store_free(old);
    assert_true(is_stopped_at_release(w));
    assert_note("'wherry volume restore app_data@a --from app_data@n1 --at latest'");
    int64_t rows = store_count(w->store, TABLE_OFFSITE_RESTORE);
    must(w, CHANGE_OFFSITE_RESTORE,
         &(struct change_offsite_restore){.restores =
                                              &(struct data_operation){.kind = OFFSITE_VOLUME,
                                                                       .source = "app_data@n1",
                                                                       .destination = "app_data@a",
                                                                       .target = "vault",
                                                                       .snapshot = "abcd",
                                                                       .phase = RESTORE_FETCHING},
                                          .restores_n = 1});
    assert_int_equal(store_count(w->store, TABLE_OFFSITE_RESTORE), rows); /* none waits for n1 */
}

static void an_anonymous_volume_is_restored_or_its_service_stays_stopped(void **state)
{
    struct world *w = *state;
    cleanup_of(service) struct service service = {0};
    cleanup_free char *name = slot_volume_name("app", "db", 1, 0, "/data");
    cleanup_free char *scaled_away = slot_volume_name("app", "db", 2, 0, "/data");
    int64_t task = run_with(w, (struct mount_spec){.source = "", .target = "/data"}, NULL);
    must(w, CHANGE_SLOT_CLAIM, &(struct change_slot_claim){task, TEXTS(targets, "/data")});
    raise_to_level_11(w);
    RESTORE_ON(w, "a");
    assert_int_equal(store_find(restored, TABLE_SERVICE, "app.db", &service), 0);
    assert_true(service.stopped);
    assert_int_equal(service.stop_cause, STOP_NO_BACKUP);
    assert_note("anonymous volumes have no backup: app.db.");
    add_backup(OFFSITE_VOLUME, name, 1);
    add_backup(OFFSITE_VOLUME, scaled_away, 1);
    RESTORE_ON(w, "a");
    assert_true(is_restored(OFFSITE_VOLUME, name));
    assert_false(is_restored(OFFSITE_VOLUME, scaled_away));
    assert_int_equal(store_count(restored, TABLE_SLOT_DATA), 0);
    /* The restored cluster is lost too, before that volume is back. */
    refound(restored, &offsite);
    assert_true(is_restored(OFFSITE_VOLUME, name));
}

static void a_changed_file_is_restored_only_from_a_backup_of_its_version(void **state)
{
    struct world *w = *state;
    run_with(w,
             (struct mount_spec){
                 .kind = MOUNT_BIND, .source = "./conf", .target = "/conf", .digest = DIGEST("f")},
             NULL);
    must(w, CHANGE_FILE_WRITTEN, &(struct change_file_written){2, "app", "./conf", DIGEST("f")});
    add_backup(OFFSITE_FILE, "app:./conf", 1);
    RESTORE_ON(w, "a");
    assert_true(is_restored(OFFSITE_FILE, "app:./conf"));
    assert_int_equal(store_count(restored, TABLE_HOST_PATH), 0);
    backups[1].version = DIGEST("e");
    RESTORE_ON(w, "a");
    assert_false(is_restored(OFFSITE_FILE, "app:./conf"));
    assert_int_equal(store_count(restored, TABLE_HOST_PATH), 1);
    assert_note("Changed files have no backup, so tasks wait: app:./conf.");
}

static void a_host_path_that_held_data_keeps_its_tasks_waiting(void **state)
{
    struct world *w = *state;
    run_with(w, (struct mount_spec){.kind = MOUNT_BIND, .source = "/srv/x", .target = "/x"}, NULL);
    RESTORE_ON(w, "a");
    assert_int_equal(store_count(restored, TABLE_HOST_PATH), 0);
    assert_note("host paths, which are not backed up: /srv/x.");
    mark(w, "/srv/x");
    RESTORE_ON(w, "a");
    assert_int_equal(store_count(restored, TABLE_HOST_PATH), 1);
    assert_note("are not backed up, so tasks wait: /srv/x.");
}

static void deploy_pinned(struct world *w, struct constraint constraint)
{
    struct deploy_service db = {
        .name = "db",
        .spec = {.image = "db", .replicas = 1, .constraints = &constraint, .constraints_n = 1}};
    deploy_app(w, &db, 1, false);
}

static void assert_pinned_to(const char *node)
{
    cleanup_of(service) struct service service = {0};
    assert_int_equal(store_find(restored, TABLE_SERVICE, "app.db", &service), 0);
    assert_string_equal(service.spec.constraints[0].key, "node.hostname");
    assert_string_equal(service.spec.constraints[0].value, node);
}

static void a_constraint_follows_a_node_only_if_its_successor_is_clear(void **state)
{
    struct world *w = *state;
    deploy_pinned(w, (struct constraint){.key = "node.hostname", .value = "n3"});
    RESTORE_ON(w, "n1", "b", "n2");
    assert_pinned_to("b");
    assert_note("changed for the new nodes: app.db (node.hostname == b).");
    RESTORE_ON(w, "alone");
    assert_pinned_to("alone");
    RESTORE_ON(w, "a", "b", "c");
    assert_pinned_to("n3");
    assert_note("a certain name: app.db (node.hostname == n3).");
}

static void a_node_id_does_not_come_to_mean_another_node(void **state)
{
    deploy_pinned(*state, (struct constraint){.key = "node.id", .value = "1"});
    RESTORE_ON((struct world *)*state, "n3", "n2", "n1");
    assert_pinned_to("n1");
}

static void deploy_images(struct world *w, char *built_digest)
{
    struct deploy_service services[] = {
        {.name = "built",
         .spec = {.image = "app-built", .image_digest = built_digest, .built.source = DIGEST("0")}},
        {.name = "loaded", .spec = {.image = "loaded:1", .image_digest = "loaded@" DIGEST("c")}},
        {.name = "pulled",
         .spec = {.image = "nginx",
                  .image_digest = "nginx@" DIGEST("d"),
                  .image_architectures = "amd64"}},
        {.name = "unpinned", .spec = {.image = "later:1"}}};
    deploy_app(w, services, ARRAY_SIZE(services), false);
}

static void all_images_are_listed_but_those_that_a_registry_resolved(void **state)
{
    struct world *w = *state;
    cleanup_of(offsite_image) struct offsite_image old = {0}, built = {0}, loaded = {0};
    struct offsite_image *images;
    size_t n, by_tag = 0;
    deploy_images(w, "app-built@" DIGEST("a"));
    deploy_images(w, "app-built@" DIGEST("b"));
    assert_int_equal(offsite_images_find(w->store, DIGEST("d"), &old), ERR_NOTFOUND);
    assert_int_equal(offsite_images_find(w->store, DIGEST("a"), &old), 0);
    assert_int_equal(old.services_n, 0);
    assert_int_equal(offsite_images_find(w->store, DIGEST("b"), &built), 0);
    assert_string_equal(built.services[0], "app.built");
    assert_string_equal(built.tag, "");
    assert_int_equal(offsite_images_find(w->store, DIGEST("c"), &loaded), 0);
    assert_string_equal(loaded.tag, "loaded:1");
    offsite_images_list(w->store, NULL, &images, &n);
    for (size_t i = 0; i < n; i++)
        by_tag += images[i].by_tag && str_equal(images[i].reference, "later:1");
    record_free_list(&offsite_image_type, images, n);
    assert_int_equal(n, 4);
    assert_int_equal(by_tag, 1);
}

static void tasks_are_held_until_the_release_and_a_missing_image_is_named(void **state)
{
    struct world *w = *state;
    deploy_images(w, "app-built@" DIGEST("a"));
    deploy_images(w, "app-built@" DIGEST("b"));
    add_backup(OFFSITE_IMAGE, DIGEST("a"), 1);
    RESTORE_ON(w, "a");
    assert_note("have no backup: app.built.");
    assert_true(restored_cluster_holds_tasks(restored));
    add_backup(OFFSITE_IMAGE, DIGEST("b"), 1);
    RESTORE_ON(w, "a");
    assert_true(is_restored(OFFSITE_IMAGE, DIGEST("b")));
    move_into_restored(w);
    release(w);
    assert_false(restored_cluster_holds_tasks(w->store));
    assert_true(restored_cluster_lacks_images(w->store));
}

static void a_restore_from_a_file_drops_the_restores_that_were_under_way(void **state)
{
    run_with_volume(*state, (struct deploy_volume){0}, "app_data");
    add_backup(OFFSITE_VOLUME, "app_data", 1);
    RESTORE_ON((struct world *)*state, "a");
    refound(restored, NULL);
    assert_int_equal(store_count(restored, TABLE_OFFSITE_RESTORE), 0);
    assert_false(restored_cluster_holds_tasks(restored));
    /* Its data never arrived, so it must not start empty. */
    assert_home("app_data", 0, "the backup target");
}

static void the_ledger_is_dropped_because_the_old_cluster_may_have_pruned_since(void **state)
{
    struct world *w = *state;
    struct offsite_job_key key = {.kind = OFFSITE_STATE};
    cleanup_of(offsite_target) struct offsite_target target = {0};
    raise_to_level_11(w);
    must(
        w, CHANGE_OFFSITE_BEGIN,
        &(struct change_offsite_begin){.target = "vault", .jobs = &key, .jobs_n = 1, .node_id = 1});
    must(w, CHANGE_OFFSITE_END,
         &(struct change_offsite_end){.target = "vault",
                                      .job = key,
                                      .run = {.index = w->index, .node_id = 1},
                                      .ledger.added.own = BYTES("aaaa")});
    RESTORE_ON(w, "a");
    assert_int_equal(store_find(restored, TABLE_OFFSITE_TARGET, "vault", &target), 0);
    assert_int_equal(target.ledger.own.len, 0);
}

int main(void)
{
#define TEST(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
    const struct CMUnitTest tests[] = {
        TEST(the_target_gets_the_new_access_and_the_old_cluster_as_an_ancestor),
        TEST(the_ledger_is_dropped_because_the_old_cluster_may_have_pruned_since),
        TEST(a_volume_is_restored_on_any_node_also_from_a_backup_newer_than_the_state),
        TEST(a_volume_that_held_data_and_has_no_backup_waits),
        TEST(a_volume_that_never_held_data_starts_empty),
        TEST(an_excluded_volume_starts_empty_and_is_named),
        TEST(a_project_directory_becomes_a_volume_that_waits_without_a_backup),
        TEST(a_replicated_volume_gets_its_second_copy_once_it_is_restored),
        TEST(a_replicated_volume_keeps_one_copy_on_a_single_node_and_says_so),
        TEST(volumes_that_were_removed_before_the_state_was_saved_are_not_restored),
        TEST(a_stack_that_is_newer_than_the_state_gets_its_data_when_it_is_deployed_again),
        TEST(a_global_service_is_stopped_if_new_node_names_would_leave_it_without_its_data),
        TEST(an_anonymous_volume_is_restored_or_its_service_stays_stopped),
        TEST(a_changed_file_is_restored_only_from_a_backup_of_its_version),
        TEST(a_host_path_that_held_data_keeps_its_tasks_waiting),
        TEST(a_constraint_follows_a_node_only_if_its_successor_is_clear),
        TEST(a_node_id_does_not_come_to_mean_another_node),
        TEST(all_images_are_listed_but_those_that_a_registry_resolved),
        TEST(tasks_are_held_until_the_release_and_a_missing_image_is_named),
        TEST(a_restore_from_a_file_drops_the_restores_that_were_under_way),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
