/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_stateful - read x-wherry.stateful of a service, and x-wherry.per-replica of a volume. The
 * replicas of a stateful service are numbered and keep their data, as in a Kubernetes StatefulSet
 * (store/spec/stateful.h).
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_STATEFUL_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_STATEFUL_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.stateful, a boolean or a mapping. @object is the struct compose_draft of the
 * service that is being read. */
void compose_stateful_read(struct reader *r, const struct yaml *value, void *object);

/* Change each mount of a per-replica volume so that it refers to the replica's own volume instead
 * of a named volume, and validate each stateful service. Call it when all services are read, before
 * the volumes get their full names. */
void compose_stateful_settle(struct reader *r);

#endif
