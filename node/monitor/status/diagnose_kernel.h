/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_kernel - reports in `wherry status` if a node would lose the drbd module,
 * which replicated volumes need, by booting its newest kernel.
 *
 * The check only reads one symbolic link and looks up two paths. Any thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_KERNEL_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_KERNEL_H

struct health_reply;

/* Add a finding to @to if @node has loaded the drbd module, but its newest kernel lacks that
 * module. @root is a prefix for the paths that are read; pass "" to check this machine. */
void diagnose_kernel(const char *root, const char *node, struct health_reply *to);

#endif
