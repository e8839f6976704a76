/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_passes - decide when a live copy of a tree (tree_reader.h) has caught up, so that
 * its writers can be stopped for the last pass.
 *
 * A live copy runs while programs still write to the tree. It works in passes: the first copies
 * everything, and each later pass copies what has changed since the one before. Pure; any thread.
 */
#ifndef WHERRY_BASE_TREE_TREE_PASSES_H
#define WHERRY_BASE_TREE_TREE_PASSES_H

#include <stdint.h>

enum {
    TREE_PASSES_REST_MS = 3000, /* the pause between passes once the copy has caught up */
};

/* The passes so far. Start with a zeroed struct. */
struct tree_passes {
    int n;           /* the number of passes since the start, or since the copy last caught up */
    int64_t last_ms; /* how long the latest pass took */
};

/* Count a pass that has copied @bytes in @took_ms. Returns true if the copy has caught up, which
 * means that more passes would not shorten the last pass much. In that case the count is reset. */
bool tree_passes_have_caught_up(struct tree_passes *passes, int64_t took_ms, int64_t bytes);

#endif
