/* SPDX-License-Identifier: Apache-2.0 */
/*
 * enter - may a caller go into a container: run a command in it, attach to it, put files into it or
 * take them out.
 *
 * All of these are one right, for each gives the others: who may put a file into a container has
 * what runs in there run it. The machine itself and admins may everywhere; a deployer in the tasks
 * of its stacks, but for those that reach more of the machine than a deployer may have deployed
 * (rights_check_enter). Loop thread.
 */
#ifndef WHERRY_NODE_FRONTEND_SESSION_ENTER_H
#define WHERRY_NODE_FRONTEND_SESSION_ENTER_H

#include <stdbool.h>
#include <stdint.h>

struct api_call;
struct task;

/* May the caller go into the container of @task, @privileged: with all capabilities? Else it is
 * answered why not. */
bool enter_task(struct api_call *c, const struct task *task, bool privileged);

/* The same for a container of this machine by its whole id: a task's, or one of those that are no
 * task's, into which only those may go who may do everything. */
bool enter_container(struct api_call *c, const char *id, bool privileged);

/* The container here that @request of @c is about: that of task @task_id, or if that is 0
 * @container of member @node. True: @id is its id, and the caller may go into it. False: @c was
 * answered, or went on to the member that has the container. In @request, @task_id must have the
 * mark SCOPE_TASK_ID. */
bool enter_find(struct api_call *c, int64_t task_id, const char *container, const char *node,
                bool privileged, const void *request, char id[40]);

#endif
