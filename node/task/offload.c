/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/offload.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "runtime/net/fastpath/fastpath.h"

struct offload {
    struct daemon *daemon;
    struct fastpath *fast;
    uv_poll_t poll;
    uv_timer_t pause;
    bool stopping;
};

static void on_reports(uv_poll_t *poll, int status, int events);

static void work(void *arg)
{
    struct offload *offload = arg;
    fastpath_offload(offload->fast);
}

static void on_paused(uv_timer_t *timer)
{
    struct offload *offload = timer->data;
    uv_poll_start(&offload->poll, UV_READABLE, on_reports);
}

static void done(void *arg)
{
    struct offload *offload = arg;
    if (!offload->stopping)
        uv_timer_start(&offload->pause, on_paused, FASTPATH_PAUSE_MS, 0);
}

static void on_reports(uv_poll_t *poll, int status, int events)
{
    struct offload *offload = poll->data;
    (void)status;
    (void)events;
    uv_poll_stop(poll);
    daemon_job(offload->daemon, POOL_NETWORK, work, done, offload);
}

struct offload *offload_new(struct daemon *d, struct fastpath *fast)
{
    if (fastpath_fd(fast) < 0)
        return NULL;
    struct offload *offload = mem_alloc(1, sizeof(*offload));
    *offload = (struct offload){.daemon = d, .fast = fast};
    check(uv_poll_init(&d->loop, &offload->poll, fastpath_fd(fast)) == 0);
    uv_timer_init(&d->loop, &offload->pause);
    offload->poll.data = offload->pause.data = offload;
    uv_poll_start(&offload->poll, UV_READABLE, on_reports);
    return offload;
}

void offload_stop(struct offload *offload)
{
    if (!offload)
        return;
    offload->stopping = true;
    uv_close((uv_handle_t *)&offload->poll, NULL);
    uv_close((uv_handle_t *)&offload->pause, NULL);
}

void offload_free(struct offload *offload)
{
    free(offload);
}
