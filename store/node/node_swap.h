/* SPDX-License-Identifier: Apache-2.0 */
/*
 * node_swap - what a node reports about its swap, which is where the memory of sleeping (idle,
 * frozen) tasks goes.
 *
 * The report is part of the node's row. It holds nothing that changes with the load, so an idle
 * cluster writes nothing.
 */
#ifndef WHERRY_STORE_NODE_NODE_SWAP_H
#define WHERRY_STORE_NODE_NODE_SWAP_H

#include "base/record/record.h"

enum {
    /* By default, the percentage of its memory reservation that is counted for a task that may
     * sleep. */
    SLEEP_RESERVATION_DEFAULT = 20,
};

struct node_swap {
    int64_t bytes;      /* the total size of the active swap areas */
    int64_t zram_bytes; /* the part of @bytes that is compressed memory (zram) */
    char *unusable;     /* why sleeping tasks cannot be swapped out; "": they can */
} RECORD(node_swap);

/* True if the node can move the memory of a sleeping task to swap. */
static inline bool node_swap_is_usable(const struct node_swap *swap)
{
    return swap->bytes > 0 && !(swap->unusable && *swap->unusable);
}

#endif
