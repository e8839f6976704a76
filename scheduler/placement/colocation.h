/* SPDX-License-Identifier: Apache-2.0 */
/*
 * colocation - find the services that should run on the same node, and group them.
 *
 * A "tie" is a reason to keep two services together, and a "resident" is a service with its ties.
 * The home of a volume is the node that holds its data. A "group" is a resident and all residents
 * that it is tied to. The "view" is the input of one run of the scheduler, and the "plan" is its
 * output. Groups are computed on first use and kept for one plan, so a service without mounts,
 * devices or the host's network costs nothing.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_COLOCATION_H
#define WHERRY_SCHEDULER_PLACEMENT_COLOCATION_H

#include "scheduler/lookup.h"
#include "store/storage/datasets.h"

enum tie_kind {
    TIE_NONE,
    /* The next two ties are enforced elsewhere in the scheduler. The service that is placed first
     * picks the node for both. */
    TIE_NEW_VOLUME, /* a named volume that has no home yet */
    TIE_NETWORK_OF, /* one joins the other's network namespace */
    /* With the following ties, each service is placed where the other's tasks run. */
    TIE_HOST_PATH,    /* overlapping local paths, at least one of them writable */
    TIE_PROJECT_FILE, /* a file of their project that at least one of them may write to */
    TIE_TMPFS,        /* a tmpfs volume */
    TIE_HOST_NETWORK, /* in one stack, one is on the host's network and the other uses it */
};

struct tie {
    enum tie_kind kind;
    const char *what; /* the path or volume, if any; borrowed */
};

struct verdict;

/* What one plan knows of a service. */
struct resident {
    const struct lookup *lookup;
    const struct service_tasks *tasks;
    const struct service *service;
    struct path_uses uses;   /* its host paths; empty while nodes do not report paths */
    struct datasets data;    /* the stored data that its first replica mounts */
    bool may_be_tied;        /* it has a mount or setting that could cause a tie */
    bool follows;            /* it has a tie of TIE_HOST_PATH or later; set with @group */
    struct resident **group; /* itself and all residents that it is tied to, directly or not */
    size_t group_n;
    int64_t *planned; /* tasks that this plan has placed, for each node of the view */
    /* The cached results of affinity_own_verdicts() and affinity_verdicts(), and the
     * residents.version at which each was computed. */
    struct verdict *own;
    struct verdict *verdicts;
    uint64_t own_version, verdicts_version;
};

/* All residents of a plan. lookup_init() creates this struct. */
struct residents {
    struct resident *list; /* in the order of the view's services */
    uint64_t version;      /* counts the placements that may change a verdict */
};

/* Free @residents, which belong to @view. */
void residents_free(struct residents *residents, const struct view *view);

/* Return the resident of @service, or NULL if the service is not in the view. */
struct resident *resident_of(const struct lookup *lookup, const struct service *service);

/* Return the resident of the service at index @at in the view. */
struct resident *resident_at(const struct lookup *lookup, size_t at);

/* Compute the group of @resident, and store it in every member of the group. */
void resident_find_group(struct resident *resident);

/* Return the strongest direct tie between two residents. */
struct tie tie_between(const struct resident *a, const struct resident *b);

/* True when @old, an earlier spec of @resident, already had all the mounts and network settings
 * that cause its current ties. */
bool colocation_are_as_in(const struct resident *resident, const struct spec *old);

/* Return true if the host path of @use can tie a service to a node. System paths, sockets, and
 * files that the nodes share cannot. */
bool colocation_path_is_local(const struct lookup *lookup, const struct path_use *use);

/* Return true if @spec has host-gateway in its extra_hosts. */
bool colocation_uses_gateway(const struct spec *spec);

/* True when @resident mounts a named volume that has no home yet. */
bool resident_has_new_volume(const struct resident *resident);

#endif
