/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/lifecycle.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "runtime/container/container.h"
#include "runtime/container/inspect/pod_log.h"
#include "runtime/container/lifecycle/update.h"
#include "runtime/cri/container/container_config.h"
#include "runtime/cri/container/cri_record.h"
#include "runtime/cri/container/image_volumes.h"
#include "runtime/cri/container/status.h"
#include "runtime/cri/pod/table.h"

#include <time.h>

#define NS_PER_S INT64_C(1000000000)

enum {
    CANCEL_POLL_MS = 200,
};

static struct runtime *runtime_of(const struct container_entry *entry)
{
    return entry->sandbox->pods->rt;
}

/* The caller holds both locks. */
static int force_exit(struct container_entry *entry, struct err *err)
{
    if (entry->removed)
        return 0;
    int rv = container_kill(runtime_of(entry), entry->container.core_id, err);
    status_sync(entry);
    return rv;
}

int lifecycle_end(struct container_entry *entry, struct err *err)
{
    SCOPED_LOCK(&entry->syncing);
    int rv = force_exit(entry, err);
    if (rv == 0)
        status_abandon(entry);
    return rv;
}

int lifecycle_remove(struct container_entry *entry, struct err *err)
{
    SCOPED_LOCK(&entry->syncing);
    if (entry->removed)
        return 0;
    int rv = container_remove(runtime_of(entry), entry->container.core_id, err);
    if (rv < 0)
        return rv;
    image_volumes_release(entry);
    table_remove_container(entry);
    return 0;
}

/* Stop and Remove succeed for a container that is gone: then *@ret_container stays NULL. */
static int find_if_present(struct cri_call *call, const char *id,
                           struct cri_container **ret_container, struct err *err)
{
    int rv = cri_container_find(call->cri->pods, id, ret_container, err);
    return rv == ERR_NOTFOUND ? 0 : rv;
}

int cri_remove_container(struct cri_call *call, const CRI(RemoveContainerRequest) *request,
                         CRI(RemoveContainerResponse) *response, struct err *err)
{
    (void)response;
    cleanup_container struct cri_container *container = NULL;
    int rv = find_if_present(call, request->container_id, &container, err);
    if (!container)
        return rv;
    struct container_entry *entry = container_entry_of(container);
    SCOPED_LOCK(&entry->sandbox->busy);
    return lifecycle_remove(entry, err);
}

/* --- stop ------------------------------------------------------------------------------------- */

/* Only once: many programs take a second signal as an order to exit without cleaning up. */
static int send_stop_signal(struct container_entry *entry, int64_t due_ms, struct err *err)
{
    struct runtime *rt = runtime_of(entry);
    const char *id = entry->container.core_id;
    struct container_state state;
    struct container_stop stop;
    SCOPED_LOCK(&entry->sandbox->busy);
    int rv = container_state(rt, id, &state, err);
    if (rv == 0 && state.status == CONTAINER_RUNNING && state.stop_due_ms == 0)
        rv = container_stop(rt, id, due_ms, &stop, err);
    return rv == ERR_NOTFOUND ? 0 : rv;
}

/* True if it still runs after at most @ms. */
static bool runs_after(struct container_entry *entry, int64_t ms)
{
    struct cri_pods *pods = entry->sandbox->pods;
    int64_t until_ns = clock_mono_ns() + ms * 1000000;
    struct timespec until = {.tv_sec = until_ns / NS_PER_S, .tv_nsec = until_ns % NS_PER_S};
    SCOPED_LOCK(&pods->lock);
    while (!entry->removed && entry->status.state == CRI_RUNNING)
        if (pthread_cond_timedwait(&pods->exited, &pods->lock, &until) != 0)
            return true;
    return false;
}

int cri_stop_container(struct cri_call *call, const CRI(StopContainerRequest) *request,
                       CRI(StopContainerResponse) *response, struct err *err)
{
    (void)response;
    cleanup_container struct cri_container *container = NULL;
    int rv = find_if_present(call, request->container_id, &container, err);
    if (!container)
        return rv;
    struct container_entry *entry = container_entry_of(container);
    int64_t seconds = request->timeout > INT32_MAX ? INT32_MAX : request->timeout;
    int64_t due_ms = seconds > 0 ? clock_boot_ms() + seconds * 1000 : 0;
    if (due_ms > 0 && send_stop_signal(entry, due_ms, err) < 0)
        return err->code;
    for (int64_t left; (left = due_ms - clock_boot_ms()) > 0;) {
        if (!runs_after(entry, left < CANCEL_POLL_MS ? left : CANCEL_POLL_MS))
            break;
        /* A kubelet that restarts asks again; the container keeps its grace period. */
        if (cri_call_check(call, err) < 0)
            return err->code;
    }
    SCOPED_LOCK(&entry->sandbox->busy);
    SCOPED_LOCK(&entry->syncing);
    return force_exit(entry, err);
}

/* --- changes ---------------------------------------------------------------------------------- */

static void swap_resources(struct container_entry *entry, CRI(LinuxContainerResources) *resources,
                           struct arena *arena)
{
    SCOPED_LOCK(&entry->sandbox->pods->lock);
    struct arena old = entry->resources_arena;
    entry->resources_arena = *arena;
    entry->resources = resources;
    *arena = old;
}

int cri_update_container_resources(struct cri_call *call,
                                   const CRI(UpdateContainerResourcesRequest) *request,
                                   CRI(UpdateContainerResourcesResponse) *response, struct err *err)
{
    (void)response;
    cleanup_container struct cri_container *container = NULL;
    if (cri_container_find(call->cri->pods, request->container_id, &container, err) < 0)
        return err->code;
    if (request->windows || !request->linux_)
        return err_set(err, ERR_INVALID,
                       "cannot update the container: expected resources for Linux");
    struct container_entry *entry = container_entry_of(container);
    SCOPED_LOCK(&entry->sandbox->busy);
    SCOPED_LOCK(&entry->syncing);
    cleanup_arena struct arena arena = {0};
    struct container_spec limits = {0};
    CRI(LinuxContainerResources) *merged = CRI_CLONE(&arena, entry->resources);
    unsigned set = container_config_merge_resources(&arena, merged, request->linux_);
    container_config_resources(call->arena, merged, &limits);
    if (container_update(call->cri->rt, container->core_id, set, &limits, err) < 0)
        return err->code;
    swap_resources(entry, merged, &arena);
    return cri_record_save_status(entry, true, err);
}

int cri_reopen_container_log(struct cri_call *call, const CRI(ReopenContainerLogRequest) *request,
                             CRI(ReopenContainerLogResponse) *response, struct err *err)
{
    (void)response;
    cleanup_container struct cri_container *container = NULL;
    if (cri_container_find(call->cri->pods, request->container_id, &container, err) < 0)
        return err->code;
    if (!*container->log_path)
        return err_set(err, ERR_CONFLICT, "cannot reopen the log: container %.12s has no log",
                       container->id);
    int rv = container_reopen_log(call->cri->rt, container->core_id, err);
    if (rv == ERR_NOTFOUND && cri_container_status(container).state != CRI_RUNNING)
        return err_set(err, ERR_CONFLICT, "container %.12s is not running", container->id);
    return rv;
}
