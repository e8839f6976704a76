/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_evidence - what the runs of its tasks have shown about a service.
 *
 * - A service without a restart setting is a worker, and no one-shot (store/run_once.h), once a
 *   task of it has run for the restart window. Its spec then loses restart.implicit, so that later
 *   tasks are restarted however soon they exit.
 * - A revision that no rollout has watched, such as the first, is service.unproven until a task of
 *   it has worked. A rollback does not return to one that never did.
 *
 * No change marks those moments, so they are looked for whenever a task changes or may get a
 * successor.
 * Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_APPLY_EVIDENCE_H
#define WHERRY_STORE_APPLY_APPLY_EVIDENCE_H

#include "store/apply/apply.h"

/* Return true if @task is running, and had been for the restart window of @spec at @until_ms. The
 * time since its node went down does not count. */
bool evidence_has_lasted(struct apply *apply, const struct spec *spec, const struct task *task,
                         int64_t until_ms);

/* Return true if @task of @service shows at @until_ms that the service's own revision works. */
bool evidence_has_worked(struct apply *apply, const struct service *service,
                         const struct task *task, int64_t until_ms);

/* Mark the revision of @service as unproven, unless it is not meant to run now. */
void evidence_await(struct apply *apply, struct service *service);

/* Record in its service's row what @task has shown at @until_ms. */
void evidence_note(struct apply *apply, const struct task *task, int64_t until_ms);

/* A task of @service was placed in @slot. Call evidence_note() for the task that it replaces, and
 * for the first replica, which stands for all others. */
void evidence_on_placed(struct apply *apply, const struct service *service, int64_t slot);

#endif
