/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_init_and_scratch - the blocking side of a task's steps and scratch directories
 * (store/spec/pod_spec.h).
 *
 * Any thread, except where it says otherwise.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_INIT_AND_SCRATCH_H
#define WHERRY_NODE_TASK_AGENT_TASK_INIT_AND_SCRATCH_H

#include "node/task/agent/task_container.h"

/* Find the step that container @id runs next, or 0 if it is the main container's turn. With
 * @skips_shared, only those count that run for each replica. */
int task_pod_next_step(struct runtime *rt, const char *id, const struct spec *spec,
                       bool skips_shared, int64_t *ret_step, struct err *err);

/* Start step from->step of the service from->spec as run @run of the container. */
int task_pod_start_step(struct runtime *rt, const struct container_of *from, int64_t run,
                        struct err *err);

/* Append the scratch mounts of from->step to @to. Nothing is created. */
void task_pod_add_scratch(struct runtime *rt, const struct container_of *from,
                          struct container_spec *to);

/* Create the scratch directories that @step mounts. They belong to container @owner. */
int task_pod_prepare_scratch(struct runtime *rt, const char *owner, const struct spec *spec,
                             int64_t step, struct err *err);

/* Make the scratch mounts of a @sidecar mean the directories of its @partner, whatever they say of
 * memory. Pure. */
void task_pod_follow_scratch(struct spec *sidecar, const struct spec *partner);

#endif
