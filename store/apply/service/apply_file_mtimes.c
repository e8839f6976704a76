/* SPDX-License-Identifier: Apache-2.0 */
/* The modification times of read-only files. Web servers derive ETag and Last-Modified from them,
 * so all nodes need the same time, and each change a later second. */
#include "store/apply/apply.h"

#include "base/base.h"
#include "base/list.h"
#include "store/level.h"

#include <sys/param.h>

enum {
    SECOND_MS = 1000,
};

static int64_t time_of(const struct service *service, const char *digest)
{
    for (size_t i = 0; i < service->files_times_n; i++)
        if (str_equal(service->files_times[i].digest, digest))
            return service->files_times[i].modified_ms;
    return 0;
}

static bool mounts(const struct spec *spec, const char *digest)
{
    for (size_t i = 0; i < spec->mounts_n; i++)
        if (mount_travels(&spec->mounts[i]) && str_equal(spec->mounts[i].digest, digest))
            return true;
    return false;
}

static void add_time(struct service *service, const char *digest, int64_t modified_ms)
{
    LIST_ADD(service->files_times) = (struct files_time){str_copy(digest), modified_ms};
}

/* During a rollout, tasks of the revision before may still serve their files. */
static void forget_unused(struct service *service)
{
    size_t n = 0;
    bool settled = service->rollout == ROLLOUT_NONE || service->rollout == ROLLOUT_DONE ||
                   service->rollout == ROLLOUT_ROLLED_BACK;
    for (size_t i = 0; i < service->files_times_n; i++) {
        bool recent = !settled && service->files_times_n - i <= 2 * service->spec.mounts_n;
        if (recent || mounts(&service->spec, service->files_times[i].digest))
            service->files_times[n++] = service->files_times[i];
        else
            free(service->files_times[i].digest);
    }
    service->files_times_n = n;
}

void files_times_revise(struct apply *apply, struct service *service, const struct spec *spec,
                        const struct service *siblings, size_t siblings_n)
{
    int64_t next_ms = apply->now_ms / SECOND_MS * SECOND_MS;
    if (store_level(apply->store) < 10)
        return;
    for (size_t i = 0; i < service->files_times_n; i++)
        next_ms = MAX(next_ms, service->files_times[i].modified_ms + SECOND_MS);
    forget_unused(service);
    for (size_t i = 0; i < spec->mounts_n; i++) {
        const char *digest = spec->mounts[i].digest;
        int64_t shared_ms = 0;
        if (!mount_travels(&spec->mounts[i]) || time_of(service, digest) != 0)
            continue;
        for (size_t k = 0; k < siblings_n && shared_ms == 0; k++)
            if (mounts(&siblings[k].spec, digest))
                shared_ms = time_of(&siblings[k], digest);
        add_time(service, digest, shared_ms ? shared_ms : next_ms);
    }
}
