/* SPDX-License-Identifier: Apache-2.0 */
/*
 * filter - whether a node can take a replica, and if not, why.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_FILTER_H
#define WHERRY_SCHEDULER_PLACEMENT_FILTER_H

#include "scheduler/placement/ledger.h"
#include "store/node/node_fit.h"

#define NODE_LABEL_NO_VM "wherry.no-vm" /* why a node's virtual machines do not work */

enum {
    HOME_ANY = 0,   /* no volume of it has a home yet */
    HOME_NONE = -1, /* its volumes have different homes: no node is all of them */
};

/* What a replica asks of its node. */
struct demand {
    const struct view *view;
    const struct spec *spec;
    int64_t home;              /* the node where its volumes are, or HOME_ANY or HOME_NONE */
    bool homeless;             /* a volume of it gets its home with the first replica */
    bool needs_drbd;           /* such a volume is replicated */
    int64_t copy_bytes;        /* the room that those need; 0: none, or no node has it */
    int64_t max_per_node;      /* 0: no limit */
    struct resident *resident; /* for affinity.h; NULL: it has nothing that those rules look at */
    const struct lookup *lookup;
    const struct service *publisher; /* its service, if that has host-mode ports; else NULL */
};

/* What a replica of @service asks with @spec. Volumes of a global service have content on every
 * node: they have no home, and one task a node is what it is about. Where the volumes of its
 * companions are, it has to be too. */
void demand_init(struct demand *demand, const struct lookup *lookup, const struct service *service,
                 const struct spec *spec);

/* True when a volume of @service waits for the node that was its home before a restore, or is
 * replicated and cannot be used now: what it waits for, to @out. */
bool filter_home_is_away(const struct lookup *lookup, const struct service *service, char *out,
                         size_t size);

/* True when placing a replica may change which nodes fit the next: call demand_settle() then. */
bool demand_is_unsettled(const struct demand *demand);

/* A replica was placed on node @node_id, which becomes the home of its volumes that have none. */
void demand_settle(struct demand *demand, const struct lookup *lookup, int64_t node_id);

/* Why the node of @page refuses a replica, by what the node is; NOT_REFUSED when it does not. */
enum refusal filter_node(const struct demand *demand, const struct node_ledger *page);

/* Return true if other nodes cannot reach @node, and the replica could run on one of them if that
 * had room. A replica that is bound to @node is better there than nowhere. */
bool filter_avoids_unreachable(const struct demand *demand, const struct node *node);

/* Return true if @spec publishes a port on its task's own node, which only one task can have. */
bool filter_has_node_port(const struct spec *spec);

/* @refusal in words that follow a number of nodes: "short of CPU". */
const char *refusal_text(enum refusal refusal);

/* … in words that follow the name of one: "is short of CPU". */
const char *refusal_text_of_one(enum refusal refusal);

/* The part of filter_node() that changes while replicas are placed: room. */
enum refusal filter_room(const struct demand *demand, const struct node_ledger *page);

/* Why a task of @spec cannot run on @node, by what the machine is: its platform, OCI runtimes and
 * what the constraints ask for. NOT_REFUSED when it can. */
enum refusal filter_machine(const struct spec *spec, const struct node *node);

/* True when a global service of @spec wants a task on @node, should that be up. */
bool filter_global(const struct spec *spec, const struct node *node);

/* True if the node of @page fits, or would if it were not drained. */
bool filter_fits_undrained(const struct demand *demand, const struct node_ledger *page);

#endif
