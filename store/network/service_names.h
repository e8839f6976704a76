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

/* Return true if @name consists of labels of lower-case letters, digits, '-' and '_', with dots
 * between them. */
bool service_name_is_valid(const char *name);

/* Return N if @name is "STACK-SERVICE-N", which is how Docker Compose names a container, or the
 * older form "STACK_SERVICE_N". Otherwise return 0. */
int64_t compose_container_slot(const char *stack, const char *service, const char *name);

/* Return true if any service port of @spec leads to a different port number on the task. */
bool service_ports_translate(const struct spec *spec);

/* Validate the service ports, DNS names and search domains of @spec. Fails with ERR_INVALID or
 * ERR_TOOBIG. */
int service_names_validate(const struct spec *spec, struct err *err);

#endif
