/* SPDX-License-Identifier: Apache-2.0 */
/*
 * apply_disk_report - delete a node's disk usage report (store/quota/disk_report.h) when the node
 * is removed. Inside store/ only.
 */
#ifndef WHERRY_STORE_APPLY_QUOTA_APPLY_DISK_REPORT_H
#define WHERRY_STORE_APPLY_QUOTA_APPLY_DISK_REPORT_H

#include "store/apply/apply.h"

/* Delete the report of node @node_id, so that its data no longer counts against any quota. */
void apply_disk_report_on_node_removed(struct apply *apply, int64_t node_id);

#endif
