/* SPDX-License-Identifier: Apache-2.0 */
/*
 * diagnose_swap - what `wherry status` says about a node's swap. Pure.
 */
#ifndef WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SWAP_H
#define WHERRY_NODE_MONITOR_STATUS_DIAGNOSE_SWAP_H

#include <stdbool.h>
#include <stdint.h>

struct health_reply;

struct swap_facts {
    const char *node;
    const char *failure;       /* why --swap could not be applied; NULL or "": it was */
    int64_t bytes, used_bytes; /* of the machine; 0: there is none */
    bool unlocked;             /* the daemon's own memory can be swapped out */
    bool unaccounted;          /* swap does not count against memory limits */
};

/* Add the findings that follow from @facts. */
void diagnose_swap(const struct swap_facts *facts, struct health_reply *to);

#endif
