/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_disk_quotas - finds problems with disk quotas for `wherry status`, from the disk usage
 * that the nodes have recorded in the cluster's state.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_DISK_QUOTAS_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_DISK_QUOTAS_H

struct health_reply;
struct store;

/* Add to @reply the stacks that are at their disk quota, and notes about where the kernel does not
 * enforce a quota. Only stacks for which @sees returns true are considered. */
void diagnose_disk_quotas(struct store *store, bool (*sees)(const void *arg, const char *stack),
                          const void *arg, struct health_reply *reply);

#endif
