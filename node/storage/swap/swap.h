/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap - manages the swap file that the daemon's option --swap asks for, and reports this node's
 * swap to the cluster.
 *
 * The kernel announces when any swap is turned on or off, so nothing is polled. While there is
 * swap, the daemon's memory is locked, because the daemon holds keys and must keep responding while
 * the node swaps. The swap file stays in use when the daemon stops, since the containers keep
 * running. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_SWAP_SWAP_H
#define WHERRY_NODE_STORAGE_SWAP_SWAP_H

struct daemon;
struct health_reply;
struct node_swap;
struct swap;

/* Start watching this machine's swap. Call this before any key is loaded. */
struct swap *swap_new(struct daemon *d);

/* Begin to create, resize or remove the swap file in the background, as --swap asks. Call this once
 * the daemon has its runtime and its workers. */
void swap_start(struct swap *swap);

/* Describe this node's swap in the empty *@ret_swap, for the node's record in the cluster's state.
 */
void swap_describe(const struct daemon *d, struct node_swap *ret_swap);

/* Add the problems with this node's swap to @to, for `wherry status`. */
void swap_diagnose(const struct daemon *d, struct health_reply *to);

#endif
