/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_slots - the subcommands of `wherry volume` for the anonymous volumes of services.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_SLOTS_H
#define WHERRY_CLI_RESOURCE_VOLUME_SLOTS_H

#include "cli/common/cli.h"

extern const struct command command_volume_recover;
extern const struct command command_volume_renew;

#endif
