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
    SERVICE_ADDRESSED_NAMES_MAX = 16, /* names with ports, each of which takes addresses */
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

/* Return the entry @name of spec->names if it has ports, and so an address of its own, or else
 * NULL. A NULL @name matches any entry. */
const struct service_name *service_name_with_ports(const struct spec *spec, const char *name);

/* Remove one name with ports from @spec, for a cluster below feature level 11. Returns a warning
 * that the caller frees, or NULL if no such name is left. */
char *service_names_drop_one(struct spec *spec);

/* Validate the @n @ports of one address. Fails with ERR_INVALID or ERR_TOOBIG, and calls them @key
 * in the message. */
int service_ports_validate(const char *key, const struct service_port *ports, size_t n,
                           struct err *err);

/* Validate the service ports, DNS names and search domains of @spec. Fails with ERR_INVALID or
 * ERR_TOOBIG. */
int service_names_validate(const struct spec *spec, struct err *err);

#endif
