/* SPDX-License-Identifier: Apache-2.0 */
/*
 * volume_operation - list the moves, restores and conversions (offsite.h) that are under way. A
 * volume has at most one at a time.
 *
 * Moves and restores are stored as rows. A conversion changes a volume's number of copies
 * (replication.h). Its progress is stored in the volume's own row, because its phases have to
 * change together with the roles of the copies. This module presents a conversion as a restore row
 * too. That row is RESTORE_HELD while the conversion waits for another operation, and disappears
 * when the conversion is done. The row's @source says what the volume is converted to. Its @note
 * describes the current step, unless that step is copying.
 *
 * Pure functions; the store's thread.
 */
#ifndef WHERRY_STORE_STORAGE_VOLUME_OPERATION_H
#define WHERRY_STORE_STORAGE_VOLUME_OPERATION_H

#include "store/offsite/offsite.h"

/* List the stored operations, and then the conversions. Free the list with record_free_list(). */
void volume_operations_list(struct store *store, struct data_operation **ret, size_t *ret_n);

/* Read the operation that is under way on the volume @name into *@ret. Returns false if there is
 * none. A conversion counts only from the feature level REPLICATION_AHEAD_LEVEL on. Pass *@ret
 * zeroed, and release it in either case. */
bool volume_operation_find(struct store *store, const char *name, struct data_operation *ret);

/* Check that no operation is under way on the volume @name. Otherwise fail with ERR_CONFLICT and
 * the operation's reason code. */
int volume_operation_check_none(struct store *store, const char *name, struct err *err);

/* Read the conversion of @volume into *@ret, even if it is waiting or has failed. Returns false if
 * there is none. */
bool volume_conversion_get(struct store *store, const struct volume *volume,
                           struct data_operation *ret);

/* Return true if the volume @name is being converted, and the conversion can still be undone. */
bool volume_is_converting(struct store *store, const char *name);

/* Return true if volume_is_converting() is true, and the volume's tasks may be stopped now, because
 * no job or migration has to finish first. */
bool volume_conversion_may_stop_tasks(struct store *store, const char *name);

#endif
