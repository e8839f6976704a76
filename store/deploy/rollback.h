/* SPDX-License-Identifier: Apache-2.0 */
/*
 * rollback - build the deploy that takes a stack, or one of its services, back.
 *
 * The result is an ordinary change_stack_deploy, so it has the same plan, checks and rights as any
 * deploy, and is applied whole or not at all. It names only the services that differ. An automatic
 * rollback is built in the same way while the leader's change is applied.
 *
 * - A stack returns to the services, networks and replica counts of a recorded deploy
 *   (deploy_history.h). Services that were added since are removed, and pruned ones come back.
 * - A service returns to an earlier revision, with the sidecars that it had then. The services that
 *   still wait for it to be updated go back with it.
 * - Work that runs once (store/task/run_once.h) is withdrawn, and never runs because of a rollback,
 *   unless it is rolled back by name.
 *
 * The functions only read the store.
 */
#ifndef WHERRY_STORE_DEPLOY_ROLLBACK_H
#define WHERRY_STORE_DEPLOY_ROLLBACK_H

#include "store/store.h"

struct rollback_order {
    const char *stack;
    const char *service; /* NULL: the whole stack */
    int64_t to; /* the number of a deploy, or a revision of @service; 0: the last good one */
    const char *failure; /* why @service goes back automatically; NULL: a person asks */
    int64_t now_ms;      /* by the wall clock */
    bool with_data;      /* as in data_rollback.h; then the services need not change */
};

/* What users should know of a rollback. */
struct rollback_note {
    char *service; /* "app.web", or the stack */
    char *reason;  /* base/reason.h */
    char *message;
    bool is_dangerous;
} RECORD(rollback_note);

struct rollback {
    struct change_stack_deploy change;
    struct rollback_note *notes;
    size_t notes_n;
    struct deploy_backup backup; /* with data: the volumes that are restored */
} RECORD(rollback);

/* Fill the empty @ret with the rollback for @order. The caller releases it, also after a failure.
 * Fails with ERR_NOTFOUND if there is nothing to return to, and with ERR_INVALID if nothing would
 * change, or if two services would write to the same storage. */
int rollback_build(struct store *store, const struct rollback_order *order, struct rollback *ret,
                   struct err *err);

#endif
