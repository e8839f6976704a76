/* SPDX-License-Identifier: Apache-2.0 */
#include "node/storage/copies/standby_images.h"

#include "base/base.h"
#include "base/log.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/image_prefetch.h"

enum {
    SETTLE_MS = 2000, /* by then the primary's node may have the image, and pass it on */
    RETRY_MS = 60000,
};

struct standby_images {
    struct daemon *daemon;
    int64_t due_ms; /* boot time; 0: nothing is due */
    bool busy, freed;
    /* The job's while it runs. */
    struct spec *specs;
    size_t specs_n;
    bool failed;
};

struct standby_images *standby_images_new(struct daemon *d)
{
    struct standby_images *images = mem_alloc(1, sizeof(*images));
    images->daemon = d;
    standby_images_on_change(images);
    return images;
}

void standby_images_free(struct standby_images *images)
{
    images->freed = true;
    if (!images->busy)
        free(images);
}

void standby_images_on_change(struct standby_images *images)
{
    int64_t soon_ms = clock_boot_ms() + SETTLE_MS;
    if (images->due_ms == 0 || images->due_ms > soon_ms)
        images->due_ms = soon_ms;
}

static bool on_progress(void *arg, const char *text)
{
    const struct standby_images *images = arg;
    (void)text;
    return !atomic_load(&images->daemon->giving_up);
}

static void work_fetch(void *arg)
{
    struct standby_images *images = arg;
    struct runtime *rt = images->daemon->runtime;
    for (size_t i = 0; i < images->specs_n; i++) {
        const struct spec *spec = &images->specs[i];
        struct err err;
        if (image_prefetch(rt, spec, on_progress, images, &err) == 0)
            continue;
        log_warn("volume", "cannot fetch %.100s for a failover: %s", spec->image, err.msg);
        images->failed = true;
    }
}

static void done_fetch(void *arg)
{
    struct standby_images *images = arg;
    record_free_list(&spec_type, steal(&images->specs), images->specs_n);
    images->specs_n = 0;
    images->busy = false;
    if (images->failed && images->due_ms == 0)
        images->due_ms = clock_boot_ms() + RETRY_MS;
    if (images->freed)
        free(images);
}

static void on_service(void *arg, const void *row)
{
    struct standby_images *images = arg;
    const struct service *service = row;
    struct daemon *d = images->daemon;
    for (size_t i = 0; i < service->spec.mounts_n && !service->removed; i++) {
        const struct mount_spec *mount = &service->spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (mount->kind == MOUNT_VOLUME &&
            store_find(d->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) == 0 &&
            volume.replication.second_node_id == d->id) {
            image_prefetch_list(&service->spec, &images->specs, &images->specs_n);
            return;
        }
    }
}

void standby_images_step(struct standby_images *images)
{
    if (images->busy || images->due_ms == 0 || clock_boot_ms() < images->due_ms)
        return;
    images->due_ms = 0;
    images->failed = false;
    store_each(images->daemon->store, TABLE_SERVICE, on_service, images);
    images->busy = images->specs_n > 0;
    if (images->busy)
        daemon_job(images->daemon, POOL_IMAGES, work_fetch, done_fetch, images);
}
