/* SPDX-License-Identifier: Apache-2.0 */
/* mount_points - create the directories and files that a container's mounts are mounted on. */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_POINTS_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_MOUNT_POINTS_H

struct container_spec;
struct err;

/* Create the missing mount points that lie inside a read-only mount of @spec, in that mount's
 * source directory. crun creates them itself, but runc tries only after the mount has become
 * read-only. Symlinks cannot lead out of the source directory. */
int mount_points_make(const struct container_spec *spec, struct err *err);

#endif
