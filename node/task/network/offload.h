/* SPDX-License-Identifier: Apache-2.0 */
/*
 * offload - moves the connections that the kernel reports as busy to the fast path
 * (fastpath.h), on which their packets skip routing, conntrack and nftables.
 *
 * The work runs on the thread that applies the network configuration, so the two never overlap.
 * While the kernel reports nothing, no timer runs. Loop thread.
 */
#ifndef WHERRY_NODE_TASK_NETWORK_OFFLOAD_H
#define WHERRY_NODE_TASK_NETWORK_OFFLOAD_H

struct daemon;
struct fastpath;
struct offload;

/* Start handling the kernel's reports for @fast, which must outlive the result. The daemon stops
 * and frees the result. Returns NULL, and does nothing, while fastpath_fd() of @fast is
 * negative. */
struct offload *offload_new(struct daemon *d, struct fastpath *fast);

#endif
