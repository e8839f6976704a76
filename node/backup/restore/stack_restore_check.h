/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_restore_check - find out for a dry run whether a stack's volumes can be restored on the
 * nodes that would get them. Each node checks its own disks. Blocking; any thread.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_STACK_RESTORE_CHECK_H
#define WHERRY_NODE_BACKUP_RESTORE_STACK_RESTORE_CHECK_H

#include "node/backup/restore/backup_search.h"

struct runtime;

struct stack_restore_check {
    struct runtime *rt;
    int64_t node_id; /* this node */
    /* A copy of the state with the stack's restores and its deploy, and with its tasks placed. */
    struct store *foreseen;
    const struct change_offsite_restore *restores;
    const struct backup_search *search; /* that has found their snapshots */
    /* The result: the other nodes that would get volumes. The caller frees it. */
    int64_t *others;
    size_t others_n;
};

/* Fail if a volume that this node would get cannot be replaced, or if they do not all fit. This
 * changes nothing on the node. */
int stack_restore_check_run(struct stack_restore_check *c, struct err *err);

#endif
