/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_restores - findings about restores from off-site backups. The store's thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_RESTORES_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_RESTORES_H

#include "cluster/api/api_health.h"

struct caller;
struct store;

/* Add a note for each restore that is at work, and a warning for one that fails, has failed lately
 * or makes no progress. A token that is limited to stacks gets only those of its volumes. */
void diagnose_restores(struct store *store, const struct caller *caller, int64_t now_ms,
                       struct health_reply *to);

#endif
