/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_mounts - the slot volumes of one container on this node's disk (store/storage/slot_data.h).
 *
 * An image's VOLUME gets a volume unless a mount covers it, also one further up: that already holds
 * the data. Jobs and standalone containers have no slot to keep anything for, so their volumes are
 * named after the container and removed with it. So are the VOLUMEs of a service that asks for
 * fresh ones.
 *
 * Releases up to 0.9.0 left a VOLUME in the writable layer and named anonymous volumes after the
 * task. Such a "legacy" container runs on as it is, and its data is rescued when it is removed.
 *
 * Blocking, except slot_owner_of(); any thread.
 *
 * A "slot" is the place of one replica in a service. Its volumes outlive each task, and are the
 * anonymous volumes and the VOLUMEs of the image. Their names contain a "generation", which changes
 * when the slot moves to another node or is renewed.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_MOUNTS_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_MOUNTS_H

#include "store/model.h"
#include "store/storage/slot_data.h"

struct container_spec;
struct err;
struct runtime;

/* Whose volumes they are. Zeroed: the container's own. */
struct slot_owner {
    bool kept;
    bool fresh; /* those of the image's VOLUMEs are the container's own all the same */
    char stack[64];
    char service[64];
    int64_t slot; /* 0: of a global service */
    int64_t generation;
};

/* What a container has. Release it with slot_mounts_release(). */
struct slot_mounts {
    char **targets; /* of slot volumes, or of what becomes one when it is rescued */
    size_t targets_n;
    bool legacy;
    bool has_own; /* it mounts volumes that are removed with it */
};

/* The owner of the volumes of @task, which runs @spec. */
struct slot_owner slot_owner_of(const struct task *task, const struct spec *spec);

/* The name of the slot volume at @target, as a new string. */
char *slot_owner_volume(const struct slot_owner *owner, const char *target);

/* Give the mounts of @spec that have no source their slot volumes, and append those of its image.
 * No directory is created. */
int slot_mounts_add(struct runtime *rt, const struct slot_owner *owner, struct container_spec *spec,
                    struct err *err);

/* Read what container @id has. */
int slot_mounts_read(struct runtime *rt, const struct slot_owner *owner, const char *id,
                     struct slot_mounts *ret_mounts, struct err *err);

/* Free what @mounts holds and zero it. */
void slot_mounts_release(struct slot_mounts *mounts);

/* Create the volumes of container @id before it starts. ERR_BUSY while another container writes to
 * one, or still has its data. */
int slot_mounts_prepare(struct runtime *rt, const struct slot_owner *owner, const char *id,
                        struct err *err);

/* ERR_BUSY while a container other than @id writes to a slot volume of @owner: one at a path, or
 * one of the per-replica @volumes, which may be NULL. Companions do not count for those. */
int slot_mounts_check_alone(struct runtime *rt, const struct slot_owner *owner,
                            const struct stateful *volumes, const char *id, struct err *err);

/* Record the owner of legacy container @id, in case its task is forgotten before its removal. */
int slot_mounts_note(struct runtime *rt, const struct slot_owner *owner, const char *id,
                     struct err *err);

/* Kill container @id if it is a legacy one, and move its data into slot volumes. Without @owner,
 * the one that was noted counts, and else the data is kept in anonymous volumes. After a failure
 * the container must not be removed. Safe to repeat. */
int slot_mounts_rescue(struct runtime *rt, const struct slot_owner *owner, const char *id,
                       struct err *err);

/* Remove the volumes that slot_mounts_add() gave container @id as its own. */
int slot_mounts_remove_own(struct runtime *rt, const char *id, struct err *err);

#endif
