/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_conflict - keeps a service from running both in a stack and through Docker Compose.
 *
 * Both name a project's volumes and networks alike, and neither replaces the other's containers. A
 * second copy of a database would write to the volume of the first, and take over its DNS name.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_COMPOSE_CONFLICT_H
#define WHERRY_NODE_API_DEPLOY_COMPOSE_CONFLICT_H

struct deploy_request;
struct err;
struct spec;
struct store;

/* Fails with ERR_EXISTS if Docker Compose creates the container @spec for a service that the stack
 * of the same name has. The containers of 'docker compose run' are allowed. */
int compose_conflict_check_container(struct store *store, const struct spec *spec, struct err *err);

/* Fails with ERR_EXISTS if @request creates a service for which Docker Compose has a container,
 * running or not. */
int compose_conflict_check_deploy(struct store *store, const struct deploy_request *request,
                                  struct err *err);

#endif
