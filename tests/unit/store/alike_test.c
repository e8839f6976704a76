/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Members of release 0.8.0 and of this build apply the same changes during an upgrade, and must
 * come to the same state: random changes leave here what they left in that release. Only the
 * wording of events may differ.
 *
 * The expected digests are that release's. A changed generator needs new ones: copy this file into
 * a tree of commit 22d5497 with world.h, where level 8 is no LEVEL_FIRST and neither store_copy()
 * nor async_apply.h is there, and run it with PRINT=1.
 */
#include "world.h"

#include "base/digest.h"
#include "store/db/internal.h"
#include "tests/unit/scale.h"

#include <ctype.h>
#include <stdio.h>

enum {
    CHANGES = SCALE(12000, 3000),
    EVERY = 1500, /* … a digest is compared */
    NAMES = 6,
    PLACES_MAX = 512, /* that ask for chance */
    PLACES_FROM = __COUNTER__,
};

static const char *const expected[] = {
    "97124ace1a14cab3", "dc0b51587a9dac3d", "8e14dab210ad6fe8", "f59f9a9078804a0f",
    "f871d05de9cfc9c5", "2bd0dd2c49e24f81", "2d9b7ca3ddaf64c8", "d79e1f8a711782f7",
};

/* --- chance -------------------------------------------------------------------------------- */

/* A number below @n, by the place that asks: which of two initializers comes first is the
 * compiler's to choose. */
static uint64_t step_no;
static unsigned asked[PLACES_MAX]; /* by place, in this step */

static int64_t draw(unsigned place, int64_t n)
{
    check(place < PLACES_MAX);
    /* splitmix64 */
    uint64_t x = (step_no << 32 | (uint64_t)place << 16 | asked[place]++) * 0x9e3779b97f4a7c15;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return (int64_t)((x ^ x >> 31) >> 33) % n;
}

#define any(n)          draw(__COUNTER__ - PLACES_FROM, n)
#define chance(percent) (any(100) < (percent))
#define ONE_OF(...)                                                                                \
    ((char *[]){__VA_ARGS__})[any((int64_t)(sizeof((char *[]){__VA_ARGS__}) / sizeof(char *)))]

#define stack_name()   ONE_OF("a", "b", "c", "d")
#define service_name() ONE_OF("web", "db", "job")
#define node_name()    ONE_OF("n1", "n2", "n3", "n4", "n5")
#define config_name()  ONE_OF("site", "other", "a_site", "b_site", "c_site")
#define volume_name()  ONE_OF("data", "kept", "a_data", "b_data", "c_data", "d_data")
#define network_name() ONE_OF("shared", "lan", "wide", "a_default", "a_inner", "b_default")
#define subnet()                                                                                   \
    ONE_OF("172.28.0.0/16", "172.28.4.0/24", "172.29.0.0/24", "172.28.0.0/14", "10.1.0.0/16",      \
           "192.168.0.0/16", "192.168.7.0/29", "172.29.0.128/25")
#define subnet6() ONE_OF("fd00:28::/64", "fd00:28::/48", "fd00:28:0:0:1::/96", "fd00:29::/64", "")

/* The id of a random row, or one that is none. */
#define row_id(w, table) row_id_by(w, table, chance(2), any(1 << 30))

static int64_t row_id_by(struct world *w, enum table table, bool none, int64_t number)
{
    char *rows;
    size_t n;
    const struct record_type *type = store_table_type(table);
    store_list(w->store, table, BY_NONE, 0, &rows, &n);
    int64_t id = 999999;
    if (n > 0 && !none) /* every row has its id first */
        memcpy(&id, rows + (size_t)number % n * type->size, sizeof(id));
    record_free_list(type, rows, n);
    return id;
}

/* --- changes ------------------------------------------------------------------------------- */

static void add_content(struct world *w)
{
    struct content *all;
    size_t n;
    struct content content = {.kind = chance(80) ? CONTENT_CONFIG : CONTENT_SECRET,
                              .base = config_name(),
                              .version = 1,
                              .data = BYTES("content"),
                              .size = 7};
    if (content.kind == CONTENT_SECRET)
        content.key = (struct sealed){.generation = 0, .data = BYTES("key")};
    store_list(w->store, TABLE_CONTENT, BY_NONE, 0, &all, &n);
    for (size_t i = 0; i < n; i++)
        if (all[i].kind == content.kind && strcmp(all[i].base, content.base) == 0)
            content.version = all[i].version + 1;
    record_free_list(&content_type, all, n);
    char stack[] = {content.base[0], '\0'};
    if (content.base[1] == '_')
        content.stack = stack;
    struct change_content_add add = {.content = content};
    submit(w, CHANGE_CONTENT_ADD, &add);
}

/* The newest version of @base, as services name it. */
static char *newest(struct world *w, const char *base)
{
    struct content *all;
    size_t n;
    int64_t version = 1;
    store_list(w->store, TABLE_CONTENT, BY_NONE, 0, &all, &n);
    for (size_t i = 0; i < n; i++)
        if (all[i].kind == CONTENT_CONFIG && strcmp(all[i].base, base) == 0)
            version = all[i].version;
    record_free_list(&content_type, all, n);
    return str_printf("%s@%lld", base, (long long)version);
}

static void deploy(struct world *w)
{
    struct stack stack;
    char *name = stack_name();
    cleanup_free char *source = newest(w, config_name());
    char *volume = volume_name();
    struct attachment networks[2] = {{.network = "default"}, {.network = "inner"}};
    struct mount_spec mount = {.kind = MOUNT_VOLUME, .source = volume, .target = "/data"};
    struct content_ref ref = {.source = source, .target = "/site"};
    struct port_spec port = {.published = 8000 + any(6), .target = 80};
    struct deploy_service services[3] = {0};
    size_t n = (size_t)any(3) + 1;
    if (chance(25))
        networks[1] = (struct attachment){.network = network_name(), .full = true};
    if (chance(10))
        networks[1].address6 = "fd00:28::1:5";
    if (chance(10))
        networks[1].address = ONE_OF("172.28.0.9", "172.28.4.9", "192.168.7.3");
    for (size_t i = 0; i < n; i++) {
        struct spec *spec = &services[i].spec;
        services[i].name = (char *[]){"web", "db", "job"}[i];
        *spec = (struct spec){.image = ONE_OF("i:1", "i:2", "i:3"),
                              .mode = i == 2 ? MODE_REPLICATED_JOB : MODE_REPLICATED,
                              .replicas = any(5),
                              .networks = networks,
                              .networks_n = (size_t)any(3)};
        if (i == 0 && chance(50)) {
            spec->ports = &port;
            spec->ports_n = 1;
        }
        if (chance(40)) {
            spec->mounts = &mount;
            spec->mounts_n = 1;
        }
        if (chance(60)) {
            spec->configs = &ref;
            spec->configs_n = 1;
        }
    }
    struct deploy_network own[2] = {{.name = "default", .ipv6 = chance(50)}, {.name = "inner"}};
    if (chance(20)) {
        own[1].prefix = subnet();
        own[1].ipv6 = chance(50);
        own[1].prefix6 = subnet6();
    }
    struct change_stack_deploy change = {.name = name,
                                         .project = "p",
                                         .prune = chance(50),
                                         .services = services,
                                         .services_n = n,
                                         .own_networks = own,
                                         .own_networks_n = 2,
                                         .volumes = &volume,
                                         .volumes_n = 1};
    if (store_find(w->store, TABLE_STACK, name, &stack) == 0) {
        change.expected_revision = stack.revision;
        record_release(&stack_type, &stack);
    }
    submit(w, CHANGE_STACK_DEPLOY, &change);
}

static void change_service(struct world *w)
{
    char *stack = stack_name(), *name = service_name();
    struct change_service_scale scale = {stack, name, any(5)};
    struct change_service_stop stop = {stack, name, chance(75), STOP_MANUAL, NULL, 0};
    struct change_service_restart restart = {stack, name, NULL, 0};
    struct change_service_retire retire = {stack, name};
    struct change_service_rollback back = {.stack = stack, .service = name, .revision = any(4)};
    cleanup_free char *title = str_printf("%s.%s", stack, name);
    struct service service;
    if (store_find(w->store, TABLE_SERVICE, title, &service) == 0) {
        back.expected_revision = service.revision;
        struct change_rollout_set rollout = {service.id, service.revision,
                                             (enum rollout_state)any(7), "because"};
        if (chance(20))
            submit(w, CHANGE_ROLLOUT_SET, &rollout);
        record_release(&service_type, &service);
    }
    switch (any(6)) {
    case 0:
        submit(w, CHANGE_SERVICE_SCALE, &scale);
        break;
    case 1:
        submit(w, CHANGE_SERVICE_STOP, &stop);
        break;
    case 2:
        submit(w, CHANGE_SERVICE_RESTART, &restart);
        break;
    case 3:
        if (chance(20))
            submit(w, CHANGE_SERVICE_RETIRE, &retire);
        break;
    default:
        submit(w, CHANGE_SERVICE_ROLLBACK, &back);
    }
}

static void place_one(struct world *w)
{
    struct service service;
    struct job_run *runs;
    size_t n;
    if (store_get(w->store, TABLE_SERVICE, row_id(w, TABLE_SERVICE), &service) < 0)
        return;
    struct change_task_create create = {.service_id = service.id,
                                        .service_index = service.modified_index,
                                        .slot = any(service.spec.replicas + 1) + 1,
                                        .node_id = row_id(w, TABLE_NODE),
                                        .beside = chance(30),
                                        .hold = chance(30)};
    struct change_job_start start = {.service_id = service.id,
                                     .service_index = service.modified_index,
                                     .cause = "by hand",
                                     .skip = chance(20)};
    if (mode_is_job(service.spec.mode) && chance(30))
        submit(w, CHANGE_JOB_START, &start);
    store_list(w->store, TABLE_JOB_RUN, BY_SERVICE_ID, service.id, &runs, &n);
    create.job_id = n > 0 ? runs[n - 1].id : 0;
    record_free_list(&job_run_type, runs, n);
    if (create.job_id != 0 || !mode_is_job(service.spec.mode)) /* a job's are of a run */
        submit(w, CHANGE_TASK_CREATE, &create);
    record_release(&service_type, &service);
}

static void change_task(struct world *w)
{
    struct task task;
    if (store_get(w->store, TABLE_TASK, row_id(w, TABLE_TASK), &task) < 0)
        return;
    struct task_observation seen = {.task_id = task.id,
                                    .state = (enum task_state)any(9),
                                    .run = task.run + any(2),
                                    .sequence = task.sequence + any(3),
                                    .attempts = any(3),
                                    .message = "so it is"};
    struct change_task_report report = {task.node_id, &seen, 1};
    struct change_task_end end = {task.id, "by chance", false};
    struct change_task_remove removal = {task.id, chance(20)};
    struct change_task_move move = {task.id, any(5) - 1, "by chance", false, false};
    struct change_task_release release = {task.id};
    record_release(&task_type, &task);
    if (seen.state < TASK_RUNNING || chance(60))
        seen.state = TASK_RUNNING;
    switch (any(24)) {
    case 0:
        submit(w, CHANGE_TASK_MOVE, &move);
        break;
    case 1:
        submit(w, CHANGE_TASK_RELEASE, &release);
        break;
    case 2:
        submit(w, CHANGE_TASK_END, &end);
        break;
    default:
        submit(w, CHANGE_TASK_REPORT, &report);
        break;
    case 3:
    case 4:
        submit(w, CHANGE_TASK_END, &end);
        seen.state = TASK_ENDED;
        seen.run += 1;
        submit(w, CHANGE_TASK_REPORT, &report);
        submit(w, CHANGE_TASK_REMOVE, &removal);
        break;
    }
}

static void change_node(struct world *w)
{
    char *name = node_name();
    cleanup_free char *address = str_printf("10.0.0.%s:7400", name + 1);
    struct change_node_add add = {
        .node = {.name = name,
                 .address = address,
                 .level = LEVEL_FIRST,
                 .public_key = {.data = (unsigned char *)name, .len = strlen(name)}},
        .token_hash = HASH_A,
        .replace = chance(50)};
    unsigned char key[] = {(unsigned char)any(200), (unsigned char)name[1]};
    if (chance(50))
        add.node.public_key = (struct bytes){.data = key, .len = 2};
    struct change_node_status status = {.node_id = row_id(w, TABLE_NODE),
                                        .status = chance(70) ? NODE_UP : NODE_DOWN};
    struct change_node_remove removal = {row_id(w, TABLE_NODE), chance(10)};
    struct change_node_update update = {.node_id = row_id(w, TABLE_NODE),
                                        .set_availability = true,
                                        .node = {.availability = (enum availability)any(3)}};
    if (chance(70))
        update.node.availability = AVAILABLE_ACTIVE;
    submit(w, CHANGE_NODE_STATUS, &status);
    submit(w, CHANGE_NODE_UPDATE, &update);
    submit(w, CHANGE_NODE_ADD, &add);
    if (chance(20))
        submit(w, CHANGE_NODE_REMOVE, &removal);
}

static void change_thing(struct world *w)
{
    struct change_network_create network = {
        .network = {.name = network_name(), .prefix = chance(70) ? subnet() : ""},
        .ipv6 = chance(50)};
    network.network.prefix6 = network.ipv6 ? subnet6() : "";
    struct change_network_remove network_removal = {.name = network_name()};
    struct change_volume_create create = {
        .volume = {.name = volume_name(), .home_node_id = chance(50) ? row_id(w, TABLE_NODE) : 0}};
    struct volume volume = {0};
    bool found = store_get(w->store, TABLE_VOLUME, row_id(w, TABLE_VOLUME), &volume) == 0;
    struct change_volume_remove removal = {volume.name, volume.home_node_id};
    struct change_volume_home home = {volume.name, volume.home_node_id, any(4)};
    struct change_dns_set set = {ONE_OF("a.example", "b.example", "*.example"), "A",
                                 ONE_OF("192.0.2.1", "192.0.2.2"), 60 + any(2)};
    struct change_dns_remove dns_removal = {.name = ONE_OF("a.example", "b.example", "example")};
    struct change_content_remove content = {CONTENT_CONFIG, config_name()};
    switch (any(10)) {
    case 0:
    case 1:
        submit(w, CHANGE_NETWORK_CREATE, &network);
        break;
    case 2:
        submit(w, CHANGE_NETWORK_REMOVE, &network_removal);
        break;
    case 3:
        submit(w, CHANGE_VOLUME_CREATE, &create);
        break;
    case 4:
        if (found)
            submit(w, CHANGE_VOLUME_REMOVE, &removal);
        break;
    case 5:
        if (found)
            submit(w, CHANGE_VOLUME_HOME, &home);
        break;
    case 6:
    case 7:
        submit(w, CHANGE_DNS_SET, &set);
        break;
    case 8:
        submit(w, CHANGE_DNS_REMOVE, &dns_removal);
        break;
    default:
        submit(w, CHANGE_CONTENT_REMOVE, &content);
    }
    record_release(&volume_type, &volume);
}

/* What the leader does of itself when a stack goes. */
static void remove_some(struct world *w)
{
    struct change_stack_remove stack = {.name = stack_name()};
    struct change_service_remove service = {row_id(w, TABLE_SERVICE)};
    struct change_job_end run = {.job_id = row_id(w, TABLE_JOB_RUN), .state = JOB_SUCCEEDED};
    if (chance(6))
        submit(w, CHANGE_STACK_REMOVE, &stack);
    submit(w, CHANGE_SERVICE_REMOVE, &service);
    submit(w, CHANGE_JOB_END, &run);
}

static void step(struct world *w)
{
    step_no++;
    memset(asked, 0, sizeof(asked));
    int64_t number = any(100);
    w->now_ms += any(2000);
    if (number < 14)
        deploy(w);
    else if (number < 24)
        add_content(w);
    else if (number < 34)
        change_service(w);
    else if (number < 54)
        place_one(w);
    else if (number < 74)
        change_task(w);
    else if (number < 78)
        change_node(w);
    else if (number < 92)
        change_thing(w);
    else
        remove_some(w);
}

/* The twin becomes what a member is that was sent the state. */
static void restore_twin(struct world *w)
{
    cleanup_buf struct buf snapshot = BUF_INIT;
    struct err err;
    store_snapshot(w->store, &snapshot);
    if (store_restore(w->twin, snapshot.data, snapshot.len, &err) < 0)
        fail_msg("%s", err.msg);
}

static struct store *without_events(struct store *store)
{
    struct store *eventless = store_new();
    cleanup_buf struct buf image = BUF_INIT;
    struct err err;
    store_snapshot(store, &image);
    assert_int_equal(store_restore_trusted(eventless, image.data, image.len, &err), 0);
    assert_int_equal(sqlite3_exec(eventless->sql.db, "DELETE FROM event", NULL, NULL, NULL), 0);
    return eventless;
}

/* A copy to try changes on has the same rows, but for events and what is in configs and secrets. */
static void check_copy(struct store *store)
{
    struct content *contents;
    size_t n;
    struct store *copy = store_copy(store);
    struct store *eventless = without_events(store);
    assert_same_digest(eventless, copy);
    store_free(eventless);
    assert_int_equal(store_count(copy, TABLE_CONTENT), store_count(store, TABLE_CONTENT));
    store_list(copy, TABLE_CONTENT, BY_NONE, 0, &contents, &n);
    for (size_t i = 0; i < n; i++)
        assert_int_equal(contents[i].data.len, 0);
    record_free_list(&content_type, contents, n);
    store_free(copy);
}

/* --- the same as then ------------------------------------------------------------------------ */

static void digest_rows(struct store *store, enum table table, struct digest *digest)
{
    char *rows;
    size_t n;
    const struct record_type *type = store_table_type(table);
    store_list(store, table, BY_NONE, 0, &rows, &n);
    for (size_t i = 0; i < n; i++) {
        cleanup_buf struct buf row = BUF_INIT;
        record_encode(type, rows + i * type->size, &row);
        digest_update(digest, row.data, row.len);
    }
    record_free_list(type, rows, n);
}

/* Every field of every event, but of its text only the digits: revisions, counts, node names. */
static void digest_events(struct store *store, struct digest *digest)
{
    struct event *events;
    size_t n;
    store_list(store, TABLE_EVENT, BY_NONE, 0, &events, &n);
    assert_true(n > 0);
    for (size_t i = 0; i < n; i++) {
        cleanup_buf struct buf row = BUF_INIT;
        char *end = events[i].text;
        for (const char *c = events[i].text; *c; c++)
            if (isdigit((unsigned char)*c))
                *end++ = *c;
        *end = '\0';
        record_encode(&event_type, &events[i], &row);
        digest_update(digest, row.data, row.len);
    }
    record_free_list(&event_type, events, n);
}

static void digest_state(struct store *store, char out[65])
{
    unsigned char bytes[32];
    struct digest *digest = digest_new();
    struct store *eventless = without_events(store);
    store_digest(eventless, bytes);
    store_free(eventless);
    digest_update(digest, bytes, sizeof(bytes));
    digest_events(store, digest);
    digest_rows(store, TABLE_CONTENT, digest);
    digest_rows(store, TABLE_DNS_RECORD, digest);
    digest_final(digest, bytes);
    hex_encode(bytes, sizeof(bytes), out);
}

static void test_random_changes_leave_what_they_left_in_the_release(void **state)
{
    struct world *w = *state;
    char hex[65];
    init_three(w);
    for (int i = 1; i <= CHANGES; i++) {
        step(w);
        if (i % EVERY != 0)
            continue;
        digest_state(w->store, hex);
        restore_twin(w);
        check_copy(w->store);
        if (getenv("PRINT"))
            printf("    \"%.16s\",\n", hex);
        else if (strncmp(hex, expected[i / EVERY - 1], 16) != 0)
            fail_msg("after %d steps: %.16s", i, hex);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_random_changes_leave_what_they_left_in_the_release,
                                        world_setup, world_teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
