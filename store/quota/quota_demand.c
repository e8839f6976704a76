/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/quota_demand.h"

#include "base/base.h"
#include "store/git/git_stack.h"
#include "store/node/node_fit.h"
#include "store/node/node_labels.h"
#include "store/quota/quota_scope.h"
#include "store/quota/quota_shares.h"
#include "store/spec/sidecars.h"
#include "store/store.h"

#include <stdckdint.h>

/* --- demand ------------------------------------------------------------------------------------
 */

struct quota_amounts quota_demand_of_task(const struct spec *spec)
{
    return (struct quota_amounts){
        .memory_bytes = spec->limits.memory_bytes > 0 ? spec->limits.memory_bytes
                                                      : spec->reservations.memory_bytes,
        .cpu_milli =
            spec->limits.cpu_milli > 0 ? spec->limits.cpu_milli : spec->reservations.cpu_milli,
        .tasks = 1};
}

struct node_count {
    const struct spec *spec;
    int64_t n;
};

static void count_node(void *arg, const void *row)
{
    struct node_count *count = arg;
    const struct node *node = row;
    count->n += !node->witness && node->availability != AVAILABLE_DRAIN &&
                node_fit_constraints(count->spec, node);
}

int64_t quota_runs_of(struct store *store, const struct service *service)
{
    struct job_run *runs;
    size_t n;
    int64_t active = 0;
    store_list(store, TABLE_JOB_RUN, BY_SERVICE_ID, service->id, &runs, &n);
    for (size_t i = 0; i < n; i++)
        active += runs[i].state == JOB_RUNNING;
    record_free_list(&job_run_type, runs, n);
    return active;
}

bool quota_is_finished_one_off(struct store *store, const struct service *service)
{
    struct job_run *runs;
    size_t n;
    if (!str_equal(service->stack, "run") || !mode_is_job(service->spec.mode) ||
        *str_or_empty(service->spec.job.schedule))
        return false;
    store_list(store, TABLE_JOB_RUN, BY_SERVICE_ID, service->id, &runs, &n);
    const bool has_run = n > 0 && runs[n - 1].revision == service->revision;
    record_free_list(&job_run_type, runs, n);
    return has_run && quota_runs_of(store, service) == 0;
}

int64_t quota_tasks_of(struct store *store, const struct service *service)
{
    const struct spec *spec = &service->spec;
    struct node_count count = {.spec = spec, .n = spec->replicas};
    if (service->removed)
        return 0;
    if (spec_is_standalone(spec))
        return spec->solo.run > 0;
    if (service->stopped || quota_is_finished_one_off(store, service))
        return 0;
    if (mode_is_global(spec->mode)) {
        count.n = 0;
        store_each(store, TABLE_NODE, count_node, &count);
    }
    if (spec->mode == MODE_REPLICATED_JOB && spec->job.parallelism > 0 &&
        spec->job.parallelism < count.n)
        count.n = spec->job.parallelism;
    const int64_t runs = mode_is_job(spec->mode) ? quota_runs_of(store, service) : 0;
    return runs > 1 ? count.n * runs : count.n;
}

struct service_walk {
    struct store *store;
    void (*cb)(void *arg, const struct service *service);
    void *arg;
};

static void walk_stack(void *arg, const char *name)
{
    const struct service_walk *walk = arg;
    cleanup_of(stack) struct stack stack = {0};
    struct service *services;
    size_t n;
    if (store_find(walk->store, TABLE_STACK, name, &stack) < 0)
        return;
    store_list(walk->store, TABLE_SERVICE, BY_STACK_ID, stack.id, &services, &n);
    for (size_t i = 0; i < n; i++)
        walk->cb(walk->arg, &services[i]);
    record_free_list(&service_type, services, n);
}

void quota_each_service(struct store *store, const struct stack_quota *quota,
                        void (*cb)(void *arg, const struct service *service), void *arg)
{
    quota_scope_each_stack(store, quota, walk_stack, &(struct service_walk){store, cb, arg});
}

/* A huge limit must not wrap around into one that fits. */
static void add_times(int64_t *sum, int64_t each, int64_t times)
{
    int64_t all;
    if (each > 0 && (ckd_mul(&all, each, times) || ckd_add(sum, *sum, all)))
        *sum = INT64_MAX;
}

struct demand_sum {
    struct store *store;
    struct quota_amounts sum;
};

static void add_service(void *arg, const struct service *service)
{
    struct demand_sum *demand = arg;
    const struct quota_amounts each = quota_demand_of_task(&service->spec);
    const int64_t tasks = quota_tasks_of(demand->store, service);
    add_times(&demand->sum.memory_bytes, each.memory_bytes, tasks);
    add_times(&demand->sum.cpu_milli, each.cpu_milli, tasks);
    add_times(&demand->sum.tasks, 1, tasks);
}

struct demand_walk {
    struct demand_sum demand;
    bool with_previews, with_shares;
};

static void add_stack(void *arg, const char *stack)
{
    struct demand_walk *walk = arg;
    struct store *store = walk->demand.store;
    cleanup_free char *source = walk->with_previews ? NULL : git_preview_source(store, stack);
    if (source)
        return;
    walk_stack(&(struct service_walk){store, add_service, &walk->demand}, stack);
    if (walk->with_shares)
        quota_shares_add(store, stack, &walk->demand.sum);
}

struct quota_amounts quota_demand_for(struct store *store, const struct stack_quota *quota,
                                      const char *stack)
{
    struct demand_walk walk = {.demand.store = store,
                               .with_previews =
                                   !stack || !quota_scope_overlooks_previews(store, stack),
                               .with_shares = quota_shares_apply(&quota->limits)};
    quota_scope_each_stack(store, quota, add_stack, &walk);
    return walk.demand.sum;
}

struct quota_amounts quota_demand(struct store *store, const struct stack_quota *quota)
{
    return quota_demand_for(store, quota, NULL);
}

/* Returns whether this limit is tighter than *@left was. */
static bool tighten(int64_t *left, int64_t limit, int64_t demand, int64_t each)
{
    if (limit <= 0 || each <= 0)
        return false;
    const int64_t fit =
        demand <= limit ? (limit - demand) / each : -((demand - limit - 1) / each) - 1;
    if (fit >= *left)
        return false;
    *left = fit;
    return true;
}

/* What one more task of @service counts, with the sidecars that come with it. */
static struct quota_amounts demand_of_replica(struct store *store, const struct service *service)
{
    struct quota_amounts sum = quota_demand_of_task(&service->spec);
    struct sidecars sidecars = sidecars_of(store, service);
    for (size_t i = 0; i < sidecars.n; i++) {
        const struct quota_amounts one = quota_demand_of_task(&sidecars.items[i].spec);
        if (sidecars.items[i].stopped)
            continue;
        add_times(&sum.memory_bytes, one.memory_bytes, 1);
        add_times(&sum.cpu_milli, one.cpu_milli, 1);
        sum.tasks++;
    }
    sidecars_release(&sidecars);
    return sum;
}

int64_t quota_tasks_left(struct store *store, const struct service *service, char **ret_title)
{
    cleanup_of(quota_cover) struct quota_cover cover;
    struct quota_amounts each = {0};
    const struct stack_quota *tightest = NULL;
    int64_t left = INT64_MAX;
    quota_scope_cover_get(store, service->stack, &cover);
    if (cover.quotas_n > 0)
        each = demand_of_replica(store, service);
    for (size_t i = 0; i < cover.quotas_n; i++) {
        const struct quota_amounts *limits = &cover.quotas[i].limits;
        const struct quota_amounts demand =
            quota_demand_for(store, &cover.quotas[i], service->stack);
        bool tighter = tighten(&left, limits->tasks, demand.tasks, each.tasks);
        tighter |= tighten(&left, limits->memory_bytes, demand.memory_bytes, each.memory_bytes);
        tighter |= tighten(&left, limits->cpu_milli, demand.cpu_milli, each.cpu_milli);
        if (tighter)
            tightest = &cover.quotas[i];
    }
    if (ret_title)
        *ret_title = tightest ? quota_scope_title(tightest->kind, tightest->name) : NULL;
    return left;
}

/* --- text --------------------------------------------------------------------------------------
 */

static void put_thousandths(int64_t value, struct buf *out)
{
    int digits = 3;
    int64_t rest = value % 1000;
    buf_printf(out, "%" PRId64, value / 1000);
    for (; rest > 0 && rest % 10 == 0; rest /= 10)
        digits--;
    if (rest > 0)
        buf_printf(out, ".%0*" PRId64, digits, rest);
}

static void put_count(int64_t value, struct buf *out)
{
    buf_printf(out, "%" PRId64, value);
}

void quota_bytes_text(int64_t bytes, struct buf *out)
{
    const int64_t mib = bytes >> 20;
    if (mib >= 1024)
        put_thousandths(mib * 100 / 1024 * 10, out);
    else
        put_count(mib, out);
    buf_puts(out, mib >= 1024 ? " GiB" : " MiB");
}

static void put_kib(int64_t bytes, struct buf *out)
{
    buf_printf(out, "%" PRId64 " KiB", (bytes + 1023) >> 10);
}

static void put_size_option(int64_t bytes, struct buf *out)
{
    static const char *const units[] = {"", "k", "m", "g", "t"};
    size_t unit = 0;
    for (; bytes % 1024 == 0 && unit + 1 < ARRAY_SIZE(units); unit++)
        bytes /= 1024;
    buf_printf(out, "%" PRId64 "%s", bytes, units[unit]);
}

static const struct part {
    const char *name;
    size_t offset;
    void (*put)(int64_t value, struct buf *out);
    void (*put_option)(int64_t value, struct buf *out);
} parts[] = {
    {"memory", offsetof(struct quota_amounts, memory_bytes), quota_bytes_text, put_size_option},
    {"cpus", offsetof(struct quota_amounts, cpu_milli), put_thousandths, put_thousandths},
    {"disk", offsetof(struct quota_amounts, disk_bytes), quota_bytes_text, put_size_option},
    {"tasks", offsetof(struct quota_amounts, tasks), put_count, put_count},
    {"processes", offsetof(struct quota_amounts, processes), put_count, put_count},
    {"networks", offsetof(struct quota_amounts, networks), put_count, put_count},
    {"volumes", offsetof(struct quota_amounts, volumes), put_count, put_count},
    {"secrets", offsetof(struct quota_amounts, secrets_bytes), put_kib, put_size_option},
    {"ports", offsetof(struct quota_amounts, ports), put_count, put_count},
    {"hosts", offsetof(struct quota_amounts, hosts), put_count, put_count},
    {"services", offsetof(struct quota_amounts, services), put_count, put_count},
};

static int64_t part_of(const struct quota_amounts *amounts, const struct part *part)
{
    return *(const int64_t *)(const void *)((const char *)amounts + part->offset);
}

bool quota_excess_text(const struct quota_amounts *limits, const struct quota_amounts *demand,
                       const struct quota_amounts *before, struct buf *out)
{
    bool any = false;
    for (const struct part *part = parts; part < parts + ARRAY_SIZE(parts); part++) {
        const int64_t limit = part_of(limits, part), asked = part_of(demand, part);
        const bool grows = !before || asked > part_of(before, part) || asked == INT64_MAX;
        if (limit <= 0 || asked <= limit || !grows)
            continue;
        buf_printf(out, "%s%s ", any ? ", " : "", part->name);
        part->put(asked, out);
        buf_puts(out, " (quota ");
        part->put(limit, out);
        buf_putc(out, ')');
        any = true;
    }
    return any;
}

void quota_limits_text(const struct quota_amounts *limits, struct buf *out)
{
    const char *separator = "";
    for (const struct part *part = parts; part < parts + ARRAY_SIZE(parts); part++) {
        if (part_of(limits, part) <= 0)
            continue;
        buf_printf(out, "%s%s=", separator, part->name);
        part->put_option(part_of(limits, part), out);
        separator = " ";
    }
}
