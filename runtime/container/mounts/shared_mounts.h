/* SPDX-License-Identifier: Apache-2.0 */
/* shared - mounts of a container that pass on to this machine what is mounted in them. */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SHARED_MOUNTS_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SHARED_MOUNTS_H

struct container_spec;
struct err;

/* Tell the shim that starts next in @state_dir which of @spec's mounts are to be shared, and the
 * log which cannot be, since they are not shared here (mount_namespaces(7)). */
int shared_mounts_write(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
