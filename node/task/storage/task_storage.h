/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_storage - keeps a container from starting on a volume or host path that has lost its
 * data (runtime/volume/storage_identity.h).
 *
 * The list of mounts is read from the cluster's state on the loop thread, and then used on a worker
 * thread.
 *
 * The "identity" of a volume or host path is this node's record of which directory it is and
 * whether it has held data. Call task_storage_read(), then task_storage_check(), and
 * task_storage_note() just before the start.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_TASK_STORAGE_H
#define WHERRY_NODE_TASK_STORAGE_TASK_STORAGE_H

#include "runtime/volume/storage_identity.h"
#include "store/model.h"

struct daemon;

/* A volume or host path that the task mounts. */
struct stored_mount {
    struct storage_use use; /* which volume or host path it is, and how to check it */
    char *subpath;          /* the directory in it that is mounted; "" for all of it */
    char *target;           /* the path in the container; "" if only an init container mounts it */
    /* Set for a host path of a container that is removed when it exits. Such a path is often a
     * build's output, which users delete between runs, so it is checked but gets no record. */
    bool check_only;
};

/* The mounts of one task that are checked. */
struct task_storage {
    struct stored_mount *mounts;
    size_t mounts_n;
};

/* Fill @ret with the mounts of @spec that have an identity. Set @has_run if the container has been
 * started before, and @waits if it is already waiting for its storage. Loop thread. */
void task_storage_read(struct daemon *d, const struct spec *spec, bool has_run, bool waits,
                       struct task_storage *ret);

/* Add the volume or host path that @key names to @storage. Takes ownership of @key. Returns the new
 * element. */
struct stored_mount *task_storage_add(struct task_storage *storage, char *key);

/* Free what @storage owns. */
void task_storage_release(struct task_storage *storage);

/* Fail if a mount has lost its data, as storage_identity_check() decides. Call it before anything
 * creates or fills a mount. Blocking. */
int task_storage_check(const struct runtime *rt, const struct task_storage *storage,
                       struct err *err);

/* Record what is at each mount that is not check_only, with storage_identity_note(). Call it just
 * before the container starts. Blocking. */
void task_storage_note(const struct runtime *rt, const struct task_storage *storage);

#endif
