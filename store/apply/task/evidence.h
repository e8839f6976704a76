/* SPDX-License-Identifier: Apache-2.0 */
/*
 * evidence - record what running tasks prove about their service: that it is long-running,
 * and that its revision works.
 *
 * - A service without a restart setting may be a one-shot (store/task/run_once.h). It counts as
 *   long-running once one of its tasks has run for the restart window, spec_restart_window_ms().
 *   Then restart.implicit is cleared, so that later tasks are restarted however soon they exit.
 * - A revision is proven (service.proof) once one of its tasks has worked. A finished rollout is
 *   no proof, because the service may have had no tasks. A rollback skips unproven revisions.
 *
 * A revision is one version of a service's spec. A task "has worked" if it has completed, has
 * passed its health check, or has no check and has run for the restart window. The functions are
 * named evidence_*, because they collect the evidence for these two facts.
 *
 * Both facts depend on time passing, not on a change to the state, so they are checked whenever a
 * task changes or may be replaced. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_TASK_EVIDENCE_H
#define WHERRY_STORE_APPLY_TASK_EVIDENCE_H

#include "store/apply/apply.h"

/* Return true if @task is running, and by @until_ms had been running for the restart window of
 * @spec. The time since its node went down does not count. */
bool evidence_has_lasted(struct apply *apply, const struct spec *spec, const struct task *task,
                         int64_t until_ms);

/* Return true if @task has the revision of @service, and is up in the sense that 'wherry deploy'
 * waits for. */
bool evidence_is_serving(struct apply *apply, const struct service *service,
                         const struct task *task);

/* Return true if one of the @n @tasks of @service has its revision, and has exited or is unhealthy.
 */
bool evidence_has_failed_task(const struct service *service, const struct task *tasks, size_t n);

/* Mark the new revision of @service as not yet proven to work. */
void evidence_await(struct apply *apply, struct service *service);

/* Mark the revision of @service as proven if task_works() is true for one of its tasks. Call this
 * when the service's rollout has ended. */
void evidence_on_rolled_out(struct apply *apply, struct service *service);

/* Mark the revision of @service as proven if one of its @n @tasks has worked or is serving, and as
 * unproven if one is a migration (run_once.h) that has failed. A service's first revision is also
 * proven by a task that has no health check to pass, if no task has failed. Call this just before
 * the revision is replaced. */
void evidence_on_replaced(struct apply *apply, struct service *service, const struct task *tasks,
                          size_t n);

/* Return true if the revision of @service is not proven, although a task of it was placed or the
 * service is meant to run tasks. */
bool evidence_is_against(const struct service *service);

/* Update the row of the service of @task if, by @until_ms, the task has proven that the service is
 * long-running or that its revision works. */
void evidence_note(struct apply *apply, const struct task *task, int64_t until_ms);

/* Call evidence_note() for @task, which is about to be told to end. If it is serving after a
 * finished rollout, that proves its revision too, because no other task may get the time to. */
void evidence_on_ended(struct apply *apply, const struct task *task);

/* Record that the revision of @service is being tried, because @task was placed. Also call
 * evidence_note() for the task that @task replaces, and for the first replica, which stands for all
 * others. */
void evidence_on_placed(struct apply *apply, const struct service *service,
                        const struct task *task);

#endif
