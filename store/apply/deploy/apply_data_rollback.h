/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_data_rollback - the steps of a rollback with data (store/deploy/data_rollback.h) that
 * change the state. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_DEPLOY_APPLY_DATA_ROLLBACK_H
#define WHERRY_STORE_APPLY_DEPLOY_APPLY_DATA_ROLLBACK_H

#include "store/apply/apply.h"

/* Follow up on the restore @row, which has just been written. If its rollback is still to be
 * applied, a failure fails the other restores too, and the end of the last download applies it. */
void apply_data_rollback_advance(struct apply *apply, const struct data_operation *row);

/* Finish the deploy of a rollback with data. @services are all @n of the stack, as they are
 * written. A task of a newer release would migrate the restored data again, so all of those end at
 * once, without a rollout. */
void apply_data_rollback_settle(struct apply *apply, struct service *services, size_t n);

#endif
