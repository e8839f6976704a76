/* SPDX-License-Identifier: Apache-2.0 */
/*
 * link_meter - compute a struct link from a connection's TCP statistics: the round-trip time, and
 * the extra time ("slack") that timeouts allow for the link. Pure.
 *
 * The kernel's smoothed round trip includes delayed acknowledgements, so an idle LAN may show 40
 * ms. The kernel's minimum round trip excludes them, but takes five minutes to show that a link
 * became slow. So the minimum is used while the two values agree. While they disagree, the quickest
 * of the last three pings is used, because a busy node answers some pings late.
 *
 * A link is a LAN if its round trip is below LINK_LAN_MS, and then has no slack at all. Any other
 * link may lose packets at any time, so its slack does not depend on the losses seen so far.
 */
#ifndef WHERRY_CLUSTER_BUS_LINK_METER_H
#define WHERRY_CLUSTER_BUS_LINK_METER_H

#include "cluster/bus/bus_link.h"

#include <stddef.h>

enum {
    LINK_LAN_MS = 5,
    LINK_SLACK_MAX_MS = 10000,
    LINK_PINGS = 3,
};

/* The round-trip times that TCP_INFO reports. */
struct link_sample {
    int64_t min_ms;
    int64_t smoothed_ms;
    int64_t variation_ms;
};

/* The measuring state of one link. The caller zeroes it first. */
struct link_meter {
    struct link link;
    int64_t pings_ms[LINK_PINGS]; /* a ring buffer of the latest pings' round trips */
    size_t pings_n; /* the pings answered since the kernel's two values began to disagree */
};

/* Update @meter->link from @sample. Returns true if the caller should send pings. */
bool link_meter_sample(struct link_meter *meter, const struct link_sample *sample);

/* Record that a ping was answered after @rtt_ms. This takes effect with the next sample. Returns
 * true if the ping was much slower than the quickest recent ping. The caller should then send the
 * next ping at once, to find out whether the link has become slow. */
bool link_meter_pong(struct link_meter *meter, int64_t rtt_ms);

#endif
