/* SPDX-License-Identifier: Apache-2.0 */
/*
 * owner - the one answer to "which stack does this named thing belong to?".
 *
 * A volume or a network names its stack by ID. When that stack is removed, it gets the stack's name
 * instead. Releases before OWNER_LEVEL did not do that, so what they left has only its own name to
 * go by. Pure functions; any thread.
 */
#ifndef WHERRY_STORE_OWNER_H
#define WHERRY_STORE_OWNER_H

#include "store/model.h"

/* The project of one-off commands, as the CLI has always sent it. They describe no volumes. */
#define RUN_PROJECT "wherry run"

struct store;

enum {
    OWNER_LEVEL = 11,
};

enum owned_kind {
    OWNED_VOLUME,
    OWNED_NETWORK,
    OWNED_CONFIG,
    OWNED_SECRET,
} WORDS(owned_kind);

struct owner {
    enum {
        OWNER_NONE,    /* there is no such thing */
        OWNER_CLUSTER, /* it was created by hand */
        OWNER_STACK,
        OWNER_UNCLEAR, /* its stack is gone, and its name fits none or several */
    } kind;
    char stack[64]; /* of OWNER_STACK, which may have been removed; else "" */
};

/* Return the owner of the thing of this @kind and @name. */
struct owner owner_of(struct store *store, enum owned_kind kind, const char *name);

/* Return the owner of @volume. */
struct owner owner_of_volume(struct store *store, const struct volume *volume);

/* True if @name has the form of those that @stack creates: "STACK_NAME". */
bool name_is_of_stack(const char *name, const char *stack);

/* True if @name has that form for exactly one stack. */
bool name_is_unambiguous(const char *name);

/* True if @volume belongs to @stack, or its owner is unclear and its name fits. This is no reason
 * to give a token access. */
bool volume_may_be_of_stack(struct store *store, const struct volume *volume, const char *stack);

#endif
