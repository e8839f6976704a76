/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands - 'wherry template', for the table of commands.
 */
#ifndef WHERRY_CLI_TEMPLATE_COMMANDS_H
#define WHERRY_CLI_TEMPLATE_COMMANDS_H

#include "cli/common/cli.h"

extern const struct command command_template;

#endif
