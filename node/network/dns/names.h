/* SPDX-License-Identifier: Apache-2.0 */
/*
 * names - what a name means to whoever asks for it.
 *
 *     web, web.STACK            service web: its address, or those of its healthy tasks where it
 * has none (endpoint_mode: dnsrr) tasks.web, tasks.web.STACK  its healthy tasks web.2, web.2.STACK
 * one of them an alias                  as the service that has it, in that network n2, n2.node a
 * member
 *
 * The names that a spec lists (extra_names.h) come before these.
 *
 * Each may be followed by ".NETWORK". As in Docker, a task that is its service's only replica gets
 * its own address for its own names, so that it can listen on them.
 *
 * Only what is in a network that the asker is in is answered. A name without a stack means the
 * asker's own; what its stack does not have, it finds in other stacks that share a network with it.
 * A query from the host itself sees all networks and has no stack. The names of other tenants
 * come after everything else (tenant_names.h).
 *
 * An index of the store, made anew at the first question after a change. Loop thread.
 */
#ifndef WHERRY_NODE_NETWORK_DNS_NAMES_H
#define WHERRY_NODE_NETWORK_DNS_NAMES_H

#include "base/net/netip.h"
#include "store/store.h"

#include "node/task/network/netpath.h"

#include <netinet/in.h>

struct names;

enum {
    NAMES_MAX = 1000, /* of one answer */
    NAME_BYTES = 256,
};

/* One thing that a name stands for. */
struct name_item {
    struct in_addr address;   /* 0.0.0.0: a node that has only IPv6 */
    struct in6_addr address6; /* "::": it has none */
    uint16_t port;            /* names_services(): where it serves */
    char target[NAME_BYTES];  /* its own name, "web.2.app" */
    char node[72];            /* of a task: its member's name; else "" */
};

struct name_answer {
    struct name_item items[NAMES_MAX];
    size_t n;
    char cname[NAME_BYTES];  /* the name stands for this one, by spec.names; else "" */
    bool is_node;            /* names_lookup(): the name is a node's, and no service hides it */
    bool has_public_records; /* names_lookup(): only the name's addresses are the cluster's */
};

/* Whether what runs on @node can be reached, and so whether its tasks are an answer. */
typedef enum reachability (*names_reaches_cb)(void *arg, const struct node *node);

/* An index of @store, which must outlive it. */
struct names *names_new(struct store *store, names_reaches_cb reaches, void *arg);

/* Answer as node @id, whose site some services prefer. Without this, no site is preferred. */
void names_set_self(struct names *names, int64_t id);

void names_free(struct names *names);

/* These tables changed (a set of TABLE_BIT()); that of nodes also when others are reached. */
void names_on_change(struct names *names, uint64_t tables);

/* What @name means to the task that has address @from; in order of the tasks' ids. False when the
 * cluster has no such name, for it; true with ret->n 0 when it has, but nothing healthy. */
bool names_lookup(struct names *names, struct in_addr from, const char *name,
                  struct name_answer *ret);

/* The tasks behind @name and where they serve: "_8080._tcp.web" at that port, "web" at all that the
 * service publishes (RFC 2782). As names_lookup(). */
bool names_services(struct names *names, struct in_addr from, const char *name,
                    struct name_answer *ret);

/* Each task behind @name, whatever the service's address. As names_lookup(). */
bool names_tasks(struct names *names, struct in_addr from, const char *name,
                 struct name_answer *ret);

/* The name of @address (netip.h): of a task, a service or a member. False: it has none, for the
 * asker. */
bool names_of(struct names *names, struct in_addr from, const struct in6_addr *address,
              char out[NAME_BYTES]);

/* The user's own records of @name (lower case, without the last dot), or of the "*." above it:
 * *@ret points to *@ret_n of them, borrowed until the next change. */
bool names_records(struct names *names, const char *name, const struct dns_record **ret,
                   size_t *ret_n);

/* True if a node is called @name, with or without ".node". A service may hide it. */
bool names_has_node(struct names *names, const char *name);

/* True when the asker is a task and all its networks lead nowhere else. */
bool names_is_shut_in(struct names *names, struct in_addr from);

/* True when @address is in the range of some network. */
bool names_is_ours(struct names *names, const struct in6_addr *address);

#endif
