/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_lifecycle - read the x-wherry keys for deploy hooks, start order
 * (store/spec/lifecycle_spec.h) and retry delays.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_LIFECYCLE_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_LIFECYCLE_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.backoff, a mapping, into the draft @object. */
void compose_read_backoff(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.hook, which is one moment of a deploy or a list of them. */
void compose_read_deploy_hook(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.start-after, a list of names or mappings. */
void compose_read_start_after(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.ready-with, a list of names. */
void compose_read_ready_with(struct reader *r, const struct yaml *value, void *object);

/* Check these keys of @draft, and note whether it has a restart setting. Call it when all services
 * are read, and their dependencies and namespaces are settled. */
void compose_settle_lifecycle(struct reader *r, const struct compose_draft *draft);

#endif
