/* SPDX-License-Identifier: Apache-2.0 */
/*
 * port_allocation - chooses host port numbers for the ports that a Compose file publishes without a
 * fixed number.
 *
 * A service keeps the number it has. For a new port the search starts at a number derived from the
 * service's name, so a plan and its deploy agree, and two deploys at once are unlikely to want the
 * same number. Pure, except that it reads the store.
 */
#ifndef WHERRY_NODE_PLAN_PORT_ALLOCATION_H
#define WHERRY_NODE_PLAN_PORT_ALLOCATION_H

#include <stddef.h>

struct deploy_request;
struct err;
struct network_port;
struct store;

/* Set port_spec.published of every port in @deploy that has a range to pick from. New ports avoid
 * the @held_n ports in @held, which are in use on the nodes. Returns ERR_EXISTS if a range has no
 * free number. */
int port_allocation(struct store *store, struct deploy_request *deploy,
                    const struct network_port *held, size_t held_n, struct err *err);

#endif
