/* SPDX-License-Identifier: Apache-2.0 */
/*
 * backup_own - commands about the backups that members write by themselves.
 */
#ifndef WHERRY_CLI_BACKUP_BACKUP_OWN_H
#define WHERRY_CLI_BACKUP_BACKUP_OWN_H

struct command;

extern const struct command command_backup_ls, command_backup_schedule;

#endif
