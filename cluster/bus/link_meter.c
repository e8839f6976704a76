/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/bus/link_meter.h"

#include <sys/param.h>

enum {
    DELAYED_ACK_MS = 60, /* Linux waits 40 ms, rounded up to its timer's tick */
    RTO_MARGIN_MS = 200, /* the least that Linux adds to the round trip */
    /* It repeats a segment after one timeout (a tail loss probe, RFC 8985), then after one more,
     * and then after two more (RFC 6298). */
    STALL_RTOS = 4,
};

static int64_t quickest_ping(const struct link_meter *meter)
{
    int64_t best_ms = meter->pings_n ? meter->pings_ms[0] : 0;
    for (size_t i = 1; i < meter->pings_n && i < LINK_PINGS; i++)
        best_ms = MIN(best_ms, meter->pings_ms[i]);
    return best_ms;
}

/* Up to here, a longer round trip is no news. */
static int64_t with_tolerance(int64_t rtt_ms)
{
    return rtt_ms + MAX(DELAYED_ACK_MS, rtt_ms / 2);
}

static int64_t slack_of(int64_t rtt_ms, const struct link_sample *sample)
{
    if (rtt_ms < LINK_LAN_MS)
        return 0;
    int64_t loaded_ms = MAX(rtt_ms, sample->smoothed_ms);
    int64_t rto_ms = loaded_ms + MAX(RTO_MARGIN_MS, 4 * sample->variation_ms);
    return MIN(loaded_ms + STALL_RTOS * rto_ms, LINK_SLACK_MAX_MS);
}

bool link_meter_sample(struct link_meter *meter, const struct link_sample *sample)
{
    int64_t plausible_ms = with_tolerance(sample->min_ms);
    bool in_doubt = sample->smoothed_ms > plausible_ms;
    if (!in_doubt)
        meter->pings_n = 0;
    int64_t pinged_ms = quickest_ping(meter);
    int64_t rtt_ms = pinged_ms > plausible_ms ? pinged_ms : sample->min_ms;
    meter->link = (struct link){.rtt_ms = rtt_ms, .slack_ms = slack_of(rtt_ms, sample)};
    return in_doubt;
}

bool link_meter_pong(struct link_meter *meter, int64_t rtt_ms)
{
    meter->pings_ms[meter->pings_n++ % LINK_PINGS] = rtt_ms;
    return rtt_ms > with_tolerance(quickest_ping(meter));
}
