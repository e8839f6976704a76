/* SPDX-License-Identifier: Apache-2.0 */
/*
 * service_names - validate a service's DNS names, search domains and service ports (spec.h).
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_NETWORK_SERVICE_NAMES_H
#define WHERRY_STORE_NETWORK_SERVICE_NAMES_H

#include "store/model.h"

struct err;

enum {
    SERVICE_PORTS_MAX = 256,
    SERVICE_NAMES_MAX = 256,
    SERVICE_DOMAINS_MAX = 8,
};

/* True for labels of lower-case letters, digits, '-' and '_', with dots between them. */
bool service_name_is_valid(const char *name);

/* Return N if @name is "STACK-SERVICE-N", as Docker Compose calls a container, or once did with
 * '_'. Otherwise return 0. */
int64_t compose_container_slot(const char *stack, const char *service, const char *name);

/* True if the address of a service with @spec translates any port. */
bool service_ports_translate(const struct spec *spec);

/* ERR_INVALID or ERR_TOOBIG says what is wrong with the three lists of @spec. */
int service_names_validate(const struct spec *spec, struct err *err);

#endif
