/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_operation - list the moves, restores and conversions (offsite.h) that are under way. A
 * volume has at most one at a time.
 *
 * Moves and restores are stored as rows. A conversion to another number of copies has a row too,
 * but that is derived from the volume's (replication.h), whose phases have to change together with
 * the roles of the copies. It is HELD while it waits for another operation, and there is none once
 * it is done. Its @source names the result, and its @note a step that is not copying.
 *
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_STORAGE_VOLUME_OPERATION_H
#define WHERRY_STORE_STORAGE_VOLUME_OPERATION_H

#include "store/offsite/offsite.h"

/* List the stored operations, and then the conversions. Free the list with record_free_list(). */
void volume_operations_list(struct store *store, struct offsite_restore **ret, size_t *ret_n);

/* Get the operation that is under way on the volume @name, or return false. A conversion counts
 * only from REPLICATION_AHEAD_LEVEL on. Pass *@ret zeroed, and release it in either case. */
bool volume_operation_find(struct store *store, const char *name, struct offsite_restore *ret);

/* Fail with ERR_CONFLICT and the reason code of that operation, if there is one. */
int volume_operation_check_none(struct store *store, const char *name, struct err *err);

/* Get the conversion of @volume, also one that waits or has failed, or return false. */
bool volume_conversion_get(struct store *store, const struct volume *volume,
                           struct offsite_restore *ret);

/* Return true if the operation on the volume @name is a conversion that can still go back. */
bool volume_is_converting(struct store *store, const char *name);

/* Return true if it is, and no work that runs once has to finish before its tasks stop. */
bool volume_conversion_may_stop_tasks(struct store *store, const char *name);

#endif
