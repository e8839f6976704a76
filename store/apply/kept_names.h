/* SPDX-License-Identifier: Apache-2.0 */
/* kept_names - record the host names, ports and other names that stay reserved for a stack
 * after their service is removed (store/owner.h). The code calls them "kept names". Inside
 * store/ only. */
#ifndef WHERRY_STORE_APPLY_KEPT_NAMES_H
#define WHERRY_STORE_APPLY_KEPT_NAMES_H

#include "store/apply/apply.h"
#include "store/owner.h"

/* Reserve the name of this @kind for @stack, unless it has an owner. */
void kept_names_add(struct apply *apply, const char *stack, enum owned_kind kind, const char *name);

/* Reserve the host names, ports and other names of @service, which is being removed, for its stack.
 */
void kept_names_on_remove(struct apply *apply, const struct service *service);

/* Release the names, other than images and claims to DNS names, that were reserved for the stack of
 * @change, and the names that its services now take over. Also reserve the names of the images that
 * were built for the stack. Call this before the services of @change are written. */
void kept_names_on_deploy(struct apply *apply, const struct change_stack_deploy *change);

/* Reserve the repository of the pushed manifest @name for the stack that the repository is named
 * after. Does nothing if the repository has an owner, or if neither that stack nor a token for that
 * stack exists. */
void kept_names_on_push(struct apply *apply, const char *name);

/* Record the owners of the existing images. Call this when the cluster reaches feature level
 * OWNER_LEVEL. */
void kept_names_migrate(struct apply *apply);

#endif
