/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_report - reports the status of the off-site backups, from the cluster's state.
 *
 * `backup ls`, `status`, the metrics and the web UI all show this one report. Without a target it
 * costs one query. Pure functions; the store's thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_OFFSITE_REPORT_H
#define WHERRY_NODE_MONITOR_STATUS_OFFSITE_REPORT_H

#include "cluster/api/api_offsite.h"

struct caller;

/* Fill @ret with the targets, and the jobs that @caller may see. Images have no jobs of their own:
 * the state's covers them. */
void offsite_report(struct store *store, const struct caller *caller, int64_t now_ms,
                    struct offsite_list_reply *ret);

#endif
