/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/raft/sync_meter.h"

#include <sys/param.h>

enum {
    SLOW_SYNC_MS = 200,
    LASTING_MS = 2000,
    RECENT_MS = 10 * 60 * 1000, /* an idle node does not learn that its disk has recovered */
};

void sync_meter_add(struct sync_meter *meter, unsigned count, int64_t took_ms, int64_t now_ms)
{
    meter->last_ms = took_ms / count;
    const bool slow = meter->last_ms >= SLOW_SYNC_MS;
    meter->waited_ms = slow ? meter->waited_ms + took_ms : 0;
    meter->longest_ms = slow ? MAX(meter->longest_ms, took_ms) : 0;
    meter->measured_ms = now_ms;
}

int64_t sync_meter_slow_ms(const struct sync_meter *meter, int64_t now_ms)
{
    return meter->waited_ms > 0 && now_ms - meter->measured_ms < RECENT_MS ? meter->last_ms : 0;
}

bool sync_meter_stays_slow(const struct sync_meter *meter)
{
    return meter->waited_ms - meter->longest_ms >= LASTING_MS;
}
