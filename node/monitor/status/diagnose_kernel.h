/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_kernel - what `wherry status` says about the kernel that a node boots next.
 *
 * It reads a link and looks up two paths, on any thread.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_KERNEL_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_KERNEL_H

struct health_reply;

/* Add a finding if @node has loaded the drbd module, and its newest kernel has none. @root is put
 * before each path, and is "" for this machine. */
void diagnose_kernel(const char *root, const char *node, struct health_reply *to);

#endif
