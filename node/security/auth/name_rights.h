/* SPDX-License-Identifier: Apache-2.0 */
/*
 * name_rights - which names a deploy may create or take, by their owners (store/resource_owner.h).
 *
 * A token that is limited to stacks must not get at another stack's things, nor take a name under
 * which somebody else will later put one. What it has deployed already stays allowed, so an admin
 * grants a name by deploying it once. Pure functions; any thread that owns the store.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_NAME_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_NAME_RIGHTS_H

#include "store/resource_owner.h"

struct caller;
struct change_stack_deploy;
struct err;

/* Return ERR_DENIED with REASON_NOT_OWNER unless @caller may create the thing of this @kind and
 * @name for @stack, or have it as that stack's own if it exists. */
int name_rights_check(struct store *store, const struct caller *caller, const char *stack,
                      enum owned_kind kind, const char *name, struct err *err);

/* The same for the host names, ports and container name of @service, and for its DNS names in
 * networks of others. */
int name_rights_check_service(struct store *store, const struct caller *caller, const char *stack,
                              const char *service, const struct spec *spec, struct err *err);

/* Whoever deploys, return ERR_EXISTS if @change would begin to use a tenant's volume as its own. */
int name_rights_check_volumes(struct store *store, const struct change_stack_deploy *change,
                              struct err *err);

#endif
