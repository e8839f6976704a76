/* SPDX-License-Identifier: Apache-2.0 */
/*
 * hook_order - decide when a deploy hook may start (store/apply/service/deploy_hooks.h).
 *
 * A hook is a job that runs before or after a deploy, as in Helm. It begins after its dependencies,
 * so that its deadline counts from then. A post-install or post-upgrade hook also waits until the
 * services of its stack are rolled out and ready. But some programs become ready only through such
 * a hook, so the hook stops waiting for a service whose new tasks have been starting for
 * HOOK_PATIENCE_MS.
 */
#ifndef WHERRY_SCHEDULER_ROLLOUT_HOOK_ORDER_H
#define WHERRY_SCHEDULER_ROLLOUT_HOOK_ORDER_H

#include "scheduler/planner.h"

enum {
    HOOK_PATIENCE_MS = 120000,
};

/* Return true if the next run of @job must not begin now. The plan records what it waits for. */
bool hook_order_holds(struct planner *planner, const struct service_tasks *job);

#endif
