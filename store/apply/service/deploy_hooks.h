/* SPDX-License-Identifier: Apache-2.0 */
/*
 * deploy_hooks - decide which hooks a deploy runs, and what waits for them.
 *
 * A hook is a job that runs before or after an install or an upgrade, as in Helm. A deploy is an
 * install if its stack has no services, or if a hook of the install has not succeeded yet. Any
 * other deploy that changes a service is an upgrade. A deploy that changes nothing only retries the
 * hooks that have failed.
 *
 * The result is written into the specs: each hook gets its phase (enum hook_turn), and each service
 * that comes after a hook waits for the hook to succeed, as with depends_on.
 * scheduler/rollout/hook_order.h decides when the hooks themselves start. This code runs when a
 * change is applied, so that a dry run and every kind of deploy make the same decisions.
 */
#ifndef WHERRY_STORE_APPLY_SERVICE_DEPLOY_HOOKS_H
#define WHERRY_STORE_APPLY_SERVICE_DEPLOY_HOOKS_H

#include "store/apply/apply.h"

/* Return a copy of the services of @change with the hook order written into their specs, or NULL if
 * @change has no hooks. In the copy, spec.restarts is 1 for a service that needs a new revision
 * although it is unchanged, and else 0.
 * @stored are the stack's @n existing services; hooks among them that @change no longer has are
 * skipped from now on. The caller frees the list. */
struct deploy_service *deploy_hooks_order(struct apply *apply,
                                          const struct change_stack_deploy *change,
                                          struct service *stored, size_t n);

/* Return the state of the last run of the current revision of @job, or JOB_SKIPPED if it has none.
 */
enum job_state deploy_job_outcome(struct apply *apply, const struct service *job);

/* Return true if the last run of the current revision of @job has failed or was canceled. */
bool deploy_job_has_failed(struct apply *apply, const struct service *job);

/* Refuse @change with ERR_TOOBIG if it has too many hooks. */
int deploy_hooks_check(const struct change_stack_deploy *change, struct err *err);

/* Skip the hooks of the last upgrade that have not begun, because @service was rolled back. */
void deploy_hooks_on_rollback(struct apply *apply, const struct service *service);

#endif
