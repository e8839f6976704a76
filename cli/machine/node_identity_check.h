/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_identity_check - distinguish a real node from a machine that only has its name.
 *
 * A cloned disk has the name, ID and keys of a node that runs elsewhere. The disk of a removed node
 * has a name that a new node may have taken since. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_NODE_IDENTITY_CHECK_H
#define WHERRY_CLI_MACHINE_NODE_IDENTITY_CHECK_H

#include "cli/machine/cluster_access.h"

enum impostor {
    IMPOSTOR_NONE,    /* it is the node, or does not claim to be one of this cluster */
    IMPOSTOR_COPY,    /* of a node's disk */
    IMPOSTOR_REMOVED, /* the node that it was is no longer in the cluster */
    IMPOSTOR_UNSURE,  /* the node is down and had another address: it moved, or this is a copy */
};

/* The node whose identity is on the disk of @m, or NULL. Valid until the nodes are listed again. */
const struct node_info *impostor_claimed_node(const struct machine *m,
                                              const struct cluster_access *a);

/* Find out what the probed machine @m is. In doubt this takes a few seconds, probes @m again and
 * lists the nodes again. */
int impostor_check(struct machine *m, struct cluster_access *a, enum impostor *ret,
                   struct err *err);

#endif
