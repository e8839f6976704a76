/* SPDX-License-Identifier: Apache-2.0 */
/*
 * tick - periodic timers that wake the loop together.
 *
 * libuv's repeating timers each keep their own phase, so ten of them wake an idle daemon ten times
 * a period. These fire at multiples of their period on the loop's clock. Give them periods that
 * divide one another: 250, 1000, 10000.
 *
 *     static void on_timer(uv_timer_t *timer)
 *     {
 *         tick_next(timer, on_timer, 1000);
 *         …
 *
 * Loop thread.
 */
#ifndef WHERRY_NODE_COMMON_TICK_H
#define WHERRY_NODE_COMMON_TICK_H

#include <uv.h>

/* Call @cb once, at the next multiple of @period_ms that is at least a quarter of it away. */
void tick_next(uv_timer_t *timer, uv_timer_cb cb, uint64_t period_ms);

#endif
