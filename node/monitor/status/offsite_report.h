/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offsite_report - reports the status of the off-site backups, from the cluster's state.
 *
 * `backup ls`, `status`, the metrics and the web UI all show this one report. If no backup target
 * (a place where backups are stored) is configured, the report costs only one query. Pure
 * functions, for the thread that owns the store.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_OFFSITE_REPORT_H
#define WHERRY_NODE_MONITOR_STATUS_OFFSITE_REPORT_H

#include "cluster/api/api_offsite.h"

struct caller;

/* Fill @ret with the backup targets, and with the backup jobs that @caller may see. Images are not
 * listed as separate jobs, because the job that backs up the cluster's state includes them. */
void offsite_report(struct store *store, const struct caller *caller, int64_t now_ms,
                    struct offsite_list_reply *ret);

#endif
