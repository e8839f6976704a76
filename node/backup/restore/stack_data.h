/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_data - plans the restores of a stack's images, volumes and changed project
 * files, when the stack is deployed from a backup (stack_copy.h). Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_STACK_DATA_H
#define WHERRY_NODE_BACKUP_RESTORE_STACK_DATA_H

#include "node/backup/restore/backup_search.h"
#include "node/backup/restore/stack_copy.h"

/* The input of stack_data_plan(). All pointers are borrowed. */
struct stack_data {
    struct store *state;                /* the cluster state from the backup */
    struct store *now;                  /* the current cluster state */
    const struct backup_search *search; /* the search that found the backup of @state */
    const struct stack_restore_request *request;
};

/* Add the stack's restores to @change, and notes for the user to @copy. The restores do not start
 * until the stack is deployed. */
void stack_data_plan(const struct stack_data *data, struct stack_copy *copy,
                     struct change_offsite_restore *change);

#endif
