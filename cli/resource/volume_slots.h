/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_slots - the subcommands of `wherry volume` for the anonymous volumes of services.
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. Anonymous
 * volumes belong to a slot (store/storage/slot_data.h), which is why the functions
 * are called volume_slots_*.
 */
#ifndef WHERRY_CLI_RESOURCE_VOLUME_SLOTS_H
#define WHERRY_CLI_RESOURCE_VOLUME_SLOTS_H

#include "cli/common/cli.h"

/* Return true if @name has the form STACK.SERVICE[.SLOT] and that service exists. SLOT is not
 * checked. */
bool volume_slots_is_service(struct cli *cli, const char *name);

/* Call the API method slot.act for the service or task @name. @action is "recover" (restart with
 * the old volumes), "dismiss" (keep the current data, and stop reporting the old data as lost) or
 * "renew" (restart with new volumes). */
int volume_slots_act(struct cli *cli, const char *action, const char *name, struct err *err);

/* Restart the service or task @name with its previous anonymous volumes, and print a confirmation.
 */
int volume_slots_restore(struct cli *cli, const char *name, struct err *err);

extern const struct command command_volume_recover;
extern const struct command command_volume_renew;

#endif
