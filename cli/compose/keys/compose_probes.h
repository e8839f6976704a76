/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_probes - the checks under a service's x-wherry: probe, readiness, liveness and startup.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PROBES_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PROBES_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.probe into the draft @object. */
void compose_read_probe(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.liveness into the draft @object. */
void compose_read_liveness(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.startup into the draft @object. */
void compose_read_startup(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.readiness, which takes the place of the health check. Call it after the service's
 * other keys are read. */
void compose_settle_readiness(struct reader *r, struct compose_draft *draft);

#endif
