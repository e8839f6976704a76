/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_rollback - what a deploy does differently if it is a rollback (store/deploy/rollback.h).
 * Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_DEPLOY_APPLY_ROLLBACK_H
#define WHERRY_STORE_APPLY_DEPLOY_APPLY_ROLLBACK_H

#include "store/apply/apply.h"
#include "store/deploy/rollback.h"

enum {
    ROLLBACK_CAUSE_SIZE = 64,
};

/* Write the cause of the revision that @rollback gives to the service @name into @ret. */
void apply_rollback_cause(const struct deploy_rollback *rollback, const char *name,
                          char ret[ROLLBACK_CAUSE_SIZE]);

/* Turn the rollout that @service has just begun into a part of @rollback, and write its row. */
void apply_rollback_mark(struct apply *apply, struct service *service,
                         const struct deploy_rollback *rollback);

/* Finish the rollback @change, whose services have their specs by now: withdraw its work that has
 * not begun. @services are all @n of the stack, as they are written. */
void apply_rollback_withdraw(struct apply *apply, const struct change_stack_deploy *change,
                             struct service *services, size_t n);

/* Build the rollback for @order, and apply it as a part of the present change. If that is refused,
 * nothing has been written. */
int apply_rollback_order(struct apply *apply, const struct rollback_order *order, struct err *err);

/* Roll @service back because of @failure, and whatever goes back with it. If that is refused,
 * nothing has been written. */
int apply_rollback_automatic(struct apply *apply, const struct service *service,
                             const char *failure, struct err *err);

#endif
