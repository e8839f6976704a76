/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_copy - the commands that export, import, snapshot and restore a volume's content.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_COPY_H
#define WHERRY_CLI_RESOURCE_VOLUME_COPY_H

struct cli;
struct command;
struct err;
struct volume_info;

/* Ask the nodes that are up which of them is the home of @volume, the node that holds its data. The
 * caller releases *@ret. Fails with ERR_NOTFOUND if none of them is. */
int volume_find_home(struct cli *cli, char *volume, struct volume_info *ret, struct err *err);

/* Extract the tar archive words[1] ("-": standard input) into the volume words[0], which is created
 * if needed, and print the volume's name. With a NULL @on_node, the node that has the volume is
 * used. @force is the command's --force. */
int volume_restore_archive(struct cli *cli, const char *on_node, bool force, char **words,
                           struct err *err);

/* Download @volume as an archive, and unpack that on the node @to. */
int volume_copy_through_client(struct cli *cli, const struct volume_info *volume, const char *to,
                               bool force, struct err *err);

extern const struct command command_volume_backup, command_volume_import, command_volume_restore,
    command_volume_snapshot;

#endif
