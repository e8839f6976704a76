/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_operation - the commands that start, follow and cancel a move or restore of a volume.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_OPERATION_H
#define WHERRY_CLI_RESOURCE_VOLUME_OPERATION_H

#include "cli/common/cli.h"
#include "cluster/api/api_offsite_restore.h"

/* Have the cluster restore a volume, and put the result into *@ret_code once that has ended.
 * Returns false if the caller has to ask the node itself: for a volume that the cluster does not
 * use there, outside a cluster, without a leader, or in a cluster of an older release. */
bool volume_replace_by_cluster(struct cli *cli, const struct volume_replace_request *request,
                               int *ret_code, struct err *err);

/* Wait until the restores that have @started are done, and their services run again. */
int volume_await_replacement(struct cli *cli, struct restore_list_reply *started, struct err *err);

extern const struct command command_volume_old, command_volume_move, command_volume_cancel;

#endif
