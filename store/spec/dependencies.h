/* SPDX-License-Identifier: Apache-2.0 */
/*
 * dependencies - list a service's dependencies: the services that it starts after, and stops
 * before.
 *
 * Those are the ones in its depends_on, and whatever its migrations need. A Compose file often
 * names the database only for the migration, which no longer runs when the order matters again.
 *
 * Pure, except that needs_read() is for the store's thread.
 */
#ifndef WHERRY_STORE_SPEC_DEPENDENCIES_H
#define WHERRY_STORE_SPEC_DEPENDENCIES_H

#include "store/spec/spec.h"

struct store;

/* A service may be listed more than once. */
struct needs {
    struct depends_spec *list;
    size_t list_n;
} RECORD(needs);

/* Call needs_add() for the service @name of the same stack, if there is one. */
typedef void (*needs_find_cb)(const void *arg, const char *name, struct needs *to);

/* Append the depends_on of @spec to @to. */
void needs_add(struct needs *to, const struct spec *spec);

/*
 * Return the dependencies of a service with @spec. @find is called with @arg for each migration
 * among them, to add that one's dependencies. Free the result with record_release().
 */
struct needs needs_of(const struct spec *spec, needs_find_cb find, const void *arg);

/* Return needs_of() a service of @stack, whose other services are read from @store. */
struct needs needs_read(struct store *store, const char *stack, const struct spec *spec);

#endif
