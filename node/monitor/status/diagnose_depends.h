/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_depends - find a dependency (depends_on) that will not be met unless somebody acts.
 *
 * A dependency on a failing service does not count, because that service is reported separately.
 * @view is the scheduler's copy of the cluster's state. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_DEPENDS_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_DEPENDS_H

#include "scheduler/scheduler.h"

/* If @service has such a dependency, append the cause to @cause and return the remedy as a new
 * string. Otherwise return NULL. */
char *diagnose_depends(const struct view *view, const struct service *service, struct buf *cause);

#endif
