/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_restores - findings about restores from off-site backups. Call it on the thread that
 * owns the store.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_RESTORES_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_RESTORES_H

#include "cluster/api/api_health.h"

struct caller;
struct store;

/* Add to @to a note for each restore in progress, and a warning for each restore that is failing,
 * has failed recently or makes no progress. A @caller that is limited to certain stacks gets only
 * the findings about the volumes of those stacks. */
void diagnose_restores(struct store *store, const struct caller *caller, int64_t now_ms,
                       struct health_reply *to);

#endif
