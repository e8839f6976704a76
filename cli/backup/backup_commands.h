/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_commands - the subcommands of `wherry backup` that set targets (the places for off-site
 * backups), and that start a backup, a verification or a prune by hand.
 */
#ifndef WHERRY_CLI_BACKUP_BACKUP_COMMANDS_H
#define WHERRY_CLI_BACKUP_BACKUP_COMMANDS_H

struct command;

extern const struct command command_backup_target, command_backup_target_set, command_backup_now,
    command_backup_verify, command_backup_prune;

#endif
