/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_samples - what one service or machine has used: an hour in fine steps, a day in coarse
 * ones.
 *
 * Two rings of fixed size, 20 kB together. Steps count from the epoch, so those of different nodes
 * line up. A step without a sample is a gap, not a zero. Pure; a zeroed struct is empty.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_USAGE_SAMPLES_H
#define WHERRY_NODE_FRONTEND_UI_USAGE_SAMPLES_H

#include "cluster/api/api_ui.h"

enum {
    SAMPLES_STEPS = 360,
    SAMPLES_FINE_MS = 10000,
    SAMPLES_COARSE_MS = 240000,
};

struct samples {
    struct usage_point last;
    struct samples_step {
        uint32_t number;
        float count, cpu, memory, rx, tx, disk; /* sums */
    } fine[SAMPLES_STEPS], coarse[SAMPLES_STEPS];
};

/* Note @point at its time. */
void usage_samples_add(struct samples *samples, const struct usage_point *point);

/* Add the average of the step around sum->at_ms to @sum. False: that step has no sample. */
bool usage_samples_sum(const struct samples *samples, bool coarse, struct usage_point *sum);

#endif
