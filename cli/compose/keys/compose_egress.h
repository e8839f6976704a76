/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_egress - read x-wherry.egress, the rule that limits a service's outgoing connections. The
 * rule is set on a service, or at the top level as the default for the whole file.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_EGRESS_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_EGRESS_H

#include "cli/compose/compose_reader.h"

/* Read a service's rule. @object is the struct compose_draft of the service that is being read. */
void compose_egress_read(struct reader *r, const struct yaml *value, void *object);

/* Read the top-level rule, and copy it to each service that has no rule of its own. Call this after
 * the services have been read. @object is unused. */
void compose_egress_read_stack(struct reader *r, const struct yaml *value, void *object);

#endif
