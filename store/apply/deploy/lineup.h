/* SPDX-License-Identifier: Apache-2.0 */
/*
 * lineup - describe what a stack has now, or had earlier, as the record of a deploy does
 * (store/deploy/deploy_record.h). Inside store/ only. Nothing is written.
 */
#ifndef WHERRY_STORE_APPLY_DEPLOY_LINEUP_H
#define WHERRY_STORE_APPLY_DEPLOY_LINEUP_H

#include "store/apply/apply.h"
#include "store/deploy/deploy_history.h"

/* Return a record with only the stack's ID and name, and with the services, networks and volumes
 * that @stack has now. The caller releases it. */
struct deploy_record lineup_take(struct apply *apply, const struct stack *stack);

/* Do what deploy_history_read() does, at the time of @apply. */
struct deploy_history lineup_read_history(struct apply *apply, const struct stack *stack);

/* Sort the services of @record by name. */
void lineup_sort(struct deploy_record *record);

/* Return true if @a and @b have the same networks and volumes, and the same services. With
 * @as_rollback, what a rollback leaves alone may differ: work that runs once, replica counts, and
 * the networks and volumes that only one of them has. */
bool lineup_matches(const struct deploy_record *a, const struct deploy_record *b, bool as_rollback);

/* Complete @record, which comes after those of @history: give it its number, and mark the services
 * that it changes. If it is a rollback of some services with the result of a whole one, it becomes
 * that. */
void lineup_follow(const struct deploy_history *history, struct deploy_record *record);

/* Work the history of @stack out from the times of its services' revisions, for a stack that was
 * deployed before there were records. It lacks the services that were removed. */
struct deploy_history lineup_guess_history(struct apply *apply, const struct stack *stack);

#endif
