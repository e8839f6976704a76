/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_history - the tasks that this node has removed, with their logs.
 *
 * The state forgets a task once it has ended, so readers ask every node (logs.kept). Whoever
 * removes a container does this:
 *
 *     task_history_begin(agent, &task);      on the loop
 *     earlier_task_keep(rt, id, &task);      in the job, before container_remove()
 *     task_history_finish(daemon, &task);    on the loop
 *
 * A task is forgotten with its service or its job's run, or for lack of space (history_budget.h).
 * The last tasks of a stopped service are outside the budget until it is started. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HISTORY_TASK_HISTORY_H
#define WHERRY_NODE_TASK_HISTORY_TASK_HISTORY_H

#include "node/task/history/earlier_task.h"

struct agent;
struct daemon;

/* Load the history of this node, and keep it within its limits from now on. */
void task_history_start(struct daemon *d);

/* Describe the task of @a, but not its end, for earlier_task_note(). *@ret is zeroed if such a task
 * is not kept. The caller releases it. */
void task_history_describe(const struct agent *a, struct earlier_task *ret);

/* Do the same for a task that has ended, and list it at once, because its row may be gone already.
 * On a full disk, only the tasks of a stopped service are kept. */
void task_history_begin(const struct agent *a, struct earlier_task *ret);

/* Take in a copy of @task as earlier_task_keep() or earlier_task_keep_stray() has left it. */
void task_history_finish(struct daemon *d, const struct earlier_task *task);

/* Return all earlier tasks, in no order. They are borrowed until the caller returns to the loop.
 * Show only those that task_history_service_of() accepts. */
const struct earlier_task *task_history_list(const struct daemon *d, size_t *ret_n);

/* Return true if the service of @task, and its run if it has one, still exist. *@service is zeroed
 * or left from an earlier call, and then becomes that service. The caller releases it in any case.
 */
bool task_history_service_of(const struct daemon *d, const struct earlier_task *task,
                             struct service *service);

#endif
