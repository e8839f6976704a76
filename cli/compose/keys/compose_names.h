/* SPDX-License-Identifier: Apache-2.0 */
/*
 * compose_names - read the x-wherry keys for a service's ports and DNS names inside the
 * cluster: service-ports, names and domains.
 *
 * In each function, @object or @draft is the struct compose_draft of the service being read.
 */
#ifndef WHERRY_CLI_COMPOSE_KEYS_COMPOSE_NAMES_H
#define WHERRY_CLI_COMPOSE_KEYS_COMPOSE_NAMES_H

#include "cli/compose/compose_reader.h"

/* Read x-wherry.service-ports, which maps the ports that clients connect to onto container ports.
 * The value is one entry or a list. */
void compose_names_read_ports(struct reader *r, const struct yaml *value, void *object);

/* Append the ports in @value, which has the form of service-ports, to the *@n in *@ports. */
void compose_names_read_port_list(struct reader *r, const struct yaml *value,
                                  struct service_port **ports, size_t *n);

/* Read x-wherry.names, the service's additional DNS names. The value is one entry or a list. */
void compose_names_read(struct reader *r, const struct yaml *value, void *object);

/* Read x-wherry.domains, the DNS domains that are tried first when the service's tasks look up a
 * name. The value is one domain or a list. */
void compose_names_read_domains(struct reader *r, const struct yaml *value, void *object);

/* Check the three keys against each other and against the service's other settings. Call this after
 * all keys of the service are read. */
void compose_names_settle(struct reader *r, const struct compose_draft *draft);

#endif
