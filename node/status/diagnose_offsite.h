/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_offsite - findings about off-site backups and restores.
 *
 * What has one cause, such as a dead target or a node that is down, is one finding. Pure.
 */
#ifndef WHERRY_NODE_STATUS_DIAGNOSE_OFFSITE_H
#define WHERRY_NODE_STATUS_DIAGNOSE_OFFSITE_H

#include "cluster/api/api_offsite.h"

struct caller;

/* Add the findings about the targets and jobs of @report, and the targets' summaries. */
void diagnose_offsite_report(const struct offsite_list_reply *report, int64_t now_ms,
                             struct health_reply *to);

/* Add the findings about all backups and restores that @caller may see. The store's thread. */
void diagnose_offsite(struct store *store, const struct caller *caller, int64_t now_ms,
                      struct health_reply *to);

#endif
