/* SPDX-License-Identifier: Apache-2.0 */
/*
 * resource_owner - find the stack that owns a volume, network, secret, host name or other named
 * resource.
 *
 * A volume or a network names its stack by ID. When that stack is removed, it gets the stack's name
 * instead. Releases before OWNER_LEVEL did not do that, so what they left has only its own name to
 * go by.
 *
 * Host names, ports, container names and DNS names have no rows while a service has them, because
 * its spec is the record. When the service is removed they become kept names, until its stack is
 * deployed again or another one gets them. The images of a stack are kept names from the start.
 *
 * Pure functions; any thread.
 */
#ifndef WHERRY_STORE_RESOURCE_OWNER_H
#define WHERRY_STORE_RESOURCE_OWNER_H

#include "store/model.h"

/* The project of one-off commands, as the CLI has always sent it. They describe no volumes. */
#define RUN_PROJECT "wherry run"

/* The prefix of image names that no registry has, such as those of images that limited tokens
 * build. */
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
    /* These are kept names. */
    OWNED_HOST,
    OWNED_PORT,      /* "5432/tcp" */
    OWNED_CONTAINER, /* a container_name */
    OWNED_ALIAS,     /* "NAME in NETWORK", a DNS name in a network that has a full name */
    OWNED_IMAGE,     /* normalized: a pushed repository, or a built image with its tag */
} WORDS(owned_kind);

struct kept_name {
    int64_t id;
    enum owned_kind kind;
    char *name;
    char *stack;
    int64_t created_index;
    int64_t modified_index;
} RECORD(kept_name);

struct owner {
    enum {
        OWNER_NONE,    /* there is no such thing */
        OWNER_CLUSTER, /* it was created by hand */
        OWNER_STACK,
        OWNER_UNCLEAR, /* its stack is gone, and its name fits none or several */
    } kind;
    char stack[64]; /* of OWNER_STACK, which may have been removed; else "" */
};

/* Return the owner of the thing of this @kind and @name. A name that only the spec of a service
 * has is OWNER_NONE here. */
struct owner owner_of(struct store *store, enum owned_kind kind, const char *name);

/* Return the name of the row of a kept name, as a new string. */
char *kept_name_title(enum owned_kind kind, const char *name);

typedef void (*owned_name_cb)(void *arg, enum owned_kind kind, const char *name);

/* Call @cb with each host name, port, container name and DNS name that @spec asks for. */
void spec_each_name(const struct spec *spec, owned_name_cb cb, void *arg);

/* True if spec_each_name() has this name. */
bool spec_has_name(const struct spec *spec, enum owned_kind kind, const char *name);

/* True if a deployer's token is limited to stacks that include @stack. */
bool stack_has_tenant(struct store *store, const char *stack);

/* True if @token lists @stack. */
bool token_lists(const struct token *token, const char *stack);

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
