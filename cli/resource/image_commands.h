/* SPDX-License-Identifier: Apache-2.0 */
/*
 * image_commands - the subcommands of `wherry image` that are not in image.c.
 */
#ifndef WHERRY_CLI_RESOURCE_IMAGE_COMMANDS_H
#define WHERRY_CLI_RESOURCE_IMAGE_COMMANDS_H

#include "cli/common/cli.h"

extern const struct command command_image_inspect, command_image_history, command_image_save,
    command_image_prune, command_image_check, command_image_outdated;

/* --node of struct @s, which has a member node. */
#define IMAGE_NODE_OPTION(s)                                                                       \
    ARG_OPTION(s, ARG_TEXT, node, 0, "node", "NODE", "node to act on (default: the connected node)")

/* `image ls --pushed` and `image rm --pushed` (image_pushed.c). @node is refused. */
int image_pushed_list(struct cli *cli, const char *node, struct err *err);
int image_pushed_remove(struct cli *cli, const char *node, int n, char **names, struct err *err);

#endif
