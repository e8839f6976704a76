/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader's loop costs in clusters that are too large to run here. The real store and the
 * real scheduler take turns, and the nodes are simulated: each does at once what it is told. There
 * is no Raft and no network, so the bytes of the log stand for what each node receives.
 */
#include "base/base.h"
#include "node/cluster/leader/leader.h"
#include "node/cluster/leader/steps.h"
#include "scheduler/scheduler.h"
#include "store/level.h"
#include "store/store.h"

#include <sys/param.h>
#include <time.h>

enum {
    STACK_SERVICES = 10,
    ROUND_MS = 100,
    ROUNDS_MAX = 1000,
};

static const struct size {
    int nodes, services;
} sizes[] = {{50, 1000}, {250, 5000}, {500, 10000}};

/* What one event costs until the cluster is at rest again. */
static struct cost {
    double read_ms, plan_ms, apply_ms, longest_ms;
    size_t rounds, log_bytes;
} cost;

static struct store *store;
static int64_t now_ms = 1700000000000;
static struct outage *outages;
static size_t outages_n;

static double processor_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now);
    return (double)now.tv_sec * 1e3 + (double)now.tv_nsec / 1e6;
}

static struct bytes text(const char *s)
{
    return (struct bytes){.data = (unsigned char *)(uintptr_t)s, .len = strlen(s)};
}

static void apply(enum change_kind kind, const void *body)
{
    cleanup_buf struct buf encoded = BUF_INIT, batch = BUF_INIT;
    cleanup_free struct change_result *results = NULL;
    struct err err;
    size_t n;
    change_encode(&(struct change){.kind = kind, .body = (void *)(uintptr_t)body}, &encoded);
    batch_encode(now_ms, &encoded, 1, &batch);
    const double begun_ms = processor_ms();
    const int rv =
        store_apply(store, store_index(store) + 1, batch.data, batch.len, &results, &n, &err);
    cost.apply_ms += processor_ms() - begun_ms;
    cost.log_bytes += batch.len;
    if (rv < 0 || results[0].err.code != 0) {
        fprintf(stderr, "%s: %s\n", change_name((int)kind), rv < 0 ? err.msg : results[0].err.msg);
        exit(1);
    }
}

static void add_nodes(int n)
{
    const struct bytes hash = text("aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa");
    const struct cluster_keys keys = {
        .generation = 1, .check = hash, .ca_key = {.generation = 1, .data = text("sealed")}};
    for (int i = 1; i <= n; i++) {
        cleanup_free char *name = str_printf("n%d", i);
        cleanup_free char *address = str_printf("192.168.%d.%d:7400", i / 200, i % 200 + 1);
        const struct node node = {
            .name = name, .address = address, .level = LEVEL_KNOWN, .public_key = text(name)};
        if (i > 1) {
            apply(CHANGE_NODE_ADD, &(struct change_node_add){.node = node, .token_hash = hash});
            apply(CHANGE_NODE_STATUS,
                  &(struct change_node_status){.node_id = i, .status = NODE_UP});
            continue;
        }
        apply(CHANGE_CLUSTER_INIT,
              &(struct change_cluster_init){.cluster = {.uuid = "0123456789abcdef0123456789abcdef",
                                                        .ca = "PEM",
                                                        .pool = "10.0.0.0/8",
                                                        .vxlan_id = 77,
                                                        .keys = keys,
                                                        .level = LEVEL_KNOWN},
                                            .node = node});
        apply(CHANGE_TOKEN_ADD,
              &(struct change_token_add){.token = {.kind = TOKEN_JOIN, .hash = hash}});
    }
}

static void deploy_stack(int number)
{
    cleanup_free char *name = str_printf("app%d", number);
    struct attachment network = {.network = "default"};
    char *environment[] = {"ADDRESS=service.example", "LEVEL=information"};
    char names[STACK_SERVICES][8];
    struct deploy_service services[STACK_SERVICES];
    for (int i = 0; i < STACK_SERVICES; i++) {
        snprintf(names[i], sizeof(names[i]), "s%d", i);
        services[i] = (struct deploy_service){.name = names[i],
                                              .spec = {.image = "web:1",
                                                       .replicas = 1,
                                                       .networks = &network,
                                                       .networks_n = 1,
                                                       .environment = environment,
                                                       .environment_n = ARRAY_SIZE(environment)}};
    }
    apply(CHANGE_STACK_DEPLOY, &(struct change_stack_deploy){.name = name,
                                                             .project = "bench",
                                                             .services = services,
                                                             .services_n = STACK_SERVICES,
                                                             .networks = &network.network,
                                                             .networks_n = 1});
}

static bool is_lost(int64_t node_id)
{
    return outages_n > 0 && node_id >= outages[0].node_id;
}

/* Returns true if the node of @task had something to report. */
static bool report(const struct task *task)
{
    struct task_observation seen = {.task_id = task->id,
                                    .state = task->desired == DESIRED_END     ? TASK_ENDED
                                             : task->desired == DESIRED_READY ? TASK_WAITING
                                                                              : TASK_RUNNING,
                                    .ready = task->desired == DESIRED_READY,
                                    .run = task->desired == DESIRED_RUN ? 1 : task->run,
                                    .sequence = task->sequence + 1,
                                    .state_ms = now_ms};
    if (seen.state == task->state || is_lost(task->node_id))
        return false;
    apply(CHANGE_TASK_REPORT, &(struct change_task_report){.node_id = task->node_id,
                                                           .observations = &seen,
                                                           .observations_n = 1});
    return true;
}

/* Returns true unless the cluster is at rest. */
static bool run_round(void)
{
    struct view view;
    struct plan plan = {0};
    const double begun_ms = processor_ms();
    view_read(store, now_ms, &view);
    const double read_ms = processor_ms();
    view.no_rebalance = true;
    view.outages = outages;
    view.outages_n = outages_n;
    scheduler_plan(&view, &plan);
    const double planned_ms = processor_ms();
    cost.read_ms += read_ms - begun_ms;
    cost.plan_ms += planned_ms - read_ms;
    cost.longest_ms = MAX(cost.longest_ms, planned_ms - begun_ms);
    cost.rounds++;
    bool is_busy = plan.steps_n > 0;
    for (size_t i = 0; i < plan.steps_n; i++) {
        struct step_change change;
        step_to_change(&plan.steps[i], &change);
        apply(change.kind, &change.body);
    }
    for (size_t i = 0; i < view.tasks_n && plan.steps_n == 0; i++)
        is_busy |= report(&view.tasks[i]);
    now_ms = is_busy ? now_ms + ROUND_MS : MAX(now_ms, plan.wake_ms);
    is_busy |= plan.wake_ms > 0;
    plan_release(&plan);
    view_release(&view);
    return is_busy;
}

static void check_all_run(int services)
{
    struct task *tasks;
    size_t n;
    store_list(store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        services -= tasks[i].state == TASK_RUNNING && !is_lost(tasks[i].node_id);
    record_free_list(&task_type, tasks, n);
    check(services == 0);
}

static void settle(const struct size *size, int services, const char *event)
{
    while (run_round())
        check(cost.rounds < ROUNDS_MAX);
    check_all_run(services);
    printf("| %5d | %8d | %-25s | %6zu | %7.0f | %7.0f | %8.0f | %10.0f | %6zu |\n", size->nodes,
           size->services, event, cost.rounds, cost.read_ms, cost.plan_ms, cost.apply_ms,
           cost.longest_ms, cost.log_bytes >> 10);
    cost = (struct cost){0};
}

int main(void)
{
    puts("| nodes | services | event                     | rounds | read ms | plan ms | apply ms | "
         "longest ms | log KiB |\n| --: | --: | --- | --: | --: | --: | --: | --: | --: |");
    for (const struct size *size = sizes; size < sizes + ARRAY_SIZE(sizes); size++) {
        const int stacks = size->services / STACK_SERVICES;
        store = store_new();
        add_nodes(size->nodes);
        settle(size, 0, "all nodes join");
        for (int i = 0; i < stacks; i++)
            deploy_stack(i);
        settle(size, size->services, "all services are deployed");
        deploy_stack(stacks);
        settle(size, size->services + STACK_SERVICES, "one more stack");
        for (int id = size->nodes - size->nodes / 10 + 1; id <= size->nodes; id++) {
            ARRAY_ADD(outages, outages_n) = (struct outage){id, now_ms};
            apply(CHANGE_NODE_STATUS,
                  &(struct change_node_status){.node_id = id, .status = NODE_DOWN});
        }
        settle(size, size->services + STACK_SERVICES, "a tenth of the nodes lost");
        free(steal(&outages));
        outages_n = 0;
        store_free(store);
    }
    return 0;
}
