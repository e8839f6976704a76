/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_meter - turns what TCP knows of a connection into a struct link. Pure.
 *
 * The kernel's smoothed round trip includes delayed acknowledgements, so an idle LAN may show 40
 * ms. Its minimum does not, but takes five minutes to notice that a link became slow. So the
 * minimum counts while the two agree. While they do not, pings decide: the quickest of the last
 * three, because a busy node answers some of them late.
 *
 * A link is a LAN if its round trip is below LINK_LAN_MS, and then has no slack at all. Any other
 * link may lose packets at any time, so its slack does not depend on the losses seen so far.
 */
#ifndef WHERRY_CLUSTER_BUS_LINK_METER_H
#define WHERRY_CLUSTER_BUS_LINK_METER_H

#include "cluster/bus/link_latency.h"

#include <stdbool.h>
#include <stddef.h>

enum {
    LINK_LAN_MS = 5,
    LINK_SLACK_MAX_MS = 10000,
    LINK_PINGS = 3,
};

/* From TCP_INFO. */
struct link_sample {
    int64_t min_ms;
    int64_t smoothed_ms;
    int64_t variation_ms;
};

/* Starts zeroed. */
struct link_meter {
    struct link link;
    int64_t pings_ms[LINK_PINGS]; /* round trips, a ring */
    size_t pings_n;               /* answered since the doubt began */
};

/* Update @meter->link. Returns true while it needs pings. */
bool link_meter_sample(struct link_meter *meter, const struct link_sample *sample);

/* A ping was answered after @rtt_ms. It counts from the next sample on. Returns true if it was much
 * slower than one that still counts: then the next ping should follow at once, to settle that. */
bool link_meter_pong(struct link_meter *meter, int64_t rtt_ms);

#endif
