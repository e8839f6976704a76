/* SPDX-License-Identifier: Apache-2.0 */
/*
 * start_memory - check whether starting a container could run out of memory. Blocking; any
 * thread.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_LIFECYCLE_START_MEMORY_H
#define WHERRY_RUNTIME_CONTAINER_LIFECYCLE_START_MEMORY_H

struct container_spec;
struct runtime;

/* Return true if @spec belongs to a Kubernetes pod and has so little memory that the OCI runtime
 * may be OOM-killed during the start. Both the container's limit and the unused part of the pod's
 * limit are checked. The container's supervisor (its shim) often cannot tell which process an OOM
 * kill hit, so it may blame a failed start on an OOM kill only if this returns true. */
bool start_memory_is_tight(const struct runtime *rt, const struct container_spec *spec);

#endif
