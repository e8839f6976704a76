/* SPDX-License-Identifier: Apache-2.0 */
/*
 * needs - list a service's dependencies: the services that it starts after, and stops
 * before.
 *
 * The dependencies are the services in its depends_on, plus the dependencies of its migrations. A
 * migration is a service that it waits for with service_completed_successfully. Compose files often
 * make only the migration depend on the database. The migration has ended by the next stop or
 * restart, so it cannot keep the order by itself.
 *
 * The code calls the list of dependencies the service's "needs". Pure, except that needs_read() is
 * for the store's thread.
 */
#ifndef WHERRY_STORE_SPEC_NEEDS_H
#define WHERRY_STORE_SPEC_NEEDS_H

#include "store/spec/spec.h"

struct store;

/* The dependencies of one service. A service may be listed more than once. */
struct needs {
    struct depends_spec *list;
    size_t list_n;
} RECORD(needs);

/* A callback that looks up the service @name in the same stack. If the service exists, the callback
 * calls needs_add() with @to and that service's spec. */
typedef void (*needs_find_cb)(const void *arg, const char *name, struct needs *to);

/* Append the depends_on of @spec to @to. */
void needs_add(struct needs *to, const struct spec *spec);

/*
 * Return the dependencies of a service with @spec. @find is called with @arg for each migration
 * among them, to add the migration's own dependencies. Free the result with record_release().
 */
struct needs needs_of(const struct spec *spec, needs_find_cb find, const void *arg);

/* Like needs_of(), for a service of @stack with @spec. The stack's other services are read from
 * @store. */
struct needs needs_read(struct store *store, const char *stack, const struct spec *spec);

#endif
