/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_offsite - findings about off-site backups and restores.
 *
 * What has one cause, such as a dead target or a node that is down, is one finding.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OFFSITE_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_OFFSITE_H

#include "cluster/api/api_health.h"

struct caller;
struct store;

/* Add the findings about all backups and restores that @caller may see, and the targets' summaries.
 * The store's thread. */
void diagnose_offsite(struct store *store, const struct caller *caller, int64_t now_ms,
                      struct health_reply *to);

/* "5m", "28h" or "3d", as a new string. Pure. */
char *diagnose_offsite_age(int64_t age_ms);

#endif
