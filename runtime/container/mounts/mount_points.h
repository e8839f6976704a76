/* SPDX-License-Identifier: Apache-2.0 */
/* mount_points - folders and files that a container's mounts need to be mounted on. */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_POINTS_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_POINTS_H

struct container_spec;
struct err;

/* Make those that are missing below a mount of @spec that is read-only, in its source: crun does
 * that itself, runc cannot any more when it comes to them. What the source's links say stays in it.
 */
int mount_points_make(const struct container_spec *spec, struct err *err);

#endif
