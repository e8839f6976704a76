/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_live_move - the phases of a live move (store/task/live_move.h), for the other changes.
 */
#ifndef WHERRY_STORE_APPLY_TASK_APPLY_LIVE_MOVE_H
#define WHERRY_STORE_APPLY_TASK_APPLY_LIVE_MOVE_H

#include "store/apply/apply.h"

/* Check that @task of @service may be asked to move with its memory. Fails with ERR_UNSUPPORTED. */
int apply_live_move_check(struct apply *apply, const struct service *service,
                          const struct task *task, struct err *err);

/* Settle the live move of the task @task_id, if it has one, because that task is about to be ended
 * or deleted for @reason. This changes the rows of both tasks of the move. */
void apply_live_move_settle(struct apply *apply, int64_t task_id, const char *reason);

/* Give up the live move, if there is one, whose named volumes in @group have failed to move. */
void apply_live_move_on_volumes_failed(struct apply *apply, int64_t group, const char *error);

/* Return the group of the named volumes that a task of @service is taking to @node_id, or 0. */
int64_t apply_live_move_group_to(struct apply *apply, const struct service *service,
                                 int64_t node_id);

#endif
