/* SPDX-License-Identifier: Apache-2.0 */
/* finish_first - the part of replace.h that lets work which runs once finish. */
#ifndef WHERRY_SCHEDULER_FINISH_FIRST_H
#define WHERRY_SCHEDULER_FINISH_FIRST_H

#include "scheduler/replace.h"

/* Return true if @task of @service runs once, and has to finish before it is replaced for @cause.
 */
bool replace_must_finish(const struct planner *planner, const struct service *service,
                         const struct task *task, enum replace_cause cause);

/* As replace_must_finish(), and note that the task's slot waits if so. */
bool replace_is_put_off(struct planner *planner, const struct service *service,
                        const struct task *task, enum replace_cause cause);

#endif
