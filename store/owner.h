/* SPDX-License-Identifier: Apache-2.0 */
/*
 * owner - find the stack that owns a volume, network, secret, host name or other named
 * resource.
 *
 * A volume or a network refers to its stack by ID. When the stack is removed, the resource records
 * the stack's name instead. Releases before the feature level OWNER_LEVEL did not record it, so the
 * owner of what they left behind has to be guessed from the resource's name.
 *
 * Host names, ports, container names and DNS names have no rows while a service uses them, because
 * the service's spec records them. When the service is removed, each gets a row that remembers its
 * stack: a "kept name". The row stays until the stack is deployed again or another stack gets the
 * name. The images of a stack, and its claims to DNS names, have such rows from the start.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_OWNER_H
#define WHERRY_STORE_OWNER_H

#include "store/model.h"

/* The project name that the CLI sends for one-off commands (`wherry run`). Such requests define no
 * volumes. */
#define RUN_PROJECT "wherry run"

/* The prefix of image names that no registry has. For example, images get it if they are built with
 * a token that is restricted to certain stacks. */
#define CONFINED_IMAGES "wherry.invalid/"

struct store;

enum {
    OWNER_LEVEL = 11,
};

enum owned_kind {
    OWNED_VOLUME,
    OWNED_NETWORK,
    OWNED_CONFIG,
    OWNED_SECRET,
    /* The remaining kinds are stored as kept names. */
    OWNED_HOST,
    OWNED_PORT,      /* "5432/tcp" */
    OWNED_CONTAINER, /* a container_name */
    /* "NAME in NETWORK": a DNS name in a network that the spec refers to by its full name
     * (attachment.full). */
    OWNED_ALIAS,
    OWNED_IMAGE,    /* normalized: a pushed repository, or a built image with its tag */
    OWNED_DNS_NAME, /* "NAME in NETWORK": who had the name first (store/network/dns_claim.h) */
} WORDS(owned_kind);

struct kept_name {
    int64_t id;
    enum owned_kind kind FIELD(.newer = OWNED_DNS_NAME, .newer_since = 12);
    char *name;
    char *stack;
    int64_t created_index;
    int64_t modified_index;
} RECORD(kept_name);

struct owner {
    enum {
        OWNER_NONE,    /* the resource does not exist */
        OWNER_CLUSTER, /* a user created the resource outside any stack */
        OWNER_STACK,
        OWNER_UNCLEAR, /* its stack is gone, and its name fits no stack or several */
    } kind;
    char stack[64]; /* for OWNER_STACK: the stack, which may have been removed; else "" */
};

/* Return the owner of the resource with this @kind and @name. Specs are not searched, so a name
 * that appears only in the spec of a service gives OWNER_NONE. */
struct owner owner_of(struct store *store, enum owned_kind kind, const char *name);

/* Return the name of the row of a kept name, as a new string. */
char *kept_name_title(enum owned_kind kind, const char *name);

typedef void (*owned_name_cb)(void *arg, enum owned_kind kind, const char *name);

/* Call @cb with each host name, port, container name and DNS name that @spec asks for. */
void spec_each_name(const struct spec *spec, owned_name_cb cb, void *arg);

/* Return true if spec_each_name() would report this @kind and @name for @spec. */
bool spec_has_name(const struct spec *spec, enum owned_kind kind, const char *name);

/* Return true if a token with the role deployer is restricted to a list of stacks that includes
 * @stack. */
bool stack_has_tenant(struct store *store, const char *stack);

/* Return true if a tenant may have chosen what @stack runs: a deployer has deployed it, and either
 * did so with a limited token, or such a token exists for it now. */
bool stack_is_of_tenant(struct store *store, const struct stack *stack);

/* Return true if @stack is one of the stacks that @token is restricted to. */
bool token_lists(const struct token *token, const char *stack);

/* Return the owner of @volume. */
struct owner owner_of_volume(struct store *store, const struct volume *volume);

/* Return true if @name begins with @stack and an underscore, like the names of the resources that
 * @stack creates. */
bool name_is_of_stack(const char *name, const char *stack);

/* Return true if @name can be split into "STACK_NAME" in exactly one way, so that it identifies its
 * stack. */
bool name_is_unambiguous(const char *name);

/* Return true if @volume belongs to @stack, or if its owner is unclear and its name fits @stack.
 * This is only a guess, so do not use it to give a token access. */
bool volume_may_be_of_stack(struct store *store, const struct volume *volume, const char *stack);

#endif
