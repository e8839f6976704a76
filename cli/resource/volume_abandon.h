/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_abandon - the command 'wherry volume abandon', which lets containers start without data
 * that is lost, and the older commands 'start-empty' and 'forget' that it replaces.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_ABANDON_H
#define WHERRY_CLI_RESOURCE_VOLUME_ABANDON_H

struct command;

extern const struct command command_volume_abandon, command_volume_start_empty, command_path_forget;

#endif
