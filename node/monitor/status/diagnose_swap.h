/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_swap - what `wherry status` says about a node's swap. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SWAP_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SWAP_H

#include <stdint.h>

struct health_reply;

struct swap_facts {
    const char *node;
    const char *failure;       /* why --swap could not be applied; NULL or "" if it worked */
    int64_t bytes, used_bytes; /* the machine's swap space; @bytes is 0 if it has no swap */
    bool unlocked;             /* the daemon's own memory can be swapped out */
    bool unaccounted;          /* swap does not count against memory limits */
};

/* Add to @to the findings about the swap that @facts describes. */
void diagnose_swap(const struct swap_facts *facts, struct health_reply *to);

#endif
