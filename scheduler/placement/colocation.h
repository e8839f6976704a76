/* SPDX-License-Identifier: Apache-2.0 */
/*
 * colocation - find the services that should run on the same node, and group them.
 *
 * A "tie" is a reason to keep two services together, and a "tenant" is a service with its ties. The
 * home of a volume is the node that holds its data. Groups are computed on first use and kept for
 * one plan, so a service without mounts, devices or the host's network costs nothing.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_COLOCATION_H
#define WHERRY_SCHEDULER_PLACEMENT_COLOCATION_H

#include "scheduler/lookup.h"
#include "store/storage/dataset.h"

enum tie_kind {
    TIE_NONE,
    /* Other code enforces these two ties. The service that is placed first picks the node for
     * both. */
    TIE_NEW_VOLUME, /* a named volume that has no home yet */
    TIE_NETWORK_OF, /* one joins the other's network namespace */
    /* With the following ties, each service is placed where the other's tasks run. */
    TIE_HOST_PATH,    /* overlapping local paths, at least one of them writable */
    TIE_PROJECT_FILE, /* a file of their project that at least one of them may write to */
    TIE_TMPFS,        /* a tmpfs volume */
    TIE_HOST_NETWORK, /* in one stack; one of them may only reach it, by host-gateway */
};

struct tie {
    enum tie_kind kind;
    const char *what; /* the path or volume, if any; borrowed */
};

struct verdict;

/* What one plan knows of a service. */
struct tenant {
    const struct lookup *lookup;
    const struct service_tasks *tasks;
    const struct service *service;
    struct path_uses uses; /* none while nodes do not report their paths */
    struct datasets data;  /* of its mounts, as its first replica has them */
    bool may_be_tied;
    bool follows;          /* it has a tie of the second sort; valid once @group is */
    struct tenant **group; /* all that it is tied to, directly or not, and itself */
    size_t group_n;
    int64_t *planned;    /* tasks that this plan has placed, for each node of the view */
    struct verdict *own; /* these four: see affinity.c */
    struct verdict *verdicts;
    uint64_t own_version, verdicts_version;
};

/* All tenants of a plan; lookup_init() makes it. */
struct tenants {
    struct tenant *list; /* in the order of the view's services */
    uint64_t version;    /* counts the placements that may change a verdict */
};

/* Free @tenants, which belong to @view. */
void tenants_free(struct tenants *tenants, const struct view *view);

/* The tenant of @service; NULL if the view does not have it. */
struct tenant *tenant_of(const struct lookup *lookup, const struct service *service);

/* The tenant of the view's service number @at. */
struct tenant *tenant_at(const struct lookup *lookup, size_t at);

/* Set the group of @tenant and of all in it. */
void tenant_find_group(struct tenant *tenant);

/* The strongest direct tie between two tenants. */
struct tie tie_between(const struct tenant *a, const struct tenant *b);

/* True when @old, an earlier spec of @tenant, already had everything that ties it now. */
bool colocation_are_as_in(const struct tenant *tenant, const struct spec *old);

/* False for paths that tie no service to a node: system paths, sockets, and files that the nodes
 * share. */
bool colocation_path_is_local(const struct lookup *lookup, const struct path_use *use);

/* True when @tenant mounts a named volume that is still to get its home. */
bool tenant_has_new_volume(const struct tenant *tenant);

#endif
