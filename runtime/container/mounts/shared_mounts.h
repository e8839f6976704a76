/* SPDX-License-Identifier: Apache-2.0 */
/* shared_mounts - propagate mounts from a container back to the host. */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SHARED_MOUNTS_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SHARED_MOUNTS_H

struct container_spec;
struct err;

/* Tell the next shim in @state_dir which mounts of @spec have shared propagation. A source that is
 * not on a shared mount of the host cannot propagate (mount_namespaces(7)): that is logged, or is
 * ERR_INVALID for a container of a pod. */
int shared_mounts_write(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
