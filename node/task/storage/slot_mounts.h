/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_mounts - the slot volumes of one container on this node's disk
 * (store/storage/slot_data.h).
 *
 * Each VOLUME of an image gets a volume, unless its path or a parent directory is already a mount,
 * which then holds the data. Jobs and standalone containers have no slot, so their volumes are
 * named after the container and removed with it. The same goes for the VOLUMEs of a service that
 * asks for fresh volumes.
 *
 * Releases up to 0.9.0 left a VOLUME in the writable layer and named anonymous volumes after the
 * task. Such a "legacy" container keeps running as it is. Its data is "rescued" (moved into
 * volumes) when the container is removed.
 *
 * Blocking, except slot_owner_of(); any thread.
 *
 * A "slot" is the place of one replica in a service. Its volumes outlive each task, and are the
 * anonymous volumes and the VOLUMEs of the image. Their names contain a "generation", which changes
 * when the slot moves to another node or when a user asks for empty volumes. The "owner" (struct
 * slot_owner) names one slot and generation.
 */
#ifndef WHERRY_NODE_TASK_STORAGE_SLOT_MOUNTS_H
#define WHERRY_NODE_TASK_STORAGE_SLOT_MOUNTS_H

#include "store/model.h"
#include "store/storage/slot_data.h"

struct container_spec;
struct err;
struct runtime;

/* The slot that a container's volumes belong to. If it is zeroed, they belong to the container. */
struct slot_owner {
    bool kept;  /* the volumes belong to the slot, and outlive the container */
    bool fresh; /* even with @kept, the image's VOLUMEs belong to the container */
    char stack[64];
    char service[64];
    int64_t slot; /* the replica's number; 0 for a global service */
    int64_t generation;
};

/* The slot volumes that a container mounts. Release it with slot_mounts_release(). */
struct slot_mounts {
    /* The mount paths of the slot volumes, including the paths whose data becomes a slot volume
     * when it is rescued. */
    char **targets;
    size_t targets_n;
    bool legacy;  /* it is a legacy container, whose data has yet to be rescued */
    bool has_own; /* the container mounts volumes that are removed with it */
};

/* Return the owner of the volumes of @task, which runs @spec. */
struct slot_owner slot_owner_of(const struct task *task, const struct spec *spec);

/* Return the name of the slot volume of @owner that is mounted at @target, as a new string. */
char *slot_owner_volume(const struct slot_owner *owner, const char *target);

/* Set the source of each mount of @spec that has none to its slot volume, and append mounts for the
 * VOLUMEs of the image. No directory is created. */
int slot_mounts_add(struct runtime *rt, const struct slot_owner *owner, struct container_spec *spec,
                    struct err *err);

/* Read which slot volumes container @id mounts into @ret_mounts. */
int slot_mounts_read(struct runtime *rt, const struct slot_owner *owner, const char *id,
                     struct slot_mounts *ret_mounts, struct err *err);

/* Free what @mounts holds and zero it. */
void slot_mounts_release(struct slot_mounts *mounts);

/* Create the volumes of container @id before it starts. Returns ERR_BUSY while another container
 * writes to one of these volumes, or is a legacy container that still holds the slot's data. */
int slot_mounts_prepare(struct runtime *rt, const struct slot_owner *owner, const char *id,
                        struct err *err);

/* Returns ERR_BUSY while a container other than @id writes to a slot volume of @owner. This covers
 * the volumes that are identified by their mount path, and the per-replica @volumes, which may be
 * NULL. Sidecars, which share another container's network, may write to the per-replica volumes. */
int slot_mounts_check_alone(struct runtime *rt, const struct slot_owner *owner,
                            const struct stateful *volumes, const char *id, struct err *err);

/* Record the owner of legacy container @id, in case its task is forgotten before its removal. */
int slot_mounts_note(struct runtime *rt, const struct slot_owner *owner, const char *id,
                     struct err *err);

/* Kill container @id if it is a legacy one, and move its data into slot volumes. If @owner is NULL,
 * the owner that slot_mounts_note() recorded is used. If none was recorded, the data is kept in
 * anonymous volumes. After a failure the container must not be removed. Safe to repeat. */
int slot_mounts_rescue(struct runtime *rt, const struct slot_owner *owner, const char *id,
                       struct err *err);

/* Remove the volumes that slot_mounts_add() gave container @id as its own. */
int slot_mounts_remove_own(struct runtime *rt, const char *id, struct err *err);

#endif
