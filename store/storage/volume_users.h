/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_users - find the services that mount a volume, without reading all services.
 */
#ifndef WHERRY_STORE_STORAGE_VOLUME_USERS_H
#define WHERRY_STORE_STORAGE_VOLUME_USERS_H

#include "store/model.h"

struct store;

/* List the services that may mount the volume @name, in their current spec or in a stored earlier
 * revision. The list can include services that do not, so check their specs. Free the list with
 * record_free_list(). */
void volume_users_list(struct store *store, const char *name, struct service **ret, size_t *ret_n);

#endif
