/* SPDX-License-Identifier: Apache-2.0 */
/*
 * kubelet - what a kubelet adds to each container of a pod, for a service that has
 * lifecycle.pod (store/spec/lifecycle_spec.h): the file with the pod's namespace, and variables for
 * the Services of that namespace.
 *
 * As in Kubernetes, a container gets the variables of the Services that exist when it is created,
 * so a new Service replaces no task. Unlike there:
 *
 * - Only the Services of the task's own stack count, because unrelated stacks share the namespace
 *   "default".
 * - The host is the Service's name. Its address changes with the workload that it selects.
 * - There is no NAME_PORT=tcp://…, which many programs take for their own setting and fail on.
 */
#ifndef WHERRY_NODE_TASK_AGENT_KUBELET_H
#define WHERRY_NODE_TASK_AGENT_KUBELET_H

#include <stdint.h>

struct container_spec;
struct err;
struct runtime;
struct spec;
struct store;

enum {
    SERVICE_VARIABLES_MAX = 2048, /* a Service whose variables would exceed this gets none */
};

/* Add the service variables to the main container and the init containers of @spec, which is the
 * caller's own copy of a spec of @stack. A variable that a container defines, or may get from a
 * secret, is left out. Any thread that owns @store. */
void kubelet_add_service_variables(struct store *store, const char *stack, struct spec *spec);

/* Append the mount of the namespace file to @to, which describes a container of @spec with the ID
 * @id. It is left out if one of the mounts in @to is in its way. Nothing is created. Any thread. */
void kubelet_add_namespace_mount(const struct runtime *rt, const char *id, const struct spec *spec,
                                 struct container_spec *to);

/* Create the source of that mount. Blocking; any thread. */
int kubelet_create_namespace_file(const struct runtime *rt, const char *id, const struct spec *spec,
                                  struct err *err);

#endif
