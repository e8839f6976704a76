/* SPDX-License-Identifier: Apache-2.0 */
/*
 * metrics_offsite - the metrics of off-site backups. Every node reports the whole cluster's.
 */
#ifndef WHERRY_NODE_FRONTEND_WEB_METRICS_OFFSITE_H
#define WHERRY_NODE_FRONTEND_WEB_METRICS_OFFSITE_H

#include "cluster/api/api_offsite.h"

/* Append the metrics of @report in Prometheus' text format. Pure. */
void metrics_offsite(const struct offsite_list_reply *report, struct buf *out);

#endif
