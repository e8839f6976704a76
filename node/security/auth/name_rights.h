/* SPDX-License-Identifier: Apache-2.0 */
/*
 * name_rights - checks which names a deploy may create or use, based on the stack that owns each
 * name (store/owner.h).
 *
 * A token that is limited to stacks must not reach another stack's resources, nor claim a name that
 * another stack may later use for a resource. A name that the token's stack already uses stays
 * allowed, so an admin grants a name by deploying it once. Pure functions; any thread that owns the
 * store.
 */
#ifndef WHERRY_NODE_SECURITY_AUTH_NAME_RIGHTS_H
#define WHERRY_NODE_SECURITY_AUTH_NAME_RIGHTS_H

#include "store/owner.h"

struct caller;
struct change_stack_deploy;
struct err;

/* Return ERR_DENIED with REASON_NOT_OWNER unless @caller may create the resource of this @kind and
 * @name for @stack, or, if the resource exists, may use it as that stack's own. */
int name_rights_check(struct store *store, const struct caller *caller, const char *stack,
                      enum owned_kind kind, const char *name, struct err *err);

/* Return ERR_DENIED with REASON_NOT_OWNER unless @caller may use all names in the @spec of
 * @service: its host names, its ports, its container name, and its DNS names in networks that
 * others own. */
int name_rights_check_service(struct store *store, const struct caller *caller, const char *stack,
                              const char *service, const struct spec *spec, struct err *err);

/* Return ERR_EXISTS if @change would begin to use another stack's volume as its own, and a
 * deployer's token is limited to that other stack and could therefore read the data. This check
 * applies to every caller, even to an admin. */
int name_rights_check_volumes(struct store *store, const struct change_stack_deploy *change,
                              struct err *err);

#endif
