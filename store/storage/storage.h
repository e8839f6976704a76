/* SPDX-License-Identifier: Apache-2.0 */
/*
 * storage - the classes of storage that a task can mount.
 *
 * Placement, planned moves, plans and status all decide by a mount's class, so that they agree on
 * what has to be kept. docs/guides/volumes.md describes the classes for users.
 *
 * Pure functions; any thread.
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. A home is a
 * node that holds the data, so that the tasks which use it run there.
 */
#ifndef WHERRY_STORE_STORAGE_STORAGE_H
#define WHERRY_STORE_STORAGE_STORAGE_H

#include "store/model.h"

enum storage_class {
    STORAGE_VOLUME, /* a named volume or a writable project directory: it has a home node */
    STORAGE_HOST,   /* an absolute path on the task's node */
    STORAGE_SLOT,   /* an anonymous volume: it belongs to the task's slot */
    STORAGE_REMOTE, /* a volume on a file server, which every node can mount */
    STORAGE_MEMORY, /* a tmpfs volume: each node has its own, and nothing in it lasts */
    STORAGE_COPY,   /* files from the project, copied to every node that runs a task */
};

/* Return the class of the named volume @volume: STORAGE_VOLUME, STORAGE_REMOTE or STORAGE_MEMORY.
 */
enum storage_class storage_of_volume(const struct volume *volume);

/* Return the class of @mount. @volume is the named volume that it mounts. If @volume is NULL, any
 * named volume counts as STORAGE_VOLUME. */
enum storage_class storage_of_mount(const struct mount_spec *mount, const struct volume *volume);

/* True when a task of @spec can write to a volume or to data at a host path. */
bool spec_writes_storage(const struct spec *spec);

/* Return true if @spec is that of a job or a sidecar, which share their storage on purpose. */
bool spec_shares_storage(const struct spec *spec);

/* Return where the files of @volume are, as a new string: its storage_key_of_volume(), or else its
 * share (share.h). Return NULL if it has neither. */
char *storage_locate(const struct volume *volume);

/* Looks up volumes, because one may be a directory of its node or of a file server under another
 * name. @locate returns storage_locate() of the volume @name, or NULL if there is none. */
struct volume_finder {
    char *(*locate)(const void *arg, const char *name);
    const void *arg;
};

/* If tasks of both @a and @b can write to the same storage, return its name for a message ("volume
 * app_data", a host path or a share) as a new string. Otherwise return NULL. */
char *storage_written_by_both(struct volume_finder volumes, const struct spec *a,
                              const struct spec *b);

/* Like storage_written_by_both(), but a host path does not match a directory inside it. */
char *storage_same_written_by_both(struct volume_finder volumes, const struct spec *a,
                                   const struct spec *b);

/* Return true if the volumes @a and @b have the same driver options "type", "device" and "o". Unset
 * options count as equal. */
bool storage_same_mount(const struct volume *a, const struct volume *b);

/* Return the key under which a node remembers that the storage of @mount has held data
 * (storage_mark.h). For a host path, a project directory or a volume that binds a directory,
 * the key is the absolute path. For other volumes it is the volume's name. Returns NULL for storage
 * that is not tracked in this way. The caller frees the key. */
char *storage_key(const struct mount_spec *mount, const struct volume *volume);

/* Like storage_key(), for the named volume @volume. */
char *storage_key_of_volume(const struct volume *volume);

/* Like storage_key(), for the host path @path. */
char *storage_key_of_path(const char *path);

/* True for the name of a volume that a node has made for one container: "t42-0" or "c-web-0". */
bool storage_is_container_volume(const char *name);

/* True for a key in a directory that the system empties when it boots, such as /tmp. */
bool storage_key_is_temporary(const char *key);

#endif
