/* SPDX-License-Identifier: Apache-2.0 */
/*
 * impostor - distinguish a real node from a machine that only has its name.
 *
 * Such a machine is an "impostor", and there are two kinds. A cloned disk has the name, ID and keys
 * of a node that runs elsewhere. The disk of a removed node has a name that a new node may have
 * taken since. Main thread.
 */
#ifndef WHERRY_CLI_MACHINE_IMPOSTOR_H
#define WHERRY_CLI_MACHINE_IMPOSTOR_H

#include "cli/machine/cluster_access.h"

enum impostor {
    IMPOSTOR_NONE,    /* the machine is the real node, or claims no node of this cluster */
    IMPOSTOR_COPY,    /* the machine runs from a clone of a node's disk */
    IMPOSTOR_REMOVED, /* the machine was a node, which has since been removed */
    /* The node is down and had another address. Either the node has moved to this address, or the
     * machine is a clone. */
    IMPOSTOR_UNSURE,
};

/* Return the node whose identity is on the disk of @m, or NULL. The pointer is valid until
 * a->members is reloaded. */
const struct node_info *impostor_claimed_node(const struct machine *m,
                                              const struct cluster_access *a);

/* Set *@ret to whether @m is the node that its disk claims to be. m->facts must be filled in
 * (ssh_probe()). If @m looks like a clone, this waits a few seconds, and reloads m->facts and
 * a->members before it decides. */
int impostor_check(struct machine *m, struct cluster_access *a, enum impostor *ret,
                   struct err *err);

#endif
