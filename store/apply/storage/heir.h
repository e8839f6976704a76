/* SPDX-License-Identifier: Apache-2.0 */
/*
 * heir - a service that a deploy has given storage of a stopped service to.
 *
 * A deploy may leave a renamed service behind if that is stopped or has no replicas. It must then
 * stay so while an heir has the storage, because no file has named both. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_STORAGE_HEIR_H
#define WHERRY_STORE_APPLY_STORAGE_HEIR_H

#include "store/apply/apply.h"

/* Note the heirs that @change gives @service, or forget all if @change names that service. Call
 * this before any of its services are written. */
void heir_note(struct apply *apply, const struct change_stack_deploy *change, bool is_named,
               struct service *service);

/* Refuse with ERR_INVALID to start @service or to scale it up while one of its heirs may write. */
int heir_check(struct apply *apply, const struct service *service, struct err *err);

#endif
