/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_from_backup - builds the deploy request that restores one stack from a backup of the
 * cluster's state.
 *
 * Under another name the stack runs beside the original, so it gets nothing through which it could
 * take the original's traffic or change its data. Pure; the thread of the state.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_STACK_FROM_BACKUP_H
#define WHERRY_NODE_BACKUP_RESTORE_STACK_FROM_BACKUP_H

#include "cluster/api/api.h"
#include "cluster/pki/seal.h"

struct store;

struct stack_copy {
    /* Its specs name configs and secrets by base, as contents_resolve() expects. */
    struct deploy_request deploy;
    /* The standalone configs and secrets that it uses, with their contents. */
    struct content *shared;
    size_t shared_n;
    char **stopped; /* services, by their short names */
    size_t stopped_n;
    char **notes; /* what was left out */
    size_t notes_n;
    bool by_deployer; /* as in struct stack */
} RECORD(stack_copy);

/* Fill @ret, which is zeroed, from stack @name of @state, to be called @as. @key opens its secrets.
 * Release @ret also after a failure. */
int stack_copy_read(struct store *state, const struct seal_key *key, const char *name,
                    const char *as, bool with_jobs, struct stack_copy *ret, struct err *err);

/* The name of the volume, network, config or secret @name of @stack in the stack @as. Free it. */
char *stack_copy_rename(const char *stack, const char *as, const char *name);

/* Overwrite the secrets, and release @copy. */
void stack_copy_wipe(struct stack_copy *copy);

#endif
