/* SPDX-License-Identifier: Apache-2.0 */
#include "store/quota/quota_rooms.h"

#include "base/base.h"
#include "store/quota/quota_demand.h"
#include "store/quota/quota_division.h"
#include "store/store.h"

struct survey {
    struct quota_room *rooms;
    size_t rooms_n;
    /* Of the quota at hand. */
    int64_t undeclared;  /* what is left when every task uses all that it may */
    int64_t share;       /* of the unused memory, for one more task */
    int64_t largest_use; /* of a node, and so at least that of any task */
};

static void note_unlimited(void *arg, const struct service *service)
{
    *(bool *)arg |= service->spec.limits.memory_bytes == 0 && !service->stopped;
}

static void measure(struct survey *s, struct store *store, const struct stack_quota *quota)
{
    const struct quota_amounts demand = quota_demand(store, quota);
    const int64_t total = quota->limits.memory_bytes;
    int64_t kept = 0;
    bool has_unlimited = false;
    quota_each_service(store, quota, note_unlimited, &has_unlimited);
    s->largest_use = 0;
    for (size_t i = 0; i < quota->grants_n; i++) {
        const int64_t used = quota->grants[i].used_bytes;
        kept += quota_division_memory_kept(used);
        s->largest_use = used > s->largest_use ? used : s->largest_use;
    }
    s->undeclared =
        demand.memory_bytes < total ? total - demand.memory_bytes - (has_unlimited ? kept : 0) : 0;
    s->share = demand.tasks < INT64_MAX ? (total - kept) / (demand.tasks + 1) : 0;
}

static void add_service(void *arg, const struct service *service)
{
    struct survey *s = arg;
    const int64_t limit = service->spec.limits.memory_bytes;
    const bool limit_fits = limit > 0 && (limit <= s->undeclared || limit <= s->share);
    LIST_ADD(s->rooms) = (struct quota_room){
        service->id, limit_fits || quota_division_memory_kept(s->largest_use) <= s->share};
}

struct quota_room *quota_rooms_read(struct store *store, size_t *ret_n)
{
    struct survey s = {0};
    struct stack_quota *quotas;
    size_t n;
    store_list(store, TABLE_STACK_QUOTA, BY_NONE, 0, &quotas, &n);
    for (size_t i = 0; i < n; i++) {
        if (quotas[i].limits.memory_bytes == 0)
            continue;
        measure(&s, store, &quotas[i]);
        quota_each_service(store, &quotas[i], add_service, &s);
    }
    record_free_list(&stack_quota_type, quotas, n);
    *ret_n = s.rooms_n;
    return s.rooms;
}
