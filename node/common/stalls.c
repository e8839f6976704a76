/* SPDX-License-Identifier: Apache-2.0 */
#include "node/common/stalls.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/time/clock.h"
#include "cluster/api/api.h"

#include <signal.h>
#include <stdlib.h>
#include <uv.h>

struct stalls {
    uv_prepare_t prepare;
    int64_t last_ns;
    uint64_t last_idle_ns;
    struct stalls_reply seen;
};

enum {
    STALL_LOG_MS = 200,
    LONG_TURN_MS = 4,
};

/* One turn of the loop lies between two prepares; what it did not idle in poll, it worked. */
static void on_prepare(uv_prepare_t *handle)
{
    struct stalls *s = handle->data;
    int64_t now = clock_mono_ns();
    uint64_t idle = uv_metrics_idle_time(handle->loop);
    int64_t busy_us = (now - s->last_ns - (int64_t)(idle - s->last_idle_ns)) / 1000;
    s->last_ns = now;
    s->last_idle_ns = idle;
    s->seen.turns++;
    if (busy_us > s->seen.longest_us)
        s->seen.longest_us = busy_us;
    s->seen.over_20ms += busy_us > 20000;
    s->seen.over_100ms += busy_us > 100000;
    if (busy_us > STALL_LOG_MS * 1000)
        log_warn("loop", "one event loop iteration took %lld ms", (long long)(busy_us / 1000));
}

bool stalls_turn_is_long(const struct stalls *s)
{
    return s && clock_mono_ns() - s->last_ns -
                        (int64_t)(uv_metrics_idle_time(s->prepare.loop) - s->last_idle_ns) >
                    LONG_TURN_MS * INT64_C(1000000);
}

/* libuv forgets how long it slept when a signal interrupts it, so the sleep would count as work.
 * Workers block all signals, so the SIGCHLD of their children would go to the loop's thread. */
static void block_sigchld(void)
{
    sigset_t child;
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    pthread_sigmask(SIG_BLOCK, &child, NULL);
}

struct stalls *stalls_new(struct uv_loop_s *loop)
{
    struct stalls *s = mem_alloc(1, sizeof(*s));
    block_sigchld();
    uv_loop_configure(loop, UV_METRICS_IDLE_TIME);
    uv_prepare_init(loop, &s->prepare);
    s->prepare.data = s;
    s->last_ns = clock_mono_ns();
    uv_prepare_start(&s->prepare, on_prepare);
    uv_unref((uv_handle_t *)&s->prepare);
    return s;
}

void stalls_started(struct stalls *s)
{
    int64_t now = clock_mono_ns();
    s->seen.start_us = (now - s->last_ns) / 1000;
    s->last_ns = now;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void stalls_free(struct stalls *s)
{
    uv_close((uv_handle_t *)&s->prepare, on_closed);
}

void stalls_take(struct stalls *s, struct stalls_reply *ret)
{
    *ret = s->seen;
    s->seen = (struct stalls_reply){.start_us = ret->start_us};
}
