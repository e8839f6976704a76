/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_restores - decide which node carries out a restore (offsite.h), and which tasks wait for
 * it.
 *
 * Pure functions; the store's thread.
 *
 * The destination of a restore is the item that it fills (offsite_items.h). A slot is the position
 * of one replica in its service, and a slot volume belongs to it (store/storage/slot_data.h).
 */
#ifndef WHERRY_STORE_OFFSITE_OFFSITE_RESTORES_H
#define WHERRY_STORE_OFFSITE_OFFSITE_RESTORES_H

#include "base/reason.h"
#include "store/offsite/offsite.h"
#include "store/storage/slot_data.h"

struct data_index;

/* "KIND/DESTINATION", as a new string. */
char *offsite_restore_name(enum offsite_kind kind, const char *destination);

/* True until it is DONE or FAILED. */
static inline bool offsite_restore_is_active(const struct offsite_restore *row)
{
    return row->phase < RESTORE_DONE;
}

/* Get the stored row of @destination, and return true if it is active. Release *@ret in
 * either case. */
bool offsite_restore_find_active(struct store *store, enum offsite_kind kind,
                                 const char *destination, struct offsite_restore *ret);

/* True while its destination may be empty or half restored, so that it must not be backed up. */
static inline bool offsite_restore_data_is_incomplete(const struct offsite_restore *row)
{
    return offsite_restore_is_active(row) && (row->fresh || row->phase > RESTORE_FETCHING);
}

struct operation_words {
    const char *noun, *participle; /* "move", "moved" */
    int reason;                    /* of what waits for it */
    int failure_reason;
};

/* Return what messages call the kind of operation that @row is. */
struct operation_words offsite_restore_words(const struct offsite_restore *row);

/* Return where its files come from, for people: "backup 1f2e3d4c". The caller frees it. */
char *offsite_restore_origin(const struct offsite_restore *row);

/* Make @why the last error of @row. */
void offsite_restore_set_error(struct offsite_restore *row, const struct err *why);

/* True when @spec mounts the destination of @row in @slot (0: in any) of a service of @stack. */
bool offsite_restore_is_mounted(const struct offsite_restore *row, const char *stack,
                                const char *service, int64_t slot, const struct spec *spec);

/* True when nothing will happen until a user starts a service or adds a node. */
bool offsite_restore_waits_for_user(struct store *store, const struct offsite_restore *row);

/* True while its node is backing up its destination, which must not change meanwhile. */
bool offsite_restore_awaits_backup(struct store *store, const struct offsite_restore *row);

/* What it is doing, for people: "downloading, 42%". The caller frees it. */
char *offsite_restore_status(struct store *store, const struct offsite_restore *row);

/* --- the node that does it -------------------------------------------------------------------- */

struct restore_place {
    int64_t node_id;    /* 0: none yet */
    bool anywhere;      /* without a node: any node may take it on */
    char *storage;      /* the volume's name on that node */
    int64_t generation; /* of a slot volume */
} RECORD(restore_place);

/* Where the destination of @row is now, or where its first task was placed. */
void offsite_restore_place(struct store *store, const struct offsite_restore *row,
                           struct restore_place *ret);

/* Get the row of the slot that has the volume @item (offsite_items.h). ERR_NOTFOUND. */
int offsite_restore_find_slot(struct store *store, const char *item, struct slot_data *ret);

/* Return the same row from @index, or NULL. */
const struct slot_data *offsite_item_slot(const struct data_index *index, const char *item);

/* Each node has its own volumes of a global service, whose items are "VOLUME@NODE". This returns
 * the volume's name, as a new string. */
char *offsite_item_volume(const char *item);

/* The node in such a destination of @row; borrowed. NULL for any other destination. */
const char *offsite_restore_node_name(const struct offsite_restore *row);

/* True when @item is a slot volume. */
bool offsite_item_is_slot(const char *item);

/* --- the tasks that wait ---------------------------------------------------------------------- */

/*
 * A task waits while something that it mounts, or its image, is not there yet or is being replaced.
 * Until a dump is loaded, the other services of its stack and of its networks wait too, or they
 * would fill an empty database. Only what a loading service depends on may run.
 */
struct restore_waits;

/* Read the rows that decide which tasks wait. Returns NULL when no task has to wait. It is outdated
 * once a restore, a service or a volume changes. */
struct restore_waits *restore_waits_read(struct store *store);

/* Free @waits, which may be NULL. */
void restore_waits_free(struct restore_waits *waits);

enum restore_stage {
    RESTORE_BEFORE_FETCH, /* of its image and files */
    RESTORE_BEFORE_START,
    RESTORE_WHILE_RUNNING, /* it has to stop */
};

/* The restore that @task, which runs @spec, waits for at @stage; borrowed. NULL if there is none,
 * or @waits is NULL. With @id, only that restore counts. */
const struct offsite_restore *restore_waits_find(const struct restore_waits *waits, int64_t id,
                                                 const struct task *task, const struct spec *spec,
                                                 enum restore_stage stage);

/* True if a dump is being loaded into @task, which runs @spec. Its published ports and sites must
 * not lead to it meanwhile, because the load overwrites what clients write. @waits may be NULL. */
bool restore_waits_is_loader(const struct restore_waits *waits, const struct task *task,
                             const struct spec *spec);

#endif
