/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_data_restores - the restores that go with the deploy of a stack from a backup
 * (stack_from_backup.h): its images, volumes and changed files. Loop thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_STACK_DATA_RESTORES_H
#define WHERRY_NODE_BACKUP_RESTORE_STACK_DATA_RESTORES_H

#include "node/backup/restore/backup_search.h"
#include "node/backup/restore/stack_from_backup.h"

/* Everything is borrowed. */
struct stack_data {
    struct store *state;                /* that was backed up */
    struct store *now;                  /* the cluster's */
    const struct backup_search *search; /* that has found @state */
    const struct stack_restore_request *request;
};

/* Add the restores to @change, and notes to @copy. They are held until the stack is deployed. */
void stack_data_plan(const struct stack_data *data, struct stack_copy *copy,
                     struct change_offsite_restore *change);

#endif
