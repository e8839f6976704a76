/* SPDX-License-Identifier: Apache-2.0 */
/*
 * patience - how long the tasks of a lost node wait for it before they are placed elsewhere.
 *
 * Counted from when the node was said to be down. A node that is being emptied is not waited for,
 * except by tasks that never start without the slot volumes that it has.
 * Unless spec.failover_ms is set, tasks do not wait, except where that could cost data:
 *
 * - A node whose daemon was stopped on purpose, or that is late when the whole cluster boots, is
 *   probably rebooting (node.planned_stop). Tasks with slot volumes, or with data in their layers,
 *   wait as long as that takes. The time starts again under a new leader: the cluster may have been
 *   off all night.
 * - Until all nodes have feature level 10, the cluster does not know which tasks have slot volumes,
 *   so all of them wait for a short time. Host paths have no homes yet, so their writers wait
 * without a limit.
 *
 * Whatever spec.failover_ms says, tasks with data wait for a node that is held for a restart.
 *
 * They also wait where a site may only be cut off: see site_cut.h. Work that runs once
 * (store/task/run_once.h) waits even on a node that is being emptied, because a drain lets it
 * finish.
 */
#ifndef WHERRY_SCHEDULER_FAILOVER_PATIENCE_H
#define WHERRY_SCHEDULER_FAILOVER_PATIENCE_H

#include "scheduler/planner.h"

enum {
    PATIENCE_REBOOT_MS = 300000,
};

/* True while @node is being restarted on purpose. No data fails over from it then: neither slot
 * volumes, nor a volume with two copies, nor the writer of a file server. */
bool patience_keeps_data_on(const struct node *node);

/* The time that a task of @spec waits for its slot volumes on @node, which is down, before it
 * starts without them; negative: without a limit. */
int64_t patience_for_slot_volumes(const struct spec *spec, const struct node *node);

/* The time that @task of @service waits for @node, which is down; negative: without a limit. */
int64_t patience_of(const struct lookup *lookup, const struct service *service,
                    const struct task *task, const struct node *node);

/* True while @task of @service waits for @node, which is down. Notes that it waits and until when,
 * and asks to be called again then. */
bool patience_holds(struct planner *planner, const struct service *service, const struct task *task,
                    const struct node *node);

#endif
