/* SPDX-License-Identifier: Apache-2.0 */
/*
 * task_storage - the mounts of a container that have an identity
 * (runtime/volume/data_loss_guard.h).
 *
 * The list is read from the state on the loop, and then used by a job.
 *
 * The "identity" of a volume or host path is this node's record of which directory it is and
 * whether it has held data. Call task_storage_read(), then task_storage_check(), and
 * task_storage_note() just before the start.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_TASK_STORAGE_H
#define WHERRY_NODE_TASK_STORAGE_TASK_STORAGE_H

#include "runtime/volume/data_loss_guard.h"
#include "store/model.h"

struct daemon;

struct stored_mount {
    struct storage_use use;
    char *subpath;
    char *target; /* "": only an init container mounts it */
    /* A host path of a container that is removed when it exits. That is often a build's output,
     * which users delete between runs, so it is checked but gets no record. */
    bool check_only;
};

struct task_storage {
    struct stored_mount *mounts;
    size_t mounts_n;
};

/* Fill @ret with those mounts of @spec. @has_run: the container has been started before. @waits: it
 * is waiting for its storage. Loop thread. */
void task_storage_read(struct daemon *d, const struct spec *spec, bool has_run, bool waits,
                       struct task_storage *ret);

/* Add the storage @key, which is taken over, to @storage. Returns the new element. */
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
