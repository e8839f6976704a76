/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_address - find and list volumes across the whole cluster, for volume commands that
 * are run without --node.
 *
 * If the client is connected to a machine that is in no cluster, or to a node of release 0.9.0,
 * these functions use only that node.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_ADDRESS_H
#define WHERRY_CLI_RESOURCE_VOLUME_ADDRESS_H

#include "cli/common/cli.h"

/* Look up volume @name in the cluster's state, and fill in @ret, which the caller releases. Returns
 * false if the volume is not found. */
bool volume_address_locate(struct cli *cli, const char *name, struct volume_info *ret);

/* Return true if the cluster's state is known to have no volume @name. *@ret_meant is then NULL, or
 * the name of a stack's volume with that short name, such as "shop_data" for "data". The caller
 * frees that name. */
bool volume_address_is_new(struct cli *cli, const char *name, char **ret_meant);

/* The node and the exact name of a volume that a user has named. */
struct volume_address {
    char *node; /* the node to send commands to; NULL: the connected node */
    char *name; /* the volume's name on that node */
    /* The volume's record in the cluster's state. Its name is empty if there is no record. */
    struct volume_info known;
};

/* Resolve the volume name that a user typed. If @node (--node) is given, the result is the volume
 * of exactly that name on @node. Otherwise it is the volume that services use, on the node that
 * holds their data. For a volume that belongs to one replica
 * (store/storage/slot_data.h), the resulting name may be @name plus a suffix. A
 * command that deletes a volume must not use this function. */
struct volume_address volume_address_resolve(struct cli *cli, const char *node, const char *name);

/* Free the fields of @address. */
void volume_address_release(struct volume_address *address);
#define cleanup_volume_address __attribute__((cleanup(volume_address_release)))

/* List the volumes of all nodes, sorted by name. This includes volumes that are known only from the
 * cluster's state, such as the volumes of a node that is down. Prints a warning for each node that
 * does not answer. */
int volume_address_list_cluster(struct cli *cli, struct volume_list_reply *ret, struct err *err);

#endif
