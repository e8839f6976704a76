/* SPDX-License-Identifier: Apache-2.0 */
/*
 * metrics_offsite - the metrics of off-site backups. Every node exports these metrics for the whole
 * cluster.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_METRICS_OFFSITE_H
#define WHERRY_NODE_FRONTEND_WEB_METRICS_OFFSITE_H

#include "cluster/api/api_offsite.h"

/* Append the metrics of @report to @out in Prometheus' text format. Pure. */
void metrics_offsite(const struct offsite_list_reply *report, struct buf *out);

#endif
