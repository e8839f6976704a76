/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_hooks - decide which hooks a deploy runs, and what waits for them.
 *
 * A deploy is an install if its stack has no services, or if a hook of the install has not
 * succeeded yet. Any other deploy that changes a service is an upgrade. One that changes nothing
 * only tries the hooks again that have failed.
 *
 * The result is written into the specs: each hook gets its turn, and whatever comes after a hook
 * awaits it like a migration in depends_on. scheduler/rollout/hook_order.h holds the hooks
 * themselves back. This is part of apply, so that a plan and every kind of deploy decide alike.
 */
#ifndef WHERRY_STORE_APPLY_SERVICE_DEPLOY_HOOKS_H
#define WHERRY_STORE_APPLY_SERVICE_DEPLOY_HOOKS_H

#include "store/apply/apply.h"

/* Return a copy of the services of @change with those decisions, or NULL if it has no hooks. In it,
 * spec.restarts is 1 for a service that needs a new revision although it is unchanged, and else 0.
 * The @n @stored services are those of the stack; hooks that the file has dropped are skipped from
 * now on. The caller frees the list. */
struct deploy_service *deploy_hooks_order(struct apply *apply,
                                          const struct change_stack_deploy *change,
                                          struct service *stored, size_t n);

/* Refuse @change with ERR_TOOBIG if it has too many hooks. */
int deploy_hooks_check(const struct change_stack_deploy *change, struct err *err);

/* Skip the hooks of the last upgrade that have not begun, because @service was rolled back. */
void deploy_hooks_on_rollback(struct apply *apply, const struct service *service);

#endif
