/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/ui/usage_history.h"

static void add(struct samples_step *ring, int64_t step_ms, const struct usage_point *point)
{
    uint32_t number = (uint32_t)(point->at_ms / step_ms);
    struct samples_step *step = &ring[number % SAMPLES_STEPS];
    if (step->number != number)
        *step = (struct samples_step){.number = number};
    step->count++;
    step->cpu += (float)point->cpu_micro;
    step->memory += (float)point->memory_bytes;
    step->rx += (float)point->rx_bytes;
    step->tx += (float)point->tx_bytes;
    step->disk += (float)point->disk_bytes;
}

void usage_samples_add(struct samples *samples, const struct usage_point *point)
{
    samples->last = *point;
    add(samples->fine, SAMPLES_FINE_MS, point);
    add(samples->coarse, SAMPLES_COARSE_MS, point);
}

bool usage_samples_sum(const struct samples *samples, bool coarse, struct usage_point *sum)
{
    uint32_t number = (uint32_t)(sum->at_ms / (coarse ? SAMPLES_COARSE_MS : SAMPLES_FINE_MS));
    const struct samples_step *step =
        &(coarse ? samples->coarse : samples->fine)[number % SAMPLES_STEPS];
    if (step->number != number || step->count < 1)
        return false;
    sum->cpu_micro += (int64_t)(step->cpu / step->count);
    sum->memory_bytes += (int64_t)(step->memory / step->count);
    sum->rx_bytes += (int64_t)(step->rx / step->count);
    sum->tx_bytes += (int64_t)(step->tx / step->count);
    sum->disk_bytes += (int64_t)(step->disk / step->count);
    return true;
}
