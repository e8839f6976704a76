/* SPDX-License-Identifier: Apache-2.0 */
/*
 * placement - a cluster of the real store and scheduler, with nodes whose disks are a table.
 *
 * Nodes report their paths as node/task/storage/watch_paths.c does, and run tasks as foresee.h
 * imagines.
 */
#ifndef WHERRY_TESTS_NODE_PLACEMENT_H
#define WHERRY_TESTS_NODE_PLACEMENT_H

#include "../store/world.h"

#include "base/base.h"
#include "node/cluster/leader/leader.h"
#include "node/plan/foresee.h"
#include "store/storage/path_writers.h"

enum {
    NODES = 4, /* n4 is not in the cluster at first */
    DISK_PATHS = 8,
    GIB = 1 << 30,
};

struct disk_path {
    const char *path;
    enum path_state on[NODES + 1]; /* by node id; PATH_UNKNOWN is missing */
    bool network;
};

struct cluster_under_test {
    struct world *world;
    struct store *store;
    struct disk_path disk[DISK_PATHS];
    int64_t silent_node; /* it reports nothing */
};

static struct cluster_under_test lab;

static int try_change(enum change_kind kind, const void *body, struct err *err)
{
    return foresee_apply(lab.store, store_time_ms(lab.store), kind, body, err);
}

static void change(enum change_kind kind, const void *body)
{
    struct err err = {0};
    if (try_change(kind, body, &err) < 0)
        fail_msg("%s: %s", change_name((int)kind), err.msg);
}

static void describe_node(int64_t id)
{
    cleanup_of(change_node_update) struct change_node_update update = {.node_id = id,
                                                                       .set_self = true};
    assert_int_equal(store_get(lab.store, TABLE_NODE, id, &update.node), 0);
    update.node.level = LEVEL_KNOWN;
    update.node.cpu_milli = 4000;
    update.node.memory_bytes = 4LL * GIB;
    change(CHANGE_NODE_UPDATE, &update);
}

static void raise_level(void)
{
    change(CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = LEVEL_KNOWN});
}

/* Three nodes at the feature level of 0.9.0. */
static inline int old_cluster_setup(void **state)
{
    world_setup(state);
    init_three(*state);
    lab = (struct cluster_under_test){.world = *state};
    lab.store = store_copy(lab.world->store);
    for (int64_t id = 1; id < NODES; id++)
        describe_node(id);
    change(CHANGE_LEVEL_RAISE, &(struct change_level_raise){.level = 9});
    return 0;
}

static int cluster_setup(void **state)
{
    old_cluster_setup(state);
    raise_level();
    return 0;
}

static int cluster_teardown(void **state)
{
    store_free(lab.store);
    return world_teardown(state);
}

static struct disk_path *disk(const char *path)
{
    struct disk_path *entry = lab.disk;
    while (entry->path && !str_equal(entry->path, path))
        entry++;
    entry->path = path;
    return entry;
}

/* One letter for each node: '-' missing, 'e' empty, 'D' data, 's' socket or device, '?' hung. */
static inline struct disk_path *put(const char *path, const char *states)
{
    static const char letters[] = " -eDs?";
    struct disk_path *entry = disk(path);
    for (size_t i = 0; states[i]; i++)
        entry->on[i + 1] = (enum path_state)(strchr(letters, states[i]) - letters);
    return entry;
}

static struct path_observation look_at(char *path, int64_t node_id)
{
    struct path_observation seen = {.path = path, .state = PATH_MISSING};
    for (const struct disk_path *entry = lab.disk; entry->path; entry++) {
        if (!str_equal(entry->path, path) || entry->on[node_id] == PATH_UNKNOWN)
            continue;
        seen.state = entry->on[node_id];
        if (seen.state == PATH_EMPTY || seen.state == PATH_DATA)
            seen.identity = entry->network ? PATH_IDENTITY_NETWORK : 100 + node_id;
    }
    return seen;
}

/* Returns true if it was news. */
static bool report_path(const struct node *node, char *path)
{
    cleanup_path_writers struct path_writers writers = path_writers_of(lab.store, node->id);
    cleanup_of(host_path) struct host_path row = {0};
    struct path_observation seen = look_at(path, node->id);
    seen.in_use = path_writers_have(&writers, path);
    bool found = store_find(lab.store, TABLE_HOST_PATH, path, &row) == 0;
    if (!host_path_is_outdated(found ? &row : NULL, node->id, node->name, &seen))
        return false;
    change(CHANGE_PATH_REPORT, &(struct change_path_report){node->id, &seen, 1});
    return true;
}

static bool report_paths(void)
{
    struct view view;
    bool news = false;
    view_read(lab.store, 0, &view);
    for (size_t i = 0; i < view.services_n && view.paths_reported; i++) {
        cleanup_path_uses struct path_uses uses = path_uses_of(&view.services[i].spec);
        for (const struct node *node = view.nodes; node < view.nodes + view.nodes_n; node++)
            for (size_t k = 0; k < uses.n; k++)
                if (node->status == NODE_UP && node->id != lab.silent_node)
                    news |= report_path(node, uses.list[k].path);
    }
    view_release(&view);
    return news;
}

/* Until neither the nodes nor the scheduler have anything to add. */
static void settle(void)
{
    report_paths();
    for (int round = 0; round == 0 || report_paths(); round++) {
        cleanup_of(plan_reply) struct plan_reply ignored = {0};
        assert_true(round < 10);
        assert_true(foresee_tasks(lab.store, lab.store, NULL, &ignored));
    }
}

static struct change_stack_deploy deploy_change(char *stack, struct deploy_service *services,
                                                size_t n)
{
    static char *volumes[] = {"app_a", "app_b", "app_c"};
    static struct pair tmpfs[] = {{"device", "tmpfs"}, {"type", "tmpfs"}};
    static struct deploy_volume cache = {.name = "app_cache", .options = tmpfs, .options_n = 2};
    cleanup_of(stack) struct stack old = {0};
    store_find(lab.store, TABLE_STACK, stack, &old);
    return (struct change_stack_deploy){.name = stack,
                                        .project = "p",
                                        .expected_revision = old.revision,
                                        .services = services,
                                        .services_n = n,
                                        .volumes = volumes,
                                        .volumes_n = str_equal(stack, "app") ? 3 : 0,
                                        .own_volumes = &cache,
                                        .own_volumes_n = str_equal(stack, "app")};
}

static inline void deploy_all(char *stack, struct deploy_service *services, size_t n)
{
    struct change_stack_deploy deploy = deploy_change(stack, services, n);
    change(CHANGE_STACK_DEPLOY, &deploy);
    settle();
}

#define COUNT(type, ...) (sizeof((type[]){__VA_ARGS__}) / sizeof(type))
#define DEPLOY(stack, ...)                                                                         \
    deploy_all(stack, (struct deploy_service[]){__VA_ARGS__},                                      \
               COUNT(struct deploy_service, __VA_ARGS__))
#define REPLICAS(title, n, ...)                                                                    \
    {                                                                                              \
        .name = (title), .spec = {.image = "i", .replicas = (n), __VA_ARGS__ }                     \
    }
#define SERVICE(title, ...) REPLICAS(title, 1, __VA_ARGS__)
#define MOUNTS(...)                                                                                \
    .mounts = (struct mount_spec[]){__VA_ARGS__}, .mounts_n = COUNT(struct mount_spec, __VA_ARGS__)
#define RW(path)                                                                                   \
    {                                                                                              \
        .kind = MOUNT_BIND, .source = (path), .target = (path)                                     \
    }
#define RO(path)                                                                                   \
    {                                                                                              \
        .kind = MOUNT_BIND, .source = (path), .target = (path), .read_only = true                  \
    }
#define VOLUME(name)                                                                               \
    {                                                                                              \
        .kind = MOUNT_VOLUME, .source = (name), .target = "/" name                                 \
    }
#define ON(node)                                                                                   \
    .constraints = &(struct constraint){"node.hostname", false, node}, .constraints_n = 1

static inline void set_availability(int64_t id, enum availability availability)
{
    change(CHANGE_NODE_UPDATE, &(struct change_node_update){.node_id = id,
                                                            .set_availability = true,
                                                            .node.availability = availability});
    settle();
}

static inline void set_status(int64_t id, enum node_status status)
{
    change(CHANGE_NODE_STATUS, &(struct change_node_status){.node_id = id, .status = status});
    settle();
}

static inline void restart(char *service)
{
    change(CHANGE_SERVICE_RESTART, &(struct change_service_restart){"app", service, NULL, 0});
    settle();
}

static inline void set_stopped(char *service, bool stopped)
{
    change(CHANGE_SERVICE_STOP,
           &(struct change_service_stop){"app", service, !stopped, STOP_MANUAL, NULL, 0});
    settle();
}

/* The ids of the nodes that are up and run @service, one digit for each task, in order: "113". */
static inline const char *where(const char *service)
{
    static char text[32];
    struct view view;
    size_t n = 0;
    view_read(lab.store, 0, &view);
    for (const struct node *node = view.nodes; node < view.nodes + view.nodes_n; node++)
        for (size_t i = 0; i < view.tasks_n && node->status == NODE_UP; i++)
            if (view.tasks[i].node_id == node->id && view.tasks[i].desired == DESIRED_RUN &&
                str_equal(view.tasks[i].service, service))
                text[n++] = (char)('0' + node->id);
    text[n] = '\0';
    view_release(&view);
    return text;
}

#define assert_on(service, nodes) assert_string_equal(where(service), nodes)

#endif
