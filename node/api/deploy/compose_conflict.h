/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_conflict - keeps a service from running both in a stack and through Docker Compose.
 *
 * Wherry and Docker Compose give a project's volumes and networks the same names, and neither
 * replaces the other's containers. A second copy of a database would write to the volume of the
 * first, and take over its DNS name.
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_API_DEPLOY_COMPOSE_CONFLICT_H
#define WHERRY_NODE_API_DEPLOY_COMPOSE_CONFLICT_H

struct deploy_request;
struct err;
struct spec;
struct store;

/* Return the name of the service of @stack that its Compose file calls @written, or NULL if the
 * cluster has none. The caller frees it. */
char *compose_conflict_find_service(struct store *store, const char *stack, const char *written);

/* Check the @spec of a container that Docker Compose wants to create. Fails with ERR_EXISTS if a
 * stack with the name of the Compose project already has the same service. The containers of
 * 'docker compose run' are allowed. */
int compose_conflict_check_container(struct store *store, const struct spec *spec, struct err *err);

/* Fails with ERR_EXISTS if @request creates a service for which Docker Compose has a container,
 * running or not. */
int compose_conflict_check_deploy(struct store *store, const struct deploy_request *request,
                                  struct err *err);

#endif
