/* SPDX-License-Identifier: Apache-2.0 */
/*
 * quota_disk - the warnings of `wherry cluster quota` about disk limits that cannot be
 * enforced.
 */
#ifndef WHERRY_CLI_CLUSTER_QUOTA_DISK_H
#define WHERRY_CLI_CLUSTER_QUOTA_DISK_H

#include "cluster/api/api_quota.h"

struct cli;

/* Print a warning that names the nodes whose kernels cannot enforce the disk limits in @reply, if
 * there are any. */
void quota_disk_warn_listed(const struct quota_list_reply *reply);

/* Print a warning that names the nodes whose kernels cannot enforce the disk limit that was just
 * set on @quota. This queries the nodes, because they have not reported on the new limit yet. */
void quota_disk_warn_set(struct cli *cli, const struct quota_info *quota);

#endif
