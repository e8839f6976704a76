/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/sleep/wake_order.h"

#include "runtime/swap/swap_out.h"

#include <stdlib.h>

static int by_turn(const void *left, const void *right)
{
    const struct wake_request *a = left, *b = right;
    if (a->is_needed != b->is_needed)
        return a->is_needed ? -1 : 1;
    return (a->since_ms > b->since_ms) - (a->since_ms < b->since_ms);
}

bool wake_order_admit(struct wake_request *requests, size_t n, const struct memory_room *room,
                      bool may_force)
{
    int64_t left = room->available_bytes;
    bool any_waits = false;
    if (n > 0)
        qsort(requests, n, sizeof(*requests), by_turn);
    for (size_t i = 0; i < n; i++) {
        struct wake_request *r = &requests[i];
        const bool fits = r->bytes == 0 || room->total_bytes == 0 ||
                          left - r->bytes >= room->total_bytes / WAKE_RESERVE_PART;
        r->forced = !fits && may_force && room->swap_free_bytes > r->bytes;
        r->admitted = fits || r->forced;
        may_force &= !r->forced;
        any_waits |= !r->admitted;
        left -= r->admitted ? r->bytes : 0;
    }
    return any_waits || left < room->total_bytes / WAKE_SHORT_PART;
}
