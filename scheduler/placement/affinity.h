/* SPDX-License-Identifier: Apache-2.0 */
/*
 * affinity - narrow down the nodes that a service may run on, by its host paths, its devices and
 * its ties to other services (colocation.h).
 *
 * The "view" is the input of one run of the scheduler, and the "plan" is its output. A "resident"
 * is a service with its ties, the reasons to keep it on one node with other services
 * (colocation.h). A "home" is a node that holds a service's data. A "verdict" says whether the
 * rules refuse a node, and why. Nodes "report" what they have at each host path. Starting with the
 * nodes that meet the service's constraints and have its volumes, each rule keeps only these:
 *
 *     1. its own homes (store/storage/host_path.h, store/storage/written_file.h)
 *     2. the homes that other services have for the same paths
 *     3. those that have its paths and devices
 *     4. those where its paths have data
 *     5. the homes of overlapping paths
 *     6. those that run the services it is tied to
 *     7. those that these services could run on
 *
 * If rule 1 or 3 leaves no node, the task waits. Any other rule is skipped if it would leave no
 * node, or if the replicas could not all run on the nodes that it keeps. No rule stops a task, and
 * rules 2 and 5 to 7 never refuse a node that the service already runs on: only new tasks are
 * affected.
 */
#ifndef WHERRY_SCHEDULER_PLACEMENT_AFFINITY_H
#define WHERRY_SCHEDULER_PLACEMENT_AFFINITY_H

#include "scheduler/placement/colocation.h"

enum {
    PATH_REPORT_WAIT_MS = 10000, /* how long a changed service waits for nodes to check its paths */
};

/* Why a node is refused. Strings are borrowed from the view and its residents. */
struct verdict {
    enum refusal refusal; /* REFUSED_MAX: the node is not refused */
    const char *path;
    bool devices;               /* REFUSED_PATH: the node lacks a requested device (device_fit.h) */
    enum path_state state;      /* REFUSED_PATH: what the node has there */
    const char *data_node;      /* REFUSED_PATH_DATA: a node that has the data */
    bool is_home;               /* REFUSED_PATH_DATA: @data_node is the path's home */
    const struct service *peer; /* REFUSED_TOGETHER: the service that it must stay with */
};

/* Apply all rules to @resident, and return one verdict for each node of the view. The array is
 * valid until the next task is placed. */
struct verdict *affinity_verdicts(struct resident *resident);

/* Like affinity_verdicts(), but apply only rules 1 to 4, which do not look at other services'
 * tasks. */
const struct verdict *affinity_own_verdicts(struct resident *resident);

/* Record that the plan has placed a task of @resident on node @node_id. */
void affinity_on_placed(struct resident *resident, int64_t node_id);

/* Return true if @resident has to stay on the node that has its data at @use, one of its paths. */
bool affinity_stays_with(const struct resident *resident, const struct path_use *use);

/* True when @resident writes to a host path that ties it to the node with the data. */
bool affinity_writes_locally(const struct resident *resident);

/* True when the running tasks of @service must not be moved for balance. */
bool affinity_keeps_in_place(const struct lookup *lookup, const struct service *service);

/* A path that has yet to be reported by a node before @resident can be placed. */
struct awaited_report {
    const char *path; /* NULL: no report is awaited */
    const char *node;
    int64_t until_ms;
};

/* Return the first report that @resident, or a service that is placed with it, waits for. */
struct awaited_report affinity_awaited_report(struct resident *resident);

#endif
