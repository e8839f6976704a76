/* SPDX-License-Identifier: Apache-2.0 */
/*
 * data_operation - decide which node carries out a restore, a move or an import of data
 * (offsite.h), and which tasks wait for it.
 *
 * Pure functions; the store's thread.
 *
 * An operation fills one volume, project file or image, which is its "destination". It is "fresh"
 * if its destination had no data before. A slot is the position of one replica in its service, and
 * a slot volume is a volume of that one replica (store/storage/slot_data.h).
 */
#ifndef WHERRY_STORE_OFFSITE_DATA_OPERATION_H
#define WHERRY_STORE_OFFSITE_DATA_OPERATION_H

#include "base/reason.h"
#include "store/offsite/offsite.h"
#include "store/storage/slot_data.h"

struct data_index;

/* Return the name of a restore's row, "KIND/DESTINATION", as a new string. */
char *data_operation_name(enum offsite_kind kind, const char *destination);

/* Return true until the restore @row is DONE or FAILED. */
static inline bool data_operation_is_active(const struct data_operation *row)
{
    return row->phase < RESTORE_DONE;
}

/* Read the restore of @destination into *@ret, and return true if it exists and is active. The
 * caller releases *@ret in either case. */
bool data_operation_find_active(struct store *store, enum offsite_kind kind,
                                const char *destination, struct data_operation *ret);

/* Return true while the destination of @row may be empty or half restored, so that it must not be
 * backed up. */
static inline bool data_operation_data_is_incomplete(const struct data_operation *row)
{
    return data_operation_is_active(row) && (row->fresh || row->phase > RESTORE_FETCHING);
}

/* Return true if @row belongs to a rollback that is still to be applied. Then it stays in FETCHING,
 * at 100 percent, until the other restores of the rollback have got that far. */
static inline bool data_operation_awaits_rollback(const struct data_operation *row)
{
    return row->rollback.to != 0 && !row->rollback.is_applied;
}

struct operation_words {
    const char *noun, *participle; /* "move", "moved" */
    int reason;         /* the reason code of a task or request that waits for the operation */
    int failure_reason; /* the reason code if the operation fails */
};

/* Return the words and reason codes that messages use for @row, which is a restore, a move or a
 * conversion. */
struct operation_words data_operation_words(const struct data_operation *row);

/* Describe where the files of @row come from, such as "backup 1f2e3d4c". The caller frees the text.
 */
char *data_operation_origin(const struct data_operation *row);

/* Make @why the last error of @row. */
void data_operation_set_error(struct data_operation *row, const struct err *why);

/* Return true if the replica in @slot of the service @stack.@service, which runs @spec, mounts the
 * destination of @row. A @slot of 0 means any replica. */
bool data_operation_is_mounted(const struct data_operation *row, const char *stack,
                               const char *service, int64_t slot, const struct spec *spec);

/* Return true if @row cannot make progress until a user starts a service or adds a node. */
bool data_operation_waits_for_user(struct store *store, const struct data_operation *row);

/* Return true while the node of @row is backing up the destination, which must not change during
 * the backup. */
bool data_operation_awaits_backup(struct store *store, const struct data_operation *row);

/* Describe what the restore @row is doing, such as "downloading, 42%". The caller frees the text.
 */
char *data_operation_status(struct store *store, const struct data_operation *row);

/* --- the node that carries out a restore ------------------------------------------------------ */

struct restore_place {
    int64_t node_id;    /* 0: none yet */
    bool anywhere;      /* @node_id is 0, and any node may take on the restore */
    char *storage;      /* the volume's name on that node */
    int64_t generation; /* for a slot volume: the number at the end of its name */
} RECORD(restore_place);

/* Fill @ret with the node and volume that @row has to fill. That is where the destination is now,
 * or else where the first task that mounts it was placed. */
void data_operation_place(struct store *store, const struct data_operation *row,
                          struct restore_place *ret);

/* Get the row of the slot that has the volume @item (offsite_items.h). Returns ERR_NOTFOUND if no
 * slot has it. */
int data_operation_find_slot(struct store *store, const char *item, struct slot_data *ret);

/* Look up the slot that has the volume @item in @index. Returns its row, or NULL. */
const struct slot_data *offsite_item_slot(const struct data_index *index, const char *item);

/* Return the volume name of @item, without any "@NODE" suffix, as a new string. The volumes of a
 * global service have that suffix, because each node has its own. */
char *offsite_item_volume(const char *item);

/* If the destination of @row is "VOLUME@NODE", return NODE, which is borrowed. Otherwise return
 * NULL. */
const char *data_operation_node_name(const struct data_operation *row);

/* True when @item is a slot volume. */
bool offsite_item_is_slot(const char *item);

/* --- the tasks that wait ---------------------------------------------------------------------- */

/*
 * A task waits while something that it mounts, or its image, is not there yet or is being replaced.
 * While a service has yet to load a database dump, the other services of its stack and of its
 * networks wait too, so that they do not write to an empty database. Only the services that it
 * depends on may run. The restores of a rollback make their whole stack wait in the same way.
 */
struct restore_waits;

/* Read the rows that decide which tasks wait. Returns NULL when no task has to wait. The result is
 * outdated once a restore, a service or a volume changes. */
struct restore_waits *restore_waits_read(struct store *store);

/* Free @waits, which may be NULL. */
void restore_waits_free(struct restore_waits *waits);

enum restore_stage {
    RESTORE_BEFORE_FETCH,  /* the task is about to fetch its image and files */
    RESTORE_BEFORE_START,  /* the task is about to start */
    RESTORE_WHILE_RUNNING, /* the task runs, and has to stop if a restore is found */
};

/* Return the restore that @task, which runs @spec, has to wait for at @stage. The result is
 * borrowed. Returns NULL if there is none, or if @waits is NULL. If @id is not 0, only the restore
 * with that ID is considered. */
const struct data_operation *restore_waits_find(const struct restore_waits *waits, int64_t id,
                                                const struct task *task, const struct spec *spec,
                                                enum restore_stage stage);

/* True if a dump is being loaded into @task, which runs @spec. Published ports and sites must not
 * send clients to the task meanwhile, because the load overwrites what clients write. @waits may be
 * NULL. */
bool restore_waits_is_loader(const struct restore_waits *waits, const struct task *task,
                             const struct spec *spec);

#endif
