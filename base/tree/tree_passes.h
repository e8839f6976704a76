/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tree_passes - decide when a live copy of a tree (tree_reader.h) has caught up, so that its
 * writers can be stopped for the last pass.
 *
 * Pure; any thread.
 */
#ifndef WHERRY_BASE_TREE_TREE_PASSES_H
#define WHERRY_BASE_TREE_TREE_PASSES_H

#include <stdbool.h>
#include <stdint.h>

enum {
    TREE_PASSES_REST_MS = 3000, /* between the passes of a copy that has caught up, and waits */
};

/* Zeroed, there has been no pass. */
struct tree_passes {
    int n;
    int64_t last_ms;
};

/* Count a pass that has copied @bytes in @took_ms. Returns true if another one would not leave much
 * less for the last pass. The count then begins again. */
bool tree_passes_have_caught_up(struct tree_passes *passes, int64_t took_ms, int64_t bytes);

#endif
