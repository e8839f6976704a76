/* SPDX-License-Identifier: Apache-2.0 */
/*
 * commands - the command 'wherry template'.
 */
#ifndef WHERRY_CLI_TEMPLATE_COMMANDS_H
#define WHERRY_CLI_TEMPLATE_COMMANDS_H

#include "cli/common/cli.h"

extern const struct command command_template;

#endif
