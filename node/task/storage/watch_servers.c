/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/watch_servers.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/storage/storage_watch.h"
#include "runtime/bundle/container_record.h"
#include "runtime/container/container.h"
#include "runtime/container/mounts/mount_probe.h"
#include "runtime/image/image.h"

enum {
    PERIOD_MS = 10000,
};

static bool prepare(struct watched *item)
{
    int64_t *turns = item->data;
    storage_watch_tick(item, PERIOD_MS);
    ++*turns;
    /* The first turn comes while the daemon starts, which has more urgent work. */
    return *turns == 2 || mount_probe_is_in_use();
}

static void probe_all(struct watched *item)
{
    struct runtime *rt = item->daemon->runtime;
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

static const struct watch_kind kind = {
    .data_bytes = sizeof(int64_t),
    .pool = POOL_CHECKS,
    .prepare = prepare,
    .work = probe_all,
};

void watch_servers_start(struct daemon *d)
{
    storage_watch_add(d, &kind, "file servers");
}
