/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/mount_watch.h"

#include "base/base.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/container/mount_probe.h"
#include "runtime/image/image.h"

enum {
    PERIOD_MS = 10000,
};

struct mount_watch {
    struct daemon *daemon;
    struct controller *controller;
    bool probed_once;
};

static void probe_all(void *arg)
{
    struct runtime *rt = ((const struct mount_watch *)arg)->daemon->runtime;
    int64_t began_ms = clock_boot_ms();
    char **ids = NULL;
    struct err err;
    if (container_list(rt, &ids, &err) < 0)
        return;
    for (char **id = ids; *id; id++) {
        cleanup_record struct container_record record = {0};
        if (container_record_load(rt, *id, &record, &err) < 0)
            continue;
        for (size_t i = 0; i < record.spec.mounts_n; i++)
            mount_probe(record.spec.mounts[i].source, NULL);
    }
    image_strings_free(ids);
    mount_probe_forget(began_ms);
}

static void step(void *self)
{
    struct mount_watch *watch = self;
    controller_tick(watch->controller, PERIOD_MS);
    if (watch->probed_once && !mount_probe_is_in_use())
        return;
    watch->probed_once = true;
    controller_job(watch->controller, POOL_CHECKS, probe_all, NULL, watch);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_SERIAL,
    .step = step,
    .release = free,
};

void mount_watch_start(struct daemon *d)
{
    struct mount_watch *watch = mem_alloc(1, sizeof(*watch));
    watch->daemon = d;
    watch->controller = controller_new(d, &ops, watch);
    controller_tick(watch->controller, PERIOD_MS);
}
