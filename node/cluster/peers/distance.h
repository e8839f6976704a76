/* SPDX-License-Identifier: Apache-2.0 */
/*
 * distance - decides whether another node is at the same site as this node, or behind a slow
 * link that should carry little traffic.
 *
 * If both nodes have the label "site", the labels decide. Otherwise the round-trip time decides.
 * Pure.
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_DISTANCE_H
#define WHERRY_NODE_CLUSTER_PEERS_DISTANCE_H

#include <stdint.h>

struct node;

enum {
    /* A round trip this long means far; a LAN is faster, even over Wi-Fi. */
    DISTANCE_FAR_RTT_MS = 5,
};

enum distance {
    DISTANCE_LAN,       /* near, because the round trip is short */
    DISTANCE_SAME_SITE, /* near, because the "site" labels are equal */
    DISTANCE_FAR,
};

/* Return how far @other is from @self. @rtt_ms is the round-trip time between them, or 0 if it is
 * not known. */
enum distance distance_between(const struct node *self, const struct node *other, int64_t rtt_ms);

#endif
