/* SPDX-License-Identifier: Apache-2.0 */
/*
 * subpath - safely mount a path inside a directory that containers can write to.
 *
 * A container that shares a volume can replace a subpath with a symlink to a host directory at any
 * moment, so such a source is never mounted by its path. Instead it is opened beneath its "base",
 * the trusted directory that contains it, such as the top of the volume. The container's supervisor
 * (its shim) mounts that descriptor in its own private mount namespace, and the OCI runtime uses
 * that mount. Nothing is mounted on the host. Blocking; any thread.
 *
 * A volume that is a mount of its own, such as an NFS share, is opened in the same way. Otherwise,
 * if a disk were mounted over the volumes directory while a container starts, the volume's path
 * would lead to an empty mount point.
 */
#ifndef WHERRY_RUNTIME_CONTAINER_MOUNTS_SUBPATH_H
#define WHERRY_RUNTIME_CONTAINER_MOUNTS_SUBPATH_H

struct container_mount;
struct container_spec;
struct err;
struct runtime;

/* Return the path of the marker file that exists while the volume @name is a mount of its own. The
 * caller frees the path. */
char *subpath_mount_note(const struct runtime *rt, const char *name);

/* Set the base of each mount of @spec that is inside a volume, a scratch directory or a copy of
 * deployed files. Stored specs do not include these bases, and specs stored by earlier releases
 * have no bases at all. */
void subpath_find_bases(const struct runtime *rt, struct container_spec *spec);

/* Give a base to each mount of @spec that shows the cgroup hierarchy @hidden, which may be NULL.
 * The shim then takes those mounts before it hides the hierarchy from the OCI runtime. */
void subpath_keep_hierarchy(const char *hidden, struct container_spec *spec);

/* Open the source of @mount with O_PATH. Returns the descriptor, or a negative code: ERR_DENIED if
 * a link leads out of its base, ERR_UNAVAILABLE if its volume is no longer mounted. */
int subpath_open(const struct container_mount *mount, struct err *err);

/* Change the source of the mount at @target to @source in the stored spec of container @id,
 * durably. The change applies from the next start. Nothing is written if the mount already has this
 * source, or if @source is not inside the mount's base. */
int subpath_set_source(const struct runtime *rt, const char *id, const char *target,
                       const char *source, struct err *err);

/* Write the file SHIM_FILE_SUBPATHS into @state_dir, to tell the shim which subpaths of @spec to
 * mount. If there are none, remove the file. */
int subpath_write_list(const struct container_spec *spec, const char *state_dir, struct err *err);

#endif
