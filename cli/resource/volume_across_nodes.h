/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_across_nodes - find and list volumes across the whole cluster, for volume commands that
 * are run without --node.
 *
 * With a machine that is in no cluster, or a node of release 0.9.0, these functions fall back to
 * the connected node.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_ACROSS_NODES_H
#define WHERRY_CLI_RESOURCE_VOLUME_ACROSS_NODES_H

#include "cli/common/cli.h"

/* Fill @ret, which the caller releases, with what the cluster's state says of volume @name. False
 * when it has no such volume. */
bool volume_locate(struct cli *cli, const char *name, struct volume_info *ret);

/* Return true if the cluster's state is known to have no volume @name. *@ret_meant is then NULL, or
 * the name of a stack's volume with that short name, such as "shop_data" for "data". The caller
 * frees it. */
bool volume_is_new(struct cli *cli, const char *name, char **ret_meant);

/* The volume that a user means. */
struct volume_address {
    char *node;               /* where a command goes; NULL stands for the connected node */
    char *name;               /* the volume's name there */
    struct volume_info known; /* what the state says of it; without a name if it says nothing */
};

/* Return what the user means by volume @name. With a @node (--node), it is the volume of exactly
 * that name there. Otherwise it is the one that services use, on the node that holds their data. A
 * replica's own volume (store/storage/slot_data.h) may have a suffix there that @name lacks. A
 * command that deletes a volume must not use this. */
struct volume_address volume_resolve(struct cli *cli, const char *node, const char *name);

/* Free what @address has. */
void volume_address_release(struct volume_address *address);
#define cleanup_volume_address __attribute__((cleanup(volume_address_release)))

/* List the volumes of all nodes by name, and those that only the state knows of, such as the
 * volumes of a node that is down. A node that does not answer is reported as a warning. */
int volume_list_cluster(struct cli *cli, struct volume_list_reply *ret, struct err *err);

#endif
