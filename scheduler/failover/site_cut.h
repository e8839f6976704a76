/* SPDX-License-Identifier: Apache-2.0 */
/*
 * site_cut - delay failover when the link to a site may have failed, and not the site's
 * nodes.
 *
 * A site is a group of nodes at one location. The tasks of a site that is cut off keep serving
 * there. If the cluster has replaced such a task, the task is stopped when the site returns. So
 * replacements are held back where they would not help:
 *
 * - Nodes behind one link go down, and come back, some seconds apart. Meanwhile a task must not be
 *   moved from one of them to another.
 * - A service that prefers its own site keeps its tasks at a site that is down as a whole, as long
 *   as it has a healthy task elsewhere.
 *
 * Also, a node behind a slow link that came back gets no tasks from rebalancing until it has been
 * up for SITE_CUT_STEADY_MS.
 */
#ifndef WHERRY_SCHEDULER_FAILOVER_SITE_CUT_H
#define WHERRY_SCHEDULER_FAILOVER_SITE_CUT_H

#include "scheduler/planner.h"

enum {
    SITE_CUT_DOWN_MS = 3000, /* time for the other nodes behind a link to be found down too */
    SITE_CUT_UP_MS = 15000,  /* time for the other nodes behind a link to reconnect */
    SITE_CUT_STEADY_MS = 5 * 60 * 1000,
};

/* Return the time until which the tasks of @service wait for @node, which is down. 0 means that
 * they do not wait, and INT64_MAX that they wait until it is back. */
int64_t site_cut_waits_until_ms(const struct view *view, const struct service *service,
                                const struct node *node);

/* Return the earliest time at which rebalancing may move tasks to @node, which is up. 0 means any
 * time. */
int64_t site_cut_steady_at_ms(const struct view *view, const struct node *node);

#endif
