/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_data - record which node holds the "slot volumes" of each replica: its
 * anonymous volumes, the VOLUMEs of its image, and its per-replica volumes (per_replica.h).
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. Each slot with
 * such volumes has one row, a struct slot_data. A generation is one set of the slot's volumes, and
 * struct slot_copy describes it. A task claims the row when its node reports which generation it
 * uses (struct change_slot_claim).
 *
 * Only a node knows an image's VOLUMEs, so the row is written when a task claims it
 * (node/task/storage/slot_gate.h). The row outlives the tasks and the service, as the volumes'
 * directories do.
 *
 * A slot gets a new generation whenever it changes nodes or is renewed (given empty volumes at a
 * user's request), and the generation is part of the directories' names. So a slot that returns to
 * a node neither uses nor overwrites what it left there. Nodes are known by name, which survives a
 * restore of the cluster.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_SLOT_DATA_H
#define WHERRY_STORE_STORAGE_SLOT_DATA_H

#include "base/record/record.h"

enum {
    SLOT_DATA_LEVEL = 10,   /* the cluster feature level that these rows require */
    SLOT_TARGETS_MAX = 512, /* volumes of one slot */
    /* How long to wait for the node with the data, in case its daemon is only restarting. */
    SLOT_RESTART_WAIT_MS = 20000,
};

/* One generation of a slot's volumes. */
struct slot_copy {
    char *node;
    /* When the node joined, which tells it from a later machine of the same name. */
    int64_t node_joined_ms;
    int64_t generation; /* 0, or the ID of the task that created this generation */
    char **targets;     /* each volume's path in the container, or its per-replica name */
    size_t targets_n;
} RECORD(slot_copy);

struct slot_data {
    int64_t id;
    char *name; /* slot_data_name() */
    char *stack;
    char *service;
    int64_t slot; /* 0 for a global service */
    struct slot_copy current;
    /* The generation that was lost or renewed. If it has no targets, there is nothing to recover.
     */
    struct slot_copy previous;
    /* When a task started without the data in @previous. It is 0 if no data was lost, or if a user
     * dismissed the loss. */
    int64_t lost_ms;
    /* Tasks of the revision @renew_revision of the service @renew_service_id get new, empty
     * volumes. 0 means that no renewal is requested. */
    int64_t renew_service_id;
    int64_t renew_revision;
    bool unused; /* the slot's latest task has no slot volumes */
    int64_t created_index;
    int64_t modified_index;
    /* The cluster was restored, and no task has had the slot's data since. No task starts in the
     * slot without that data. */
    bool awaited FIELD(.since = 11);
    /* The cluster was restored from a file. A generation from @unknown_first to @unknown_last was
     * begun by the old cluster after it had saved that file, so it has newer data. */
    int64_t unknown_first FIELD(.since = 12);
    int64_t unknown_last FIELD(.since = 12);
} RECORD(slot_data);

enum slot_outcome {
    SLOT_KEPT,    /* the task uses the current generation, or there is none yet */
    SLOT_COPIED,  /* the task has copied the current generation into a new generation */
    SLOT_MISSED,  /* the task starts empty, because the node with the data is lost */
    SLOT_RENEWED, /* the task starts empty, because the user asked for that */
} WORDS(slot_outcome);

/* A node makes the generation of the task @task_id the current generation of its slot. Fails with
 * ERR_CONFLICT unless the current generation is already the task's, or is @from_generation on
 * @from_node. Other tasks of the slot that were placed for another generation are ended. */
struct change_slot_claim {
    int64_t task_id;
    enum slot_outcome outcome;
    char *from_node;
    int64_t from_generation;
    /* For SLOT_KEPT: the paths whose volumes exist now. Empty if the task has no slot volumes. */
    char **targets;
    size_t targets_n;
} RECORD(change_slot_claim);

/* Record that @node has deleted these volumes. Unknown names are ignored. */
struct change_slot_forget {
    char *node;
    char **volumes;
    size_t volumes_n;
} RECORD(change_slot_forget);

enum slot_action {
    SLOT_RECOVER, /* exchange the previous generation with the current one, and replace the task */
    SLOT_DISMISS, /* stop reporting the loss */
    SLOT_RENEW,   /* replace the task with one that has new volumes */
} WORDS(slot_action);

/* A user applies @action to one slot, or to all slots of the service if @slot is 0. Fails with
 * ERR_NOTFOUND if the action applies to no slot. */
struct change_slot_act {
    char *stack;
    char *service;
    int64_t slot;
    enum slot_action action;
} RECORD(change_slot_act);

/* Return the name of a slot's row as a new string: "app.db.1", or "app.agent@n2" if @slot is 0. */
char *slot_data_name(const char *stack, const char *service, int64_t slot, const char *node);

/* True when @data has volumes that the slot's tasks mount. */
bool slot_data_is_used(const struct slot_data *data);

/* Return true if @generation of @data is newer than the file that the cluster was restored from. */
bool slot_data_predates(const struct slot_data *data, int64_t generation);

/* True when @copy is @generation on @node. */
bool slot_copy_is(const struct slot_copy *copy, const char *node, int64_t generation);

/* True when @copy has a volume for @target. */
bool slot_copy_has(const struct slot_copy *copy, const char *target);

/* Return the name of a slot volume as a new string, such as "_app.db.1.data-3fa2c19b07de". Unless
 * @generation is 0, ".GENERATION" is appended. No volume of a stack may begin with '_', so no other
 * service can mount it. */
char *slot_volume_name(const char *stack, const char *service, int64_t slot, int64_t generation,
                       const char *target);

/* True for the names that slot_volume_name() makes. */
bool slot_volume_is_name(const char *name);

/* Return the stack of the slot volume @name as a new string. Returns NULL if it is none, or if the
 * stack's name may have been shortened. */
char *slot_volume_stack(const char *name);

/* Return the slot that the volume @name belongs to, or -1 if it is not a slot volume of
 * @stack.@service. Long stack and service names are shortened in volume names, so more than one
 * service may match. */
int64_t slot_volume_slot(const char *name, const char *stack, const char *service);

/* Return the entry of @copy->targets whose volume is called @name, or NULL. @copy is a generation
 * of @data. The result is borrowed. */
const char *slot_copy_target(const struct slot_data *data, const struct slot_copy *copy,
                             const char *name);

#endif
