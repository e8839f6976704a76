/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_ingress - read a service's web addresses from x-wherry.ingress, x-ports and Traefik
 * labels.
 *
 * Each form becomes routes (store/network/route_spec.h), one for each host and path. They are read
 * after all services, because a port may follow from other keys, and labels refer to those of
 * others.
 */
#ifndef WHERRY_CLI_COMPOSE_INGRESS_COMPOSE_INGRESS_H
#define WHERRY_CLI_COMPOSE_INGRESS_COMPOSE_INGRESS_H

#include "cli/compose/compose_reader.h"

#define COMPOSE_STICKY_COOKIE "wherry_task"

/* Read the addresses of all services. @root is the file's top level. */
void compose_read_ingress(struct reader *r, const struct yaml *root);

/* Check @route, which was written at @at, and give the service a copy in normal form. */
void compose_add_route(struct reader *r, const struct compose_draft *draft, const struct yaml *at,
                       const struct route_spec *route);

/* The only TCP port that the service names under ports: and expose:; 0: none, or several. */
int64_t compose_only_port(struct reader *r, const struct compose_draft *draft);

/* Item @i of a value that is one item or a list of them; NULL after the last. */
const struct yaml *compose_item_of(const struct yaml *value, size_t i);

#endif
