/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_lifecycle - read the x-wherry keys for deploy hooks, start order
 * (store/spec/lifecycle_spec.h) and restart delays.
 *
 * A sidecar (x-wherry.sidecar) is a service that shares another service's network and runs beside
 * each of its tasks, like a second container in a Kubernetes pod.
 *
 * In each function, @object or @draft is the struct compose_draft of the service being read.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_LIFECYCLE_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_LIFECYCLE_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.backoff, a mapping with the first and the longest delay between restarts. */
void compose_lifecycle_read_backoff(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.hook, which names the phase of a deploy in which a job runs, such as pre-install,
 * or a list of phases. */
void compose_lifecycle_read_deploy_hook(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.start-after, which lists the sidecars that start before the service. Each item is a
 * name or a mapping. */
void compose_lifecycle_read_start_after(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.ready-with, which names the sidecars that must be healthy before a task of the
 * service counts as started. */
void compose_lifecycle_read_ready_with(struct reader *r, const struct yaml *value, void *object);

/* Validate the keys above for @draft, and record whether the service lacks a restart setting. Call
 * this after all services are read, and their dependencies and shared namespaces are resolved. */
void compose_lifecycle_settle(struct reader *r, const struct compose_draft *draft);

#endif
