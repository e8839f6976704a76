/* SPDX-License-Identifier: Apache-2.0 */
/*
 * usage_history - stores the history of one service's or machine's resource use: the last hour in
 * fine time steps, and the last day in coarse steps.
 *
 * The history is two ring buffers of fixed size, 20 kB together. Steps count from the Unix epoch,
 * so the steps of different nodes line up. A step without a sample is a gap, not a zero. Pure; a
 * zeroed struct is empty.
 */
#ifndef WHERRY_NODE_FRONTEND_UI_USAGE_HISTORY_H
#define WHERRY_NODE_FRONTEND_UI_USAGE_HISTORY_H

#include "cluster/api/api_ui.h"

enum {
    SAMPLES_STEPS = 360,
    SAMPLES_FINE_MS = 10000,
    SAMPLES_COARSE_MS = 240000,
};

struct samples {
    struct usage_point last; /* the newest sample */
    struct samples_step {
        uint32_t number;                        /* the step's time divided by its length */
        float count, cpu, memory, rx, tx, disk; /* the number of samples, and their sums */
    } fine[SAMPLES_STEPS], coarse[SAMPLES_STEPS];
};

/* Add the sample @point to the fine and the coarse step that contain its time. */
void usage_samples_add(struct samples *samples, const struct usage_point *point);

/* Add to @sum the averages of the step that contains sum->at_ms: the coarse step if @coarse, or
 * else the fine one. Returns false, and adds nothing, if that step has no sample. */
bool usage_samples_sum(const struct samples *samples, bool coarse, struct usage_point *sum);

#endif
