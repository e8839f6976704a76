/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/offload.h"

#include "base/base.h"
#include "node/common/controller.h"
#include "runtime/net/fastpath/fastpath.h"

struct offload {
    struct controller *controller;
    struct fastpath *fast;
};

static void work(void *arg)
{
    struct offload *offload = arg;
    fastpath_offload(offload->fast);
}

static void done(void *arg)
{
    struct offload *offload = arg;
    controller_wake_in(offload->controller, FASTPATH_PAUSE_MS);
}

static void on_reports(void *arg)
{
    struct offload *offload = arg;
    controller_unwatch_fd(offload->controller, fastpath_fd(offload->fast));
    controller_job(offload->controller, POOL_NETWORK, work, done, offload);
}

static void listen_for_reports(void *self)
{
    struct offload *offload = self;
    controller_watch_fd(offload->controller, fastpath_fd(offload->fast), on_reports, offload);
}

static const struct controller_ops ops = {
    .step = listen_for_reports,
    .release = free,
};

struct offload *offload_new(struct daemon *d, struct fastpath *fast)
{
    if (fastpath_fd(fast) < 0)
        return NULL;
    struct offload *offload = mem_alloc(1, sizeof(*offload));
    *offload = (struct offload){.controller = controller_new(d, &ops, offload), .fast = fast};
    listen_for_reports(offload);
    return offload;
}
