/* SPDX-License-Identifier: Apache-2.0 */
/*
 * stack_copy - builds the deploy request that restores one stack from a backup of the
 * cluster's state.
 *
 * A stack that is restored under another name runs beside the original. The request then leaves out
 * everything that could take over the original's traffic or change the original's data. Pure; call
 * it on the thread that owns the backed-up state.
 */
#ifndef WHERRY_NODE_BACKUP_RESTORE_STACK_COPY_H
#define WHERRY_NODE_BACKUP_RESTORE_STACK_COPY_H

#include "cluster/api/api.h"
#include "cluster/pki/seal.h"

struct store;

/* One stack as it was read from the backup, ready to be deployed. */
struct stack_copy {
    /* The specs in this request refer to configs and secrets by name, without a version, as
     * contents_resolve() expects. */
    struct deploy_request deploy;
    /* The configs and secrets that the stack uses but that belong to no stack, with their contents.
     */
    struct content *shared;
    size_t shared_n;
    char **stopped; /* the services that were stopped, named without the stack */
    size_t stopped_n;
    char **notes; /* messages that tell the user what was left out */
    size_t notes_n;
    bool by_deployer; /* a user with the deployer role had deployed the original stack */
} RECORD(stack_copy);

/* Fill the zeroed @ret from the stack @name in @state. The restored stack is named @as. @key
 * decrypts the secrets. If the name changes, scheduled jobs are left out unless @with_jobs is true.
 * Release @ret even after a failure. */
int stack_copy_read(struct store *state, const struct seal_key *key, const char *name,
                    const char *as, bool with_jobs, struct stack_copy *ret, struct err *err);

/* Return the name that the volume, network, config or secret @name of @stack gets in the stack @as.
 * The caller frees the result. */
char *stack_copy_rename(const char *stack, const char *as, const char *name);

/* Overwrite the secrets, and release @copy. */
void stack_copy_wipe(struct stack_copy *copy);

#endif
