/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_probe - read the health checks under a service's x-wherry key: probe, readiness,
 * liveness and startup. The last three correspond to the Kubernetes probes of the same names.
 *
 * In each function, @object or @draft is the struct compose_draft of the service being read.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PROBE_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_PROBE_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.probe, a health check that uses HTTP, TCP or gRPC instead of a command. */
void compose_probe_read(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.liveness, a check whose failure restarts the task. */
void compose_probe_read_liveness(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.startup, a check that tells when the task has finished starting. */
void compose_probe_read_startup(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.readiness, which takes the place of the health check. Call it after the service's
 * other keys are read. */
void compose_probe_settle_readiness(struct reader *r, struct compose_draft *draft);

#endif
