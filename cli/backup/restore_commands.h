/* SPDX-License-Identifier: Apache-2.0 */
/*
 * restore_commands - the commands that read from off-site backups inside a running cluster.
 */
#ifndef WHERRY_CLI_BACKUP_RESTORE_COMMANDS_H
#define WHERRY_CLI_BACKUP_RESTORE_COMMANDS_H

struct command;

extern const struct command command_backup_restore, command_backup_restores, command_backup_cancel,
    command_backup_files, command_backup_get;

#endif
