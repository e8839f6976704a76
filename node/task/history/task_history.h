/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_history - the tasks that this node has removed, with their logs.
 *
 * Each is an "earlier task" (earlier_task.h). The cluster's state forgets a task once it has
 * ended, so readers ask every node, with the API call logs.kept. Whoever removes a container does
 * this:
 *
 *     task_history_begin(agent, &task);      on the loop
 *     earlier_task_keep(rt, id, &task);      in the job, before container_remove()
 *     task_history_finish(daemon, &task);    on the loop
 *
 * A task is forgotten when its service or its job's run is removed, or for lack of space
 * (history_budget.h). The last tasks of a stopped service do not count against the space limit
 * until the service is started again. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_HISTORY_TASK_HISTORY_H
#define WHERRY_NODE_TASK_HISTORY_TASK_HISTORY_H

#include "node/task/history/earlier_task.h"

struct agent_view;
struct daemon;

/* Load the history of this node, and keep it within its limits from now on. */
void task_history_start(struct daemon *d);

/* Describe the task of the agent @a in *@ret, for earlier_task_note(). The fields about its end are
 * not set. *@ret is zeroed if the history does not keep this kind of task. The caller releases
 * *@ret. */
void task_history_describe(const struct agent_view *a, struct earlier_task *ret);

/* Describe the ended task of @a in *@ret, as task_history_describe() does, and also how it ended.
 * Add it to the history at once, because the cluster's state may have forgotten it already. On a
 * full disk, only the tasks of a stopped service are kept. */
void task_history_begin(const struct agent_view *a, struct earlier_task *ret);

/* Store a copy of @task in the history, after earlier_task_keep() or earlier_task_keep_stray() has
 * filled it in. */
void task_history_finish(struct daemon *d, const struct earlier_task *task);

/* Return all earlier tasks, in no order. They are borrowed until the caller returns to the loop.
 * Show only those that task_history_service_of() accepts. */
const struct earlier_task *task_history_list(const struct daemon *d, size_t *ret_n);

/* Return true if the service of @task still exists, and so does its job run if it has one. Pass a
 * *@service that is zeroed or left from an earlier call. It is set to the task's service, and the
 * caller releases it in any case.
 */
bool task_history_service_of(const struct daemon *d, const struct earlier_task *task,
                             struct service *service);

#endif
