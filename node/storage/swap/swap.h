/* SPDX-License-Identifier: Apache-2.0 */
/*
 * swap - this node's swap: the file that --swap asks for, and what the node reports.
 *
 * The kernel announces when any swap is turned on or off, so nothing is polled. While there is
 * swap, the daemon's memory is locked: it holds keys, and it has to answer while the node swaps.
 * The file stays on when the daemon stops, since containers run on. Loop thread.
 */
#ifndef WHERRY_NODE_STORAGE_SWAP_SWAP_H
#define WHERRY_NODE_STORAGE_SWAP_SWAP_H

struct daemon;
struct health_reply;
struct node_swap;
struct swap;

/* Start watching. Call it before any key is loaded. */
struct swap *swap_new(struct daemon *d);

/* Start the work on the swap file, once the daemon has its runtime and its workers. */
void swap_start(struct swap *swap);

/* Fill the empty *@ret_swap for the node's row. */
void swap_describe(const struct daemon *d, struct node_swap *ret_swap);

/* Add what `wherry status` has to say about this node's swap. */
void swap_diagnose(const struct daemon *d, struct health_reply *to);

#endif
