/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/history/history_budget.h"

#include "base/base.h"

#include <sys/param.h>

enum {
    DISK_PART = 10,
    TRIMMED_MIN_BYTES = 32 << 10,
};

enum measure {
    IN_TASKS,
    IN_BYTES,
};

struct share_range {
    struct history_share *from, *to;
};

int64_t history_budget_disk_limit(int64_t held_bytes, int64_t free_bytes)
{
    return MAX(HISTORY_MIN_BYTES, held_bytes / DISK_PART + free_bytes / DISK_PART);
}

static int compare_shares(const void *left, const void *right)
{
    const struct history_share *a = left, *b = right;
    if (a->stack_id != b->stack_id)
        return a->stack_id < b->stack_id ? -1 : 1;
    if (a->service_id != b->service_id)
        return a->service_id < b->service_id ? -1 : 1;
    return (a->task_id > b->task_id) - (a->task_id < b->task_id);
}

static int64_t amount_of(struct share_range range, enum measure measure)
{
    int64_t sum = 0;
    for (const struct history_share *s = range.from; s < range.to; s++)
        sum += measure == IN_BYTES ? s->bytes : s->bytes > 0;
    return sum;
}

/* The stack in @range that has the most, or with @by_service the service. */
static struct share_range largest_in(struct share_range range, bool by_service,
                                     enum measure measure)
{
    struct share_range largest = range, group = {range.from, range.from};
    for (int64_t most = 0; group.from < range.to; group.from = group.to) {
        while (group.to < range.to && group.to->stack_id == group.from->stack_id &&
               (!by_service || group.to->service_id == group.from->service_id))
            group.to++;
        const int64_t amount = amount_of(group, measure);
        if (amount > most) {
            most = amount;
            largest = group;
        }
    }
    return largest;
}

static void shrink_to(struct share_range all, enum measure measure, int64_t limit)
{
    while (amount_of(all, measure) > limit) {
        struct share_range service = largest_in(largest_in(all, false, measure), true, measure);
        while (service.from->bytes == 0)
            service.from++;
        const int64_t half = service.from->bytes / 2;
        const bool trims =
            measure == IN_BYTES && amount_of(service, IN_TASKS) == 1 && half >= TRIMMED_MIN_BYTES;
        service.from->bytes = trims ? half : 0;
    }
}

void history_budget_fit(struct history_share *shares, size_t n, int64_t budget_bytes)
{
    const struct share_range all = {shares, shares + n};
    check(budget_bytes >= 0);
    qsort(shares, n, sizeof(*shares), compare_shares);
    for (size_t i = 0; i < n; i++) {
        int newer = 0;
        for (size_t k = i + 1; k < n && shares[k].service_id == shares[i].service_id; k++)
            newer += shares[k].slot == shares[i].slot;
        if (newer >= HISTORY_SLOT_TASKS_MAX)
            shares[i].bytes = 0;
    }
    shrink_to(all, IN_TASKS, HISTORY_TASKS_MAX);
    shrink_to(all, IN_BYTES, budget_bytes);
}
