/* SPDX-License-Identifier: Apache-2.0 */
#include "scheduler/placement/sleep_share.h"

#include "scheduler/placement/ledger.h"

bool sleep_wants_swap(const struct spec *spec)
{
    return spec->sleep.after_ms > 0 && spec->sleep.mode != SLEEP_STOP;
}

enum sleep_outcome sleep_outcome(const struct spec *spec, const struct node *node)
{
    if (spec->sleep.after_ms <= 0)
        return SLEEP_OUTCOME_NONE;
    if (!sleep_wants_swap(spec))
        return SLEEP_OUTCOME_STOPPED;
    return node_swap_is_usable(&node->swap) ? SLEEP_OUTCOME_SWAPPED : SLEEP_OUTCOME_FROZEN;
}

int64_t sleep_percent(int64_t setting)
{
    return setting > 0 && setting <= 100 ? setting : SLEEP_RESERVATION_DEFAULT;
}

/* Rounded up, so that a reservation never counts as none. */
static int64_t part(int64_t amount, int64_t percent)
{
    return amount > 0 ? amount / 100 * percent + (amount % 100 * percent + 99) / 100 : 0;
}

struct sleep_share sleep_share(const struct spec *spec, const struct node *node, int64_t setting)
{
    enum sleep_outcome outcome = sleep_outcome(spec, node);
    bool gives_back = outcome == SLEEP_OUTCOME_SWAPPED || outcome == SLEEP_OUTCOME_STOPPED;
    int64_t percent = gives_back ? sleep_percent(setting) : 100;
    int64_t cpu_milli = spec->reservations.cpu_milli, memory_bytes = ledger_memory_of(spec);
    struct sleep_share share = {.cpu_milli = cpu_milli > 0 ? cpu_milli : 0,
                                .memory_bytes = memory_bytes > 0 ? memory_bytes : 0,
                                .reduced = percent < 100};
    if (!share.reduced)
        return share;
    share.cpu_milli = part(cpu_milli, percent);
    share.memory_bytes = part(memory_bytes, percent);
    if (outcome == SLEEP_OUTCOME_SWAPPED && memory_bytes > 0)
        share.swap_bytes = memory_bytes - share.memory_bytes;
    return share;
}

int64_t sleep_swap_capacity(const struct node *node)
{
    return node_swap_is_usable(&node->swap) ? node->swap.bytes - node->swap.zram_bytes / 2 : 0;
}
