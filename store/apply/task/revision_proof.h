/* SPDX-License-Identifier: Apache-2.0 */
/*
 * revision_proof - record what running tasks prove about their service: that it is long-running,
 * and that its revision works.
 *
 * - A service without a restart setting is a worker, and no one-shot (store/task/run_once.h), once
 * a task of it has run for the restart window. Its spec then loses restart.implicit, so that later
 *   tasks are restarted however soon they exit.
 * - A revision has its service.proof once a task of it has worked. A rollout that has ended is no
 *   proof, because the service may have had no tasks. A rollback skips a revision without one.
 *
 * No change marks those moments, so they are looked for whenever a task changes or may get a
 * successor.
 * Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_TASK_REVISION_PROOF_H
#define WHERRY_STORE_APPLY_TASK_REVISION_PROOF_H

#include "store/apply/apply.h"

/* Return true if @task is running, and had been for the restart window of @spec at @until_ms. The
 * time since its node went down does not count. */
bool evidence_has_lasted(struct apply *apply, const struct spec *spec, const struct task *task,
                         int64_t until_ms);

/* Return true if @task has the revision of @service, and serves as 'wherry deploy' requires. */
bool evidence_is_serving(struct apply *apply, const struct service *service,
                         const struct task *task);

/* Mark the new revision of @service as not yet proven to work. */
void evidence_await(struct apply *apply, struct service *service);

/* Call this when the rollout of @service has ended. The revision is proven if one of its tasks
 * works. */
void evidence_on_rolled_out(struct apply *apply, struct service *service);

/* The revision of @service is about to be replaced, so it gets no more time. Mark it as proven if
 * @task shows that it works, and as unproven if @task is a migration that has failed. */
void evidence_on_replaced(struct apply *apply, struct service *service, const struct task *task);

/* Return true if the revision of @service has had its chance to work, and has no proof. */
bool evidence_is_against(const struct service *service);

/* Record in its service's row what @task has shown at @until_ms. */
void evidence_note(struct apply *apply, const struct task *task, int64_t until_ms);

/* @task of @service was placed. Note that, and call evidence_note() for the task that it replaces
 * and for the first replica, which stands for all others. */
void evidence_on_placed(struct apply *apply, const struct service *service,
                        const struct task *task);

#endif
