/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/mount_watch.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/tick.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/container/mount_probe.h"
#include "runtime/image/image.h"

enum {
    PERIOD_MS = 10000,
};

struct mount_watch {
    struct daemon *daemon;
    uv_timer_t timer;
    bool probed_once, busy, freed;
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

static void on_probed(void *arg)
{
    struct mount_watch *watch = arg;
    watch->busy = false;
    if (watch->freed)
        mount_watch_free(watch);
}

static void on_timer(uv_timer_t *timer)
{
    struct mount_watch *watch = timer->data;
    tick_next(timer, on_timer, PERIOD_MS);
    if (watch->busy || (watch->probed_once && !mount_probe_is_in_use()))
        return;
    watch->probed_once = watch->busy = true;
    daemon_job(watch->daemon, POOL_CHECKS, probe_all, on_probed, watch);
}

struct mount_watch *mount_watch_new(struct daemon *d)
{
    struct mount_watch *watch = mem_alloc(1, sizeof(*watch));
    watch->daemon = d;
    uv_timer_init(&d->loop, &watch->timer);
    watch->timer.data = watch;
    tick_next(&watch->timer, on_timer, PERIOD_MS);
    return watch;
}

void mount_watch_free(struct mount_watch *watch)
{
    if (!watch)
        return;
    watch->freed = true;
    if (!watch->busy)
        uv_close((uv_handle_t *)&watch->timer, free_closed);
}
