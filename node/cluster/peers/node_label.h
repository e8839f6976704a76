/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_label - formats the name of a node for logs and messages.
 *
 * Ids are given out in the order of joining and written "n3", which may be the name of another
 * node. So an id is never printed by itself where it could be mistaken for a name. Loop thread.
 *
 *     log_info("raft", "%s leads", node_label(d, id).text);
 */
#ifndef WHERRY_NODE_CLUSTER_PEERS_NODE_LABEL_H
#define WHERRY_NODE_CLUSTER_PEERS_NODE_LABEL_H

#include <stdint.h>

struct daemon;

struct who {
    char text[96];
};

/* Return the text for node @id, such as "alpha (id n3)". The text is "n3" if the node's name is
 * also "n3", and "id n3" if this node's copy of the state does not know the node. */
struct who node_label(const struct daemon *d, int64_t id);

#endif
