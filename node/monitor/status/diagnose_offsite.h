/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_offsite - findings about off-site backups and restores.
 *
 * Problems with a common cause, such as a node that is down or an unreachable backup target (the
 * place where backups are stored), are reported as one "finding", which is one entry in `wherry
 * status`.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OFFSITE_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OFFSITE_H

#include "cluster/api/api_health.h"

struct caller;
struct store;

/* Add to @to the findings about all backups and restores that @caller may see, and a summary of
 * each backup target. Call this on the thread that owns @store. */
void diagnose_offsite(struct store *store, const struct caller *caller, int64_t now_ms,
                      struct health_reply *to);

/* Format @age_ms as a short text such as "5m", "28h" or "3d". The caller frees it. Pure. */
char *diagnose_offsite_age(int64_t age_ms);

#endif
