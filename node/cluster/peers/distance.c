/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/distance.h"

#include "store/node/node_labels.h"

enum distance distance_between(const struct node *self, const struct node *other, int64_t rtt_ms)
{
    if (*node_labels_site(self) && *node_labels_site(other))
        return node_labels_share_site(self, other) ? DISTANCE_SAME_SITE : DISTANCE_FAR;
    return rtt_ms >= DISTANCE_FAR_RTT_MS ? DISTANCE_FAR : DISTANCE_LAN;
}
