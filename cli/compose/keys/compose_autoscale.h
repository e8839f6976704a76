/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_autoscale - read x-wherry.autoscale, which sets the minimum and maximum number of a
 * service's tasks, and the target load for each task.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_AUTOSCALE_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_AUTOSCALE_H

#include "cli/compose/compose_reader.h"

/* Read @value, which is a mapping or false. @object is the struct compose_draft of the service that
 * is being read. */
void compose_autoscale_read(struct reader *r, const struct yaml *value, void *object);

/* Set the initial replica count of each autoscaled service, and report settings that conflict with
 * autoscaling to @r. Call this after all services have their routes and mounts. */
void compose_autoscale_settle(struct reader *r);

#endif
