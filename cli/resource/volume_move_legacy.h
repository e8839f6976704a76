/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_move_legacy - move a volume in a cluster that still has a node of release 0.10.0 or older.
 *
 * Such a cluster cannot carry out a move itself, so the client stops the services, copies the
 * volume and starts them again.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_MOVE_LEGACY_H
#define WHERRY_CLI_RESOURCE_VOLUME_MOVE_LEGACY_H

#include "cli/common/cli.h"

/* Move the volume @name to the node @to. With @force, the files of a volume of the same name on @to
 * are replaced. @timeout_ms limits each wait for the services to stop or start. On success
 * *@ret_from is the name of the old node, which the caller frees. Fails with ERR_INVALID if the
 * volume is on @to already, or belongs to one replica. */
int volume_move_legacy(struct cli *cli, char *name, char *to, bool force, int64_t timeout_ms,
                       char **ret_from, struct err *err);

#endif
