/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_pod - starts a task's init containers and creates its scratch directories
 * (store/spec/pod_spec.h).
 *
 * A "step" is an init container, numbered from 1. Step 0 is the main container. A "scratch
 * directory" is a temporary directory that a task's containers share, like emptyDir in Kubernetes.
 * The functions are named task_pod_*(), because both features come from Kubernetes' pods.
 *
 * These functions block, and any thread may call them, except where it says otherwise.
 */
#ifndef WHERRY_NODE_TASK_AGENT_TASK_POD_H
#define WHERRY_NODE_TASK_AGENT_TASK_POD_H

#include "node/task/agent/task_container.h"

/* Find the step that container @id runs next, or 0 if it is the main container's turn. If
 * @skips_shared is set, steps that run only once for all replicas are skipped. */
int task_pod_next_step(struct runtime *rt, const char *id, const struct spec *spec,
                       bool skips_shared, int64_t *ret_step, struct err *err);

/* Start the init container from->step of the service from->spec. @run is the number of this start
 * of the container. */
int task_pod_start_step(struct runtime *rt, const struct container_of *from, int64_t run,
                        struct err *err);

/* Append the scratch mounts of from->step to @to, and the namespace file of a pod
 * (kubelet.h). Nothing is created. */
void task_pod_add_scratch(struct runtime *rt, const struct container_of *from,
                          struct container_spec *to);

/* Create the scratch directories that @step of container @id mounts, and that file. Those that are
 * shared belong to container @owner. */
int task_pod_prepare_scratch(struct runtime *rt, const char *id, const char *owner,
                             const struct spec *spec, int64_t step, struct err *err);

/* Make the scratch mounts of @sidecar refer to the directories of the same names in @partner, the
 * service that it runs beside. This copies the partner's choice between memory and disk. Pure. */
void task_pod_follow_scratch(struct spec *sidecar, const struct spec *partner);

#endif
