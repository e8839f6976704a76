/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_users - find the services that mount a volume, without reading all services.
 */
#ifndef WHERRY_STORE_STORAGE_VOLUME_USERS_H
#define WHERRY_STORE_STORAGE_VOLUME_USERS_H

#include "store/model.h"

struct store;

/* The services that may mount the volume @name, now or in a revision that is kept. The list can
 * include others, so check their specs. Free it with record_free_list(). */
void volume_users_list(struct store *store, const char *name, struct service **ret, size_t *ret_n);

#endif
