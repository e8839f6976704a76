/* SPDX-License-Identifier: Apache-2.0 */
/* kept_names - record the host names, ports and other names that stay reserved for a stack after
 * their service is removed (store/resource_owner.h). Inside store/ only. */
#ifndef WHERRY_STORE_APPLY_KEPT_NAMES_H
#define WHERRY_STORE_APPLY_KEPT_NAMES_H

#include "store/apply/apply.h"

/* Keep the names of @service, which is being removed, for its stack. */
void kept_names_on_remove(struct apply *apply, const struct service *service);

/* Call this before the services of @change are written. It releases the names, other than images,
 * that were reserved for its stack, and those that its services now take over. It also reserves the
 * names of the images that were built for the stack. */
void kept_names_on_deploy(struct apply *apply, const struct change_stack_deploy *change);

/* Give the repository of the pushed manifest @name to the stack that it is named after, if it has
 * no owner yet and there is such a stack or a token for it. */
void kept_names_on_push(struct apply *apply, const char *name);

/* The cluster has reached OWNER_LEVEL: record the owners of the images that it has already. */
void kept_names_migrate(struct apply *apply);

#endif
