/* SPDX-License-Identifier: Apache-2.0 */
/*
 * writers - apply the rule about who may write (store/storage/write_rule.h) to the tasks of a view.
 * Pure.
 */
#ifndef WHERRY_SCHEDULER_STORAGE_WRITERS_H
#define WHERRY_SCHEDULER_STORAGE_WRITERS_H

#include "scheduler/planner.h"
#include "store/storage/write_rule.h"

/* Return true if @task of @service must end because its data is elsewhere or on its way there, and
 * put the cause into *@ret. A task that has run on a plain volume of its node stays, because only a
 * person can choose between what it has written and the data on the home. */
bool writers_evict(const struct lookup *lookup, const struct service *service,
                   const struct task *task, struct write_answer *ret);

/* Ask the rule about @task of @service, which runs. If its revision is not the current one, the
 * other writers are the tasks that are to run and are in @state. */
struct write_answer writers_ask(const struct view *view, const struct data_index *index,
                                const struct service *service, const struct task *task,
                                enum task_state state);

/* Return a service whose volume on a file server has passed to @service, and which has a single
 * task that may still be running on a lost node. Return NULL if there is none. A node's gate cannot
 * wait for that task, because only the leader knows when its lease expires. */
const struct service *writers_find_lease(struct planner *planner, const struct service *service);

#endif
