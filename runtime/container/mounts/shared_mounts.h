/* SPDX-License-Identifier: Apache-2.0 */
/* shared_mounts - propagate mounts from a container back to the host. */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SHARED_MOUNTS_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SHARED_MOUNTS_H

struct container_spec;
struct err;

/* Write the list of the mounts of @spec that have shared propagation into @state_dir, where the
 * container's supervisor (its shim) reads it at the next start. A source that is not on a shared
 * mount of the host cannot propagate (mount_namespaces(7)). Such a source is only logged, except
 * for a container of a Kubernetes pod, where this returns ERR_INVALID. */
int shared_mounts_write(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
