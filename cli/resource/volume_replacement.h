/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_replacement - the commands that start, follow and cancel a move or restore of a volume.
 *
 * A restore replaces the data of a volume, so the functions below call it a replacement.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_REPLACEMENT_H
#define WHERRY_CLI_RESOURCE_VOLUME_REPLACEMENT_H

#include "cli/common/cli.h"
#include "cluster/api/api_offsite_restore.h"

/* Ask the cluster to restore a volume, wait for the restore to end, store 0 or an error code in
 * *@ret_code, and return true. Returns false if the caller must send the restore directly to the
 * volume's node instead. That happens if the cluster does not use the volume on that node, has no
 * leader or runs an older release, or if the machine is in no cluster. */
bool volume_replacement_request(struct cli *cli, const struct volume_replace_request *request,
                                int *ret_code, struct err *err);

/* Wait until the restores listed in @started are done, and their services run again. */
int volume_replacement_await(struct cli *cli, struct restore_list_reply *started, struct err *err);

extern const struct command command_volume_old, command_volume_move, command_volume_cancel;

#endif
