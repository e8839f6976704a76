/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_ingress - read a service's web addresses from x-wherry.ingress, x-ports and Traefik
 * labels.
 *
 * Each form becomes routes (store/network/route_spec.h), one for each host and path. The addresses
 * are read after all services, because a route's port may be inferred from other keys, and a label
 * may refer to the labels of another service. A struct compose_draft is a service that is being
 * read.
 */
#ifndef WHERRY_CLI_COMPOSE_INGRESS_COMPOSE_INGRESS_H
#define WHERRY_CLI_COMPOSE_INGRESS_COMPOSE_INGRESS_H

#include "cli/compose/compose_reader.h"

/* The default name of the cookie for sticky sessions. */
#define COMPOSE_STICKY_COOKIE "wherry_task"

/* Read the addresses of all services. @root is the file's top level. */
void compose_ingress_read(struct reader *r, const struct yaml *root);

/* Validate @route, which was written at the YAML node @at, and add a normalized copy to the service
 * @draft. Errors are reported to @r. */
void compose_ingress_add_route(struct reader *r, const struct compose_draft *draft,
                               const struct yaml *at, const struct route_spec *route);

/* Return the one TCP container port that the service lists under ports: and expose:. Returns 0 if
 * the service lists none, or several. */
int64_t compose_ingress_only_port(struct reader *r, const struct compose_draft *draft);

/* Return item @i of @value, which is either a single item or a list. Returns NULL if @i is past the
 * last item. */
const struct yaml *compose_ingress_item_of(const struct yaml *value, size_t i);

#endif
