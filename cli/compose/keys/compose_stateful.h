/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_stateful - x-wherry.stateful of a service, and x-wherry.per-replica of a volume
 * (store/spec/stateful.h).
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_STATEFUL_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_STATEFUL_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.stateful, a boolean or a mapping, into the draft @object. */
void compose_read_stateful(struct reader *r, const struct yaml *value, void *object);

/* Turn the mounts of per-replica volumes into what the spec has for them, and check each stateful
 * service. Call it when all services are read, before the volumes get their full names. */
void compose_settle_stateful(struct reader *r);

#endif
