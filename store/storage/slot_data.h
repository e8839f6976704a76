/* SPDX-License-Identifier: Apache-2.0 */
/*
 * slot_data - record which node holds the "slot volumes" of each replica: its anonymous volumes and
 * the VOLUMEs of its image.
 *
 * A slot is one replica's position in a service; it stays when its task is replaced. A generation
 * is one set of its volumes. A task claims the row when its node reports which generation it uses
 * (struct change_slot_claim).
 *
 * Only a node knows an image's VOLUMEs, so the row is written when a task claims it
 * (node/task/storage/slot_gate.h). It outlives tasks and the service, as the directories do.
 *
 * A slot gets a new generation whenever it changes nodes or is renewed, and the generation is part
 * of the directories' names. So a slot that returns to a node neither uses nor overwrites what it
 * left there. Nodes are known by name, which survives a restore of the cluster.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_STORAGE_SLOT_DATA_H
#define WHERRY_STORE_STORAGE_SLOT_DATA_H

#include "base/record/record.h"

enum {
    SLOT_DATA_LEVEL = 10,
    SLOT_TARGETS_MAX = 512,
    SLOT_RESTART_WAIT_MS = 20000, /* for a node with the data whose daemon may only be restarting */
};

/* One generation of a slot's volumes. */
struct slot_copy {
    char *node;
    int64_t node_joined_ms; /* differs from the node's if another machine has its name now */
    int64_t generation;     /* 0, or the id of the task that began it */
    char **targets;         /* a volume for each of these paths in the container */
    size_t targets_n;
} RECORD(slot_copy);

struct slot_data {
    int64_t id;
    char *name; /* slot_data_name() */
    char *stack;
    char *service;
    int64_t slot; /* 0: of a global service */
    struct slot_copy current;
    struct slot_copy previous; /* what was lost or renewed; without targets: nothing to recover */
    int64_t lost_ms;           /* when a task started without @previous; 0: none, or dismissed */
    /* Tasks of this revision of this service get new volumes; 0: none do. */
    int64_t renew_service_id;
    int64_t renew_revision;
    bool unused; /* its latest task has no slot volumes */
    int64_t created_index;
    int64_t modified_index;
    /* The cluster was restored, and no task has had the data since. None starts without it. */
    bool awaited FIELD(.since = 11);
} RECORD(slot_data);

enum slot_outcome {
    SLOT_KEPT,    /* the task uses the current generation, or there is none yet */
    SLOT_COPIED,  /* it has copied the current generation to its own */
    SLOT_MISSED,  /* the node with the data is lost: it starts without */
    SLOT_RENEWED, /* it starts without, as the user asked */
} WORDS(slot_outcome);

/* A node says that a task's generation is the slot's current one. Refused (ERR_CONFLICT) when the
 * current one is neither that nor @from_generation on @from_node. Other tasks of the slot that
 * were placed for another generation are ended. */
struct change_slot_claim {
    int64_t task_id;
    enum slot_outcome outcome;
    char *from_node;
    int64_t from_generation;
    char **targets; /* SLOT_KEPT: those whose volumes exist now; none: the task has none */
    size_t targets_n;
} RECORD(change_slot_claim);

/* @node has deleted these volumes. Unknown names are fine. */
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

/* What a user does to one slot, or with @slot 0 to all of a service. ERR_NOTFOUND when it applies
 * to none. */
struct change_slot_act {
    char *stack;
    char *service;
    int64_t slot;
    enum slot_action action;
} RECORD(change_slot_act);

/* The row's name, as a new string: "app.db.1", or "app.agent@n2" if @slot is 0. */
char *slot_data_name(const char *stack, const char *service, int64_t slot, const char *node);

/* True when @data has volumes that the slot's tasks mount. */
bool slot_data_is_used(const struct slot_data *data);

/* True when @copy is @generation on @node. */
bool slot_copy_is(const struct slot_copy *copy, const char *node, int64_t generation);

/* True when @copy has a volume for @target. */
bool slot_copy_has(const struct slot_copy *copy, const char *target);

/* The name of a slot volume, as a new string: "_app.db.1.data-3fa2c19b07de", with ".GENERATION"
 * unless that is 0. No volume of a stack may begin with '_', so no other service can mount it. */
char *slot_volume_name(const char *stack, const char *service, int64_t slot, int64_t generation,
                       const char *target);

/* True for the names that slot_volume_name() makes. */
bool slot_volume_is_name(const char *name);

/* The slot that volume @name belongs to if it is one of this service, else -1. Long names are
 * shortened, so more than one service may match. */
int64_t slot_volume_slot(const char *name, const char *stack, const char *service);

/* The target of @copy, one of @data, whose volume is @name; NULL if there is none. Borrowed. */
const char *slot_copy_target(const struct slot_data *data, const struct slot_copy *copy,
                             const char *name);

#endif
