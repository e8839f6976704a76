/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/quota_division.h"

#include "base/base.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_scope.h"
#include "store/store.h"

enum {
    HEADROOM_MIN = 8 << 20,
    /* What a task counts at least, so that the others' limits cannot leave its node nothing. */
    TASK_MEMORY_MIN = 16 << 20,
    TASK_CPU_MIN = 10,
    PRODUCTION_WEIGHT = 8, /* of a task in the division of what is left; a preview's is 1 */
};

#define DECLARED_MAX (INT64_C(1) << 51) /* above any quota, and sums do not overflow */

static int64_t max_of(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

int64_t quota_division_memory_kept(int64_t used_bytes)
{
    return used_bytes > 0 ? used_bytes + max_of(used_bytes / 16, HEADROOM_MIN) : 0;
}

int64_t quota_division_memory_kept_within(int64_t used_bytes, int64_t most_bytes)
{
    const int64_t kept = quota_division_memory_kept(used_bytes);
    return used_bytes <= most_bytes && most_bytes < kept ? most_bytes : kept;
}

enum basis {
    BY_DECLARED,
    BY_USED,
    BY_TASKS,
};

static bool divide(int64_t total, struct quota_sharer *sharers, size_t n, enum basis basis)
{
    int64_t rest = total, tasks = 0, unlimited = 0;
    for (struct quota_sharer *s = sharers; s < sharers + n; s++) {
        s->part = basis == BY_DECLARED ? max_of(s->declared, s->used)
                  : basis == BY_USED   ? s->used
                                       : 0;
        if (s->part > rest)
            return false;
        rest -= s->part;
        tasks += s->tasks;
        unlimited += s->unlimited;
    }
    const bool to_unlimited = basis == BY_DECLARED && unlimited > 0;
    const int64_t all = to_unlimited ? unlimited : tasks;
    for (struct quota_sharer *s = sharers; s < sharers + n && all > 0; s++) {
        const int64_t weight = to_unlimited ? s->unlimited : s->tasks;
        s->part += rest / all * weight + rest % all * weight / all;
    }
    return true;
}

void quota_division_run(int64_t total, struct quota_sharer *sharers, size_t n)
{
    check(total >= 0);
    if (n > 0 && !divide(total, sharers, n, BY_DECLARED) && !divide(total, sharers, n, BY_USED))
        divide(total, sharers, n, BY_TASKS);
}

/* --- between nodes -----------------------------------------------------------------------------
 */

/* The arrays run parallel to the nodes. */
struct census {
    struct store *store;
    struct node *nodes;
    size_t n;
    struct quota_sharer *memory, *cpu, *processes;
    int64_t *memory_most; /* the sum of the tasks' own limits */
    int64_t *memory_firm; /* what they declare, without the minimum for each */
    int64_t weight;       /* of the tasks of the service at hand */
};

static int64_t add_capped(int64_t sum, int64_t more)
{
    return more < DECLARED_MAX - sum ? sum + more : DECLARED_MAX;
}

static void enter(const struct census *c, struct quota_sharer *sharer, int64_t declared,
                  bool has_limit, bool runs)
{
    sharer->tasks += c->weight;
    if (!runs) /* it follows or precedes a task that is counted */
        return;
    sharer->unlimited += has_limit ? 0 : c->weight;
    sharer->declared = add_capped(sharer->declared, declared);
}

static void enter_task(struct census *c, size_t at, const struct spec *spec, bool runs)
{
    const struct quota_amounts each = quota_demand_of_task(spec);
    const bool has_memory = spec->limits.memory_bytes > 0, has_cpu = spec->limits.cpu_milli > 0;
    enter(c, &c->memory[at], max_of(each.memory_bytes, has_memory ? 0 : TASK_MEMORY_MIN),
          has_memory, runs);
    enter(c, &c->cpu[at], max_of(each.cpu_milli, has_cpu ? 0 : TASK_CPU_MIN), has_cpu, runs);
    enter(c, &c->processes[at], 0, false, true);
    c->memory_most[at] =
        add_capped(c->memory_most[at], has_memory ? each.memory_bytes : DECLARED_MAX);
    c->memory_firm[at] = add_capped(c->memory_firm[at], runs ? each.memory_bytes : 0);
}

static bool may_run(const struct service *service, const struct task *task)
{
    const bool rests = task->stopped || (spec_is_standalone(&service->spec) && service->stopped);
    return !task_is_terminal(task->state) && !(rests && task->state != TASK_RUNNING);
}

static void enter_service(void *arg, const struct service *service)
{
    struct census *c = arg;
    struct task *tasks;
    size_t n;
    c->weight = quota_scope_overlooks_previews(c->store, service->stack) ? PRODUCTION_WEIGHT : 1;
    store_list(c->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        const struct task *task = &tasks[i];
        cleanup_of(spec) struct spec older = {0};
        size_t at = 0;
        while (at < c->n && c->nodes[at].id != task->node_id)
            at++;
        if (at == c->n || c->nodes[at].status != NODE_UP || !may_run(service, task))
            continue;
        const bool is_older =
            task->revision != service->revision && store_task_spec(c->store, task, &older) == 0;
        /* The successor in a live move starts while it is still held. */
        enter_task(c, at, is_older ? &older : &service->spec,
                   task->desired == DESIRED_RUN || live_move_is_under_way(&task->live));
    }
    record_free_list(&task_type, tasks, n);
}

/* Returns whether every node can have what it declares, and what it uses. */
static bool enter_use(struct census *c, const struct stack_quota *quota, bool with_headroom)
{
    int64_t sum = 0;
    for (size_t i = 0; i < c->n; i++) {
        const struct quota_grant *grant = quota_scope_grant_of(quota, c->nodes[i].id);
        const int64_t used = grant && c->memory[i].tasks > 0 ? grant->used_bytes : 0;
        c->memory[i].used =
            with_headroom ? quota_division_memory_kept_within(used, c->memory_most[i]) : used;
        sum = add_capped(sum, max_of(c->memory[i].declared, c->memory[i].used));
    }
    return sum <= quota->limits.memory_bytes;
}

/* The tasks without a limit get the minimum only once for their node. */
static int64_t firm_at(const struct census *c, size_t at)
{
    const int64_t firm = c->memory_firm[at] + (c->memory[at].unlimited > 0 ? TASK_MEMORY_MIN : 0);
    return firm < c->memory[at].declared ? firm : c->memory[at].declared;
}

/* When memory is short, the minimums and then the headroom give way to what tasks declare. */
static void settle_memory(struct census *c, const struct stack_quota *quota)
{
    if (enter_use(c, quota, true))
        return;
    for (size_t i = 0; i < c->n; i++)
        c->memory[i].declared = firm_at(c, i);
    if (!enter_use(c, quota, true) && !enter_use(c, quota, false))
        enter_use(c, quota, true);
}

static int64_t part_at(int64_t total, struct quota_sharer *sharers, size_t n, size_t at)
{
    quota_division_run(total, sharers, n);
    return at < n ? sharers[at].part : 0;
}

struct quota_node_part quota_division_node_part(struct store *store,
                                                const struct stack_quota *quota, int64_t node_id)
{
    const struct quota_amounts *limits = &quota->limits;
    struct quota_node_part part = {.memory_left = limits->memory_bytes};
    struct census c = {.store = store};
    store_list(store, TABLE_NODE, BY_NONE, 0, &c.nodes, &c.n);
    cleanup_free struct quota_sharer *all = mem_alloc(3 * c.n + 1, sizeof(*all));
    cleanup_free int64_t *most = mem_alloc(2 * c.n + 1, sizeof(*most));
    size_t own = c.n;
    c.memory_most = most;
    c.memory_firm = most + c.n;
    c.memory = all;
    c.cpu = all + c.n;
    c.processes = all + 2 * c.n;
    /* A node that the leader has given up still has to limit what it runs. */
    for (size_t i = 0; i < c.n; i++)
        if (c.nodes[i].id == node_id)
            c.nodes[own = i].status = NODE_UP;
    quota_each_service(store, quota, enter_service, &c);
    int64_t declared = 0;
    for (size_t i = 0; i < c.n; i++) {
        const struct quota_grant *grant = quota_scope_grant_of(quota, c.nodes[i].id);
        part.nodes += c.memory[i].tasks > 0;
        declared = add_capped(declared, firm_at(&c, i));
        if (grant && i != own && c.nodes[i].status == NODE_UP)
            part.memory_left -= grant->memory_bytes;
    }
    settle_memory(&c, quota);
    part.memory_most = most[own];
    if (own < c.n && declared <= limits->memory_bytes)
        part.memory_declared = firm_at(&c, own);
    part.limits.memory_bytes = part_at(limits->memory_bytes, c.memory, c.n, own);
    part.limits.cpu_milli = part_at(limits->cpu_milli, c.cpu, c.n, own);
    part.limits.processes = part_at(limits->processes, c.processes, c.n, own);
    record_free_list(&node_type, c.nodes, c.n);
    return part;
}
