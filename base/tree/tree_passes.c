/* SPDX-License-Identifier: Apache-2.0 */
#include "base/tree/tree_passes.h"

enum {
    SHORT_PASS_MS = 300,
    SMALL_PASS_BYTES = 8 << 20,
    PASSES_MAX = 6,
};

bool tree_passes_have_caught_up(struct tree_passes *passes, int64_t took_ms, int64_t bytes)
{
    const bool gains = passes->n == 0 || took_ms <= passes->last_ms / 4 * 3;
    const bool goes_on = gains && took_ms >= SHORT_PASS_MS && bytes >= SMALL_PASS_BYTES &&
                         passes->n + 1 < PASSES_MAX;
    *passes = (struct tree_passes){.n = goes_on ? passes->n + 1 : 0, .last_ms = took_ms};
    return !goes_on;
}
