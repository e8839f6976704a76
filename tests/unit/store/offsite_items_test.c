/* SPDX-License-Identifier: Apache-2.0 */
/* What there is to back up. */
#include "tests/unit/store/offsite_world.h"

#include "store/offsite/offsite_database.h"
#include "store/offsite/offsite_items.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/slot_data.h"
#include "store/storage/written_file.h"

#define DIGEST_A "sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define DIGEST_B "sha256:bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"

/* Zeroed if it is not listed. */
static struct offsite_item get_item(struct world *w, const char *name)
{
    struct offsite_item *items, found = {0};
    size_t n;
    offsite_items_list(w->store, &items, &n);
    for (size_t i = 0; i < n; i++)
        if (str_equal(items[i].item, name)) {
            assert_null(found.item);
            record_copy(&offsite_item_type, &items[i], &found);
        }
    record_free_list(&offsite_item_type, items, n);
    return found;
}

static bool is_listed(struct world *w, const char *name)
{
    cleanup_of(offsite_item) struct offsite_item item = get_item(w, name);
    return item.item != NULL;
}

static void the_dump_goes_with_the_database_volume(void **state)
{
    struct mount_spec mounts[] = {{.source = "app_files", .target = "/files"},
                                  {.source = "app_db", .target = "/var/lib/postgresql/data"}};
    struct deploy_service db = {
        .name = "db",
        .spec = {.image = "mine",
                 .replicas = 1,
                 .mounts = mounts,
                 .mounts_n = 2,
                 .backup = {.dump = (char *[]){"pg_dumpall"}, .dump_n = 1}}};
    struct deploy_volume volumes[] = {{.name = "app_files"}, {.name = "app_db"}};
    deploy_with(*state, &db, 1, volumes, 2);
    start_task(*state, "app.db", 1, 2);
    cleanup_of(offsite_item) struct offsite_item data = get_item(*state, "app_db");
    cleanup_of(offsite_item) struct offsite_item files = get_item(*state, "app_files");
    assert_string_equal(data.dump_service, "app.db");
    assert_string_equal(data.database, "postgres");
    assert_string_equal(data.stack, "app");
    assert_int_equal(data.node_id, 2);
    assert_string_equal(str_or_empty(files.dump_service), "");
    assert_string_equal(str_or_empty(files.database), "");
}

static void a_volumes_schedule_outweighs_those_of_its_writers(void **state)
{
    struct mount_spec writes[] = {{.source = "app_a", .target = "/a"},
                                  {.source = "app_b", .target = "/b"}};
    struct mount_spec reads = {.source = "app_b", .target = "/b", .read_only = true};
    struct deploy_service services[] = {
        {.name = "r", .spec = {.image = "i", .mounts = &reads, .mounts_n = 1}},
        {.name = "off", .spec = {.image = "i", .mounts = writes, .mounts_n = 2}},
        {.name = "w", .spec = {.image = "i", .mounts = writes, .mounts_n = 2}}};
    services[0].spec.backup.schedule = "@weekly";
    services[1].spec.backup.schedule = OFFSITE_OFF;
    services[2].spec.backup = (struct backup_spec){.schedule = "@hourly", .stop = true};
    struct deploy_volume volumes[] = {{.name = "app_a", .backup = OFFSITE_OFF}, {.name = "app_b"}};
    deploy_with(*state, services, 3, volumes, 2);
    cleanup_of(offsite_item) struct offsite_item a = get_item(*state, "app_a");
    cleanup_of(offsite_item) struct offsite_item b = get_item(*state, "app_b");
    assert_string_equal(a.schedule, OFFSITE_OFF);
    assert_string_equal(b.schedule, "@hourly");
    assert_int_equal(b.writers_n, 2);
    assert_true(b.stop);
}

static void a_volume_outlasts_its_service_but_one_in_memory_is_not_listed(void **state)
{
    struct mount_spec mount = {.source = "app_a", .target = "/a"};
    struct pair tmpfs = {"type", "tmpfs"};
    struct deploy_service web = {
        .name = "web", .spec = {.image = "i", .replicas = 1, .mounts = &mount, .mounts_n = 1}};
    struct deploy_volume volumes[] = {{.name = "app_a"},
                                      {.name = "app_t", .options = &tmpfs, .options_n = 1}};
    deploy_with(*state, &web, 1, volumes, 2);
    start_task(*state, "app.web", 1, 3);
    assert_false(is_listed(*state, "app_t"));
    must(*state, CHANGE_STACK_REMOVE, &(struct change_stack_remove){.name = "app"});
    cleanup_of(offsite_item) struct offsite_item a = get_item(*state, "app_a");
    assert_int_equal(a.node_id, 3);
    assert_int_equal(a.writers_n, 0);
}

static void each_node_of_a_global_service_has_its_own_item(void **state)
{
    struct mount_spec mount = {.source = "app_a", .target = "/a"};
    struct deploy_service agent = {
        .name = "agent",
        .spec = {.image = "i", .mode = MODE_GLOBAL, .mounts = &mount, .mounts_n = 1}};
    deploy_with(*state, &agent, 1, &(struct deploy_volume){.name = "app_a"}, 1);
    start_task(*state, "app.agent", 1, 1);
    start_task(*state, "app.agent", 3, 3);
    cleanup_of(offsite_item) struct offsite_item third = get_item(*state, "app_a@n3");
    assert_int_equal(third.node_id, 3);
    assert_string_equal(third.storage, "app_a");
    assert_true(is_listed(*state, "app_a@n1"));
    assert_false(is_listed(*state, "app_a@n2"));
    assert_false(is_listed(*state, "app_a"));
}

static void a_slot_volume_keeps_its_item_on_another_node_and_tells_of_a_loss(void **state)
{
    struct world *w = *state;
    struct deploy_service db = {.name = "db", .spec = {.image = "mariadb:11", .replicas = 1}};
    struct change_slot_claim keep = {.targets = (char *[]){"/var/lib/mysql"}, .targets_n = 1};
    cleanup_free char *name = slot_volume_name("app", "db", 1, 0, "/var/lib/mysql");
    deploy_with(w, &db, 1, NULL, 0);
    keep.task_id = start_task(w, "app.db", 1, 1);
    must(w, CHANGE_SLOT_CLAIM, &keep);
    cleanup_of(offsite_item) struct offsite_item first = get_item(w, name);
    assert_string_equal(first.database, "mariadb");
    assert_string_equal(str_or_empty(first.lost_node), "");
    finish(w, keep.task_id, 1);
    keep.task_id = start_task(w, "app.db", 1, 2);
    must(w, CHANGE_SLOT_CLAIM,
         &(struct change_slot_claim){
             .task_id = keep.task_id, .outcome = SLOT_MISSED, .from_node = "n1"});
    must(w, CHANGE_SLOT_CLAIM, &keep);
    cleanup_of(offsite_item) struct offsite_item second = get_item(w, name);
    assert_int_equal(second.node_id, 2);
    assert_string_not_equal(second.storage, name);
    assert_string_equal(second.lost_node, "n1");
}

static void a_file_is_listed_while_its_deployed_version_is_changed(void **state)
{
    struct mount_spec mount = {
        .kind = MOUNT_BIND, .source = "./conf", .target = "/conf", .digest = DIGEST_A};
    struct deploy_service web = {
        .name = "web", .spec = {.image = "i", .replicas = 1, .mounts = &mount, .mounts_n = 1}};
    deploy_with(*state, &web, 1, NULL, 0);
    start_task(*state, "app.web", 1, 2);
    assert_false(is_listed(*state, "app:./conf"));
    must(*state, CHANGE_FILE_WRITTEN,
         &(struct change_file_written){
             .node_id = 2, .stack = "app", .source = "./conf", .digest = DIGEST_A});
    cleanup_of(offsite_item) struct offsite_item file = get_item(*state, "app:./conf");
    assert_int_equal(file.kind, OFFSITE_FILE);
    assert_int_equal(file.node_id, 2);
    mount.digest = DIGEST_B;
    deploy_with(*state, &web, 1, NULL, 0);
    assert_false(is_listed(*state, "app:./conf"));
}

static void databases_are_known_by_path_image_or_environment(void **state)
{
    static const struct {
        char *image, *variable;
        const char *target, *database;
    } cases[] = {
        {"mine", "", "/var/lib/mysql", "mysql"},
        {"docker.io/library/mariadb:11", "", "/var/lib/mysql", "mariadb"},
        {"localhost:5000/postgres@sha256:ab", "", "/data", "postgres"},
        {"postgres", "", "/docker-entrypoint-initdb.d", ""},
        {"mine", "PGDATA=/srv/pg/16", "/srv/pg/", "postgres"},
        {"mine", "MONGO_INITDB_DATABASE=x", "/db", "mongo"},
        {"nextcloud", "POSTGRES_PASSWORD=x", "/var/www/html", ""},
        {"postgres-exporter", "", "/data", ""},
        {"mine", "", "/var/lib/mysql-files", ""},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        char *environment[] = {cases[i].variable};
        struct spec spec = {
            .image = cases[i].image, .environment = environment, .environment_n = 1};
        assert_string_equal(offsite_database_at(&spec, cases[i].target, true), cases[i].database);
    }
}

static void the_oldest_node_that_is_up_coordinates(void **state)
{
    struct world *w = *state;
    assert_int_equal(offsite_coordinator(w->store), 1);
    set_status(w, 1, NODE_DOWN);
    assert_int_equal(offsite_coordinator(w->store), 2);
}

static void a_backup_is_due_by_its_own_schedule_or_else_by_the_targets(void **state)
{
    const int64_t day_ms = 86400000, good_ms = 20000 * day_ms + 5000;
    struct offsite_target target = {0};
    struct offsite_item plain = {0}, own = {.schedule = "@every 15m"};
    (void)state;
    assert_int_equal(offsite_due_ms(&target, &plain, 0), 0);
    assert_int_equal(offsite_due_ms(&target, &plain, good_ms), 20001 * day_ms);
    target.settings.schedule = OFFSITE_OFF;
    assert_int_equal(offsite_due_ms(&target, &plain, 0), INT64_MAX);
    assert_int_equal(offsite_due_ms(&target, &own, good_ms), good_ms + 900000);
}

static void a_host_path_has_only_the_writers_on_its_node(void **state)
{
    struct mount_spec mount = {.kind = MOUNT_BIND, .source = "/srv/db", .target = "/data"};
    const struct spec spec = {.image = "i", .replicas = 1, .mounts = &mount, .mounts_n = 1};
    struct deploy_service services[] = {{.name = "a", .spec = spec}, {.name = "b", .spec = spec}};
    struct change_offsite_set set = {.target = get_target(*state)};
    set.target.settings.host_paths = true;
    must(*state, CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = OFFSITE_PATHS_LEVEL});
    must(*state, CHANGE_OFFSITE_SET, &set);
    record_release(&offsite_target_type, &set.target);
    deploy_with(*state, services, 2, NULL, 0);
    start_task(*state, "app.a", 1, 1);
    start_task(*state, "app.b", 1, 2);
    cleanup_of(offsite_item) struct offsite_item item = get_item(*state, "/srv/db@n2");
    assert_string_equal(item.writers_n == 1 ? item.writers[0] : "", "app.b");
}

static void a_file_is_split_unless_its_neighbours_are_in_the_same_storage(void **state)
{
    (void)state;
#define PART(from, part, to) {.source = (from), .subpath = (part), .target = (to)}
#define BIND(from, to)                                                                             \
    {                                                                                              \
        .kind = MOUNT_BIND, .source = (from), .target = (to)                                       \
    }
    cleanup_free char *slot = slot_volume_name("app", "db", 2, 7, "own");
    struct {
        struct mount_spec mounts[2];
        const char *storage, *split; /* NULL: none */
    } cases[] = {
        {{PART("a", "", "/data"), PART("b", "x/a.db", "/data/a.db")}, "b", "x/a.db"},
        {{PART("a", "", "/data/"), PART("b", "x/a.db", "/data/a.db")}, "a", "a.db"},
        {{PART("a", "", "/data"), PART("a", "a.db", "/other/a.db")}, "a", "a.db"},
        {{PART("a", "", "/data"), PART("a", "a.db", "/data/a.db")}, "a", NULL},
        {{PART("a", "", "/data"), PART("ab", "a.db", "/other/a.db")}, "a", NULL},
        {{BIND("/srv", "/data"), BIND("/srv/a.db", "/other/a.db")}, "/srv", "a.db"},
        {{BIND("/srv", "/data"), BIND("/srv/a.db", "/data/a.db")}, "/srv", NULL},
        {{PART("a", "", "/data"),
          {.per_replica = "own", .subpath = "a.db", .target = "/data/a.db"}},
         slot,
         "a.db"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct service db = {
            .stack = "app", .name = "db", .spec = {.mounts = cases[i].mounts, .mounts_n = 2}};
        cleanup_of(split_files) struct split_files files = {0};
        offsite_database_find_split_files(&db, cases[i].storage, &files);
        if (files.paths_n != (cases[i].split != NULL) ||
            (files.paths_n > 0 && !str_equal(files.paths[0], cases[i].split)))
            fail_msg("case %zu: %zu files", i, files.paths_n);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_file_is_split_unless_its_neighbours_are_in_the_same_storage),
        OFFSITE_TEST(the_dump_goes_with_the_database_volume),
        OFFSITE_TEST(a_volumes_schedule_outweighs_those_of_its_writers),
        OFFSITE_TEST(a_volume_outlasts_its_service_but_one_in_memory_is_not_listed),
        OFFSITE_TEST(each_node_of_a_global_service_has_its_own_item),
        OFFSITE_TEST(a_slot_volume_keeps_its_item_on_another_node_and_tells_of_a_loss),
        OFFSITE_TEST(a_file_is_listed_while_its_deployed_version_is_changed),
        cmocka_unit_test(databases_are_known_by_path_image_or_environment),
        OFFSITE_TEST(the_oldest_node_that_is_up_coordinates),
        cmocka_unit_test(a_backup_is_due_by_its_own_schedule_or_else_by_the_targets),
        OFFSITE_TEST(a_host_path_has_only_the_writers_on_its_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
