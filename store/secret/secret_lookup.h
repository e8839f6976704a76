/* SPDX-License-Identifier: Apache-2.0 */
/*
 * secret_lookup - find versions of secrets without reading their data. Call these functions from
 * the thread that owns the store.
 */
#ifndef WHERRY_STORE_SECRET_SECRET_LOOKUP_H
#define WHERRY_STORE_SECRET_SECRET_LOOKUP_H

#include "store/store.h"

/*
 * Read into @ret the newest version of the secret @base whose value the cluster generated. @base is
 * the secret's name without a version. Free @ret with record_release(). Returns ERR_NOTFOUND if
 * there is no such version.
 */
int secret_lookup_generated(struct store *store, const char *base, struct content *ret);

/* Read all versions of all age keys (age_key.h), oldest first. Free with record_free_list(). */
void secret_lookup_age_keys(struct store *store, struct content **ret, size_t *ret_n);

#endif
