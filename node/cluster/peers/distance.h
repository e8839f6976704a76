/* SPDX-License-Identifier: Apache-2.0 */
/*
 * distance - whether another node is at our site, or behind a slow link that should carry little
 * traffic.
 *
 * The label "site" decides if both nodes have it, and otherwise the round trip. Pure.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_DISTANCE_H
#define WHERRY_NODE_CLUSTER_PEERS_DISTANCE_H

#include <stdint.h>

struct node;

enum {
    DISTANCE_FAR_RTT_MS = 5, /* more than on a LAN, even over Wi-Fi */
};

enum distance {
    DISTANCE_LAN,       /* near, by the round trip */
    DISTANCE_SAME_SITE, /* near, by the labels */
    DISTANCE_FAR,
};

/* How far @other is from @self. @rtt_ms is 0 if it is not known. */
enum distance distance_between(const struct node *self, const struct node *other, int64_t rtt_ms);

#endif
