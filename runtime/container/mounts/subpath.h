/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subpath - safely mount a path inside a directory that containers can write to.
 *
 * A container that shares a volume can replace a subpath with a link to a host directory at any
 * moment, so such a source is never used by its path. It is opened beneath its base, and the OCI
 * runtime gets a mount of that descriptor, which the shim attaches in its private mount namespace
 * (SHIM_FILE_SUBPATHS). Nothing is mounted on the host. Blocking; any thread.
 *
 * A volume that is a mount of its own, such as an NFS share, is opened in the same way. If a disk
 * is mounted over the volumes while a container starts, its path leads to an empty mount point.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SUBPATH_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SUBPATH_H

struct container_mount;
struct container_spec;
struct err;
struct runtime;

/* The file that exists while the volume @name is a mount of its own. The caller frees it. */
char *subpath_mount_note(const struct runtime *rt, const char *name);

/* Set the base of each mount of @spec that is inside a volume, a scratch directory or a copy of
 * deployed files. Records do not store these, and those of earlier releases have no base at all. */
void subpath_find_bases(const struct runtime *rt, struct container_spec *spec);

/* Open the source of @mount with O_PATH. Returns the descriptor, or a negative code: ERR_DENIED if
 * a link leads out of its base, ERR_UNAVAILABLE if its volume is no longer mounted. */
int subpath_open(const struct container_mount *mount, struct err *err);

/* Make @source the source of the mount at @target for the next runs of container @id, durably.
 * Nothing is written if it is the source already, or if the mount has no base that contains it. */
int subpath_set_source(const struct runtime *rt, const char *id, const char *target,
                       const char *source, struct err *err);

/* Write SHIM_FILE_SUBPATHS for @spec into @state_dir, or remove it. */
int subpath_write_list(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
