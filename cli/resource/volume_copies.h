/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_copies - the commands for replicated volumes. Such a volume has a primary copy, which
 * tasks use, and a second copy on another node.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_COPIES_H
#define WHERRY_CLI_RESOURCE_VOLUME_COPIES_H

#include "cli/common/cli.h"

extern const struct command command_volume_promote;

/* Append the node and state of the second copy to @out, such as "n2 current" or "n2 catching up,
 * 60%". Appends "-" if the volume is not replicated. */
void volume_copies_put(const struct copies_info *copies, struct buf *out);

/* Make the copy on @node the primary of the replicated @volume, and wait for the switch. The wait
 * fails after @timeout_ms (0: 5 minutes) without progress. Afterwards, wait up to 30 seconds for
 * the old primary to catch up. Returns ERR_BUSY if the old node could not release the volume. */
int volume_copies_switch(struct cli *cli, const struct volume_info *volume, char *node,
                         int64_t timeout_ms, struct err *err);

/* Wait up to 30 seconds until the copies of the removed volume @name are deleted, so that a deploy
 * can use its name again. Prints a warning if the copies still exist after that time. */
void volume_copies_await_removal(struct cli *cli, const char *name);

#endif
