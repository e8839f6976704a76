/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_display_name - formats the name of a node for logs and messages.
 *
 * Ids are given out in the order of joining and written "n3", which may be the name of another
 * node. So an id never stands alone where a name could. Loop thread.
 *
 *     log_info("raft", "%s leads", node_label(d, id).text);
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_NODE_DISPLAY_NAME_H
#define WHERRY_NODE_CLUSTER_PEERS_NODE_DISPLAY_NAME_H

#include <stdint.h>

struct daemon;

struct who {
    char text[96];
};

/* "alpha (id n3)"; "n3" when that is its name too; "id n3" when the state here does not have it. */
struct who node_label(const struct daemon *d, int64_t id);

#endif
