/* SPDX-License-Identifier: Apache-2.0 */
/*
 * sync_meter - tells a slow disk from a hiccup, by the syncs that a node makes anyway.
 *
 * A zeroed meter is ready for use. The functions are pure: the caller passes the time.
 */
#ifndef WHERRY_CLUSTER_RAFT_SYNC_METER_H
#define WHERRY_CLUSTER_RAFT_SYNC_METER_H

#include <stdint.h>

struct sync_meter {
    int64_t last_ms;     /* how long the last sync took */
    int64_t measured_ms; /* when it ended */
    int64_t waited_ms;   /* the sum of the measurements since the last fast one */
    int64_t longest_ms;  /* the longest of those */
};

/* Record that @count syncs took @took_ms together, and ended at @now_ms. */
void sync_meter_add(struct sync_meter *meter, unsigned count, int64_t took_ms, int64_t now_ms);

/* Return how long the last sync took if it was slow and is recent, and otherwise 0. */
int64_t sync_meter_slow_ms(const struct sync_meter *meter, int64_t now_ms);

/* Return true if slow syncs in a row have taken seconds, even without the longest measurement. */
bool sync_meter_stays_slow(const struct sync_meter *meter);

#endif
