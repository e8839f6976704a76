/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_rollback - take a stack back together with its data.
 *
 * The data that belongs to a deploy is in the backup of the next one (deploy_backup.h). Each volume
 * gets an ordinary restore, which keeps the replaced files as old data. The restores download while
 * the stack runs on, and if one of them fails, all end and nothing has changed. The report that
 * completes the last download applies the rollback (rollback.h), and begins all exchanges
 * (store/apply/deploy/apply_data_rollback.h).
 *
 * The functions only read the store.
 */
#ifndef WHERRY_STORE_DEPLOY_DATA_ROLLBACK_H
#define WHERRY_STORE_DEPLOY_DATA_ROLLBACK_H

#include "store/deploy/deploy_history.h"
#include "store/deploy/rollback.h"

/* Return the deploy that a rollback with data returns to if none is named, or NULL. After a
 * rollback without data, that is the same deploy again. */
const struct deploy_record *data_rollback_target(const struct deploy_history *history);

/* Return the backup that has the data of @target, or NULL. */
const struct deploy_backup *data_rollback_backup(const struct deploy_history *history,
                                                 const struct deploy_record *target);

/* Fill out->backup with the volumes that a return to @target restores, and add notes about the
 * writes that this gives up and the data that it leaves alone. Fails with ERR_NOTFOUND if there is
 * nothing to restore. */
int data_rollback_plan(struct store *store, const struct deploy_history *history,
                       const struct deploy_record *target, int64_t now_ms, struct rollback *out,
                       struct err *err);

/* Fill the empty @ret with the change that begins @rollback of @stack, and restores @backup. */
void data_rollback_begin(const struct deploy_backup *backup, const char *stack,
                         const struct restore_rollback *rollback,
                         struct change_offsite_restore *ret);

#endif
