/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/tick.h"

void tick_next(uv_timer_t *timer, uv_timer_cb cb, uint64_t period_ms)
{
    uint64_t in_ms = period_ms - uv_now(timer->loop) % period_ms;
    uv_timer_start(timer, cb, in_ms < period_ms / 4 ? in_ms + period_ms : in_ms, 0);
}
