/* SPDX-License-Identifier: Apache-2.0 */
/*
 * refound_offsite - turn a state from an off-site backup into that of a new cluster (part of
 * refound.h).
 *
 * Inside store/ only. It runs while the old nodes and tasks are still in the state.
 *
 * To "refound" is to make the saved state of one cluster the first state of a new one. The
 * successor of an old node is the new node that takes its place. A held restore waits until the
 * nodes of the new cluster have joined.
 */
#ifndef WHERRY_STORE_APPLY_REFOUND_REFOUND_OFFSITE_H
#define WHERRY_STORE_APPLY_REFOUND_REFOUND_OFFSITE_H

#include "base/buf.h"
#include "store/apply/apply.h"
#include "store/apply/refound/refound.h"

/* A list of unique names, for use in a message. */
struct name_list {
    char **names;
    size_t names_n;
};

struct refounding {
    struct apply *apply;
    const struct refound *refound;
    const struct refound_offsite *offsite;
    const struct node *nodes; /* of the old cluster */
    size_t nodes_n;
    const char *renamed_from, *renamed_to; /* NULL: no node has a successor of another name */
    struct name_list unfinished; /* paths of the backups that the old cluster was still restoring */
    struct buf notes;
    struct disk_survey survey;
};

/* Run all steps for the cluster @old with its @nodes. */
int refound_offsite(struct apply *apply, const struct refound *refound, const struct cluster *old,
                    const struct node *nodes, size_t nodes_n, struct err *err);

/* --- refound_offsite.c ------------------------------------------------------------------------ */

/* True when @name is in @list. */
bool name_list_has(const struct name_list *list, const char *name);

/* Add a copy of @name unless it is there. */
void name_list_add(struct name_list *list, const char *name);

/* Free the names, and leave @list empty. */
void name_list_release(struct name_list *list);

/* Unless @list is empty, add the note "@before: NAMES. @after". Frees the names. */
void refounding_note_names(struct refounding *r, struct name_list *list, const char *before,
                           const char *after);

/* Add a held restore of @backup from the item @source to @destination, unless that has one already.
 * @fresh says that the destination has no data yet, so its tasks wait from the start. */
void refounding_add_restore(struct refounding *r, const struct refound_backup *backup,
                            enum offsite_kind kind, const char *source, const char *destination,
                            bool fresh);

/* The backup of @item, or NULL. */
const struct refound_backup *refounding_backup(const struct refounding *r, enum offsite_kind kind,
                                               const char *item);

/* --- refound_placement.c ---------------------------------------------------------------------- */

/* Set renamed_from and renamed_to if exactly one old name is missing and exactly one is new. */
void refounding_match_nodes(struct refounding *r);

/* The name of the node that takes the place of the node @old, or NULL. While the new names are not
 * known, that is @old. */
const char *refounding_successor(const struct refounding *r, const char *old);

/* Let constraints name the successors of the old nodes, and note those that no node will meet. */
void refounding_move_constraints(struct refounding *r);

/* --- refound_data.c --------------------------------------------------------------------------- */

/* Restore what has a backup, and let tasks wait for data that has none. */
void refounding_plan_data(struct refounding *r);

#endif
