/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_anonymous - the subcommands of `wherry volume` for the anonymous volumes of services.
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. Anonymous
 * volumes belong to a slot (store/storage/slot_data.h).
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_ANONYMOUS_H
#define WHERRY_CLI_RESOURCE_VOLUME_ANONYMOUS_H

#include "cli/common/cli.h"

/* Return true if @name is STACK.SERVICE[.SLOT] of a service that exists. SLOT is not checked. */
bool volume_slots_is_service(struct cli *cli, const char *name);

/* Call the API method slot.act for the service or task @name. @action is "recover", "dismiss" or
 * "renew". */
int volume_slots_act(struct cli *cli, const char *action, const char *name, struct err *err);

/* Give the service or task @name its old volumes back, and say so. */
int volume_slots_restore(struct cli *cli, const char *name, struct err *err);

extern const struct command command_volume_recover;
extern const struct command command_volume_renew;

#endif
