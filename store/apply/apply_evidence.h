/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_worker - a service without a restart setting is a worker, and no one-shot
 * (store/run_once.h), once a task of it has run for the restart window. Its spec then loses
 * restart.implicit, so that later tasks are restarted however soon they exit.
 *
 * No change marks that moment, so it is looked for whenever a task may get a successor.
 * Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_APPLY_WORKER_H
#define WHERRY_STORE_APPLY_APPLY_WORKER_H

#include "store/apply/apply.h"

/* Return true if @task is running, and had been for the restart window of @spec at @until_ms. The
 * time since its node went down does not count. */
bool worker_has_lasted(struct apply *apply, const struct spec *spec, const struct task *task,
                       int64_t until_ms);

/* Record that the service of @task is a worker if that task has lasted at @until_ms. */
void worker_note(struct apply *apply, const struct task *task, int64_t until_ms);

/* A task of @service was placed in @slot. Call worker_note() for the task that it replaces, and for
 * the first replica, which stands for all others. */
void worker_on_placed(struct apply *apply, const struct service *service, int64_t slot);

#endif
