/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_disk_quota - findings about disk quotas, from the nodes' reports in the state.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_DISK_QUOTA_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_DISK_QUOTA_H

#include <stdbool.h>

struct health_reply;
struct store;

/* Add to @reply the stacks that are at their disk quota, and notes about where the kernel does not
 * enforce one. Only the stacks for which @sees is true count. */
void diagnose_disk_quotas(struct store *store, bool (*sees)(const void *arg, const char *stack),
                          const void *arg, struct health_reply *reply);

#endif
