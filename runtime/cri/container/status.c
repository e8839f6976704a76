/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/container/status.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/cri/container/container_bundle.h"
#include "runtime/cri/container/cri_record.h"
#include "runtime/cri/pod/table.h"
#include "runtime/shim/protocol.h"

/* The codes that Kubernetes' users know from containerd. */
enum {
    EXIT_START_ERROR = 128,
    EXIT_KILLED = 137,
    EXIT_UNKNOWN = 255,
    CLEAR_MS = 1000,
};

static void set_exit(struct cri_container_status *status, int code, const char *reason,
                     const char *message, int64_t at_ms)
{
    status->state = CRI_EXITED;
    status->pid = 0;
    status->exit_code = code;
    status->finished_ms = at_ms > status->started_ms ? at_ms : status->started_ms;
    str_fill(status->reason, sizeof(status->reason), reason);
    str_fill(status->message, sizeof(status->message), message);
}

static void advance_to_exit(struct cri_container_status *status,
                            const struct container_state *state)
{
    if (status->started_ms == 0 && state->exit_code == SHIM_EXIT_START_FAILED) {
        set_exit(status, EXIT_START_ERROR, "StartError", "the OCI runtime could not start it",
                 state->finished_ms);
        return;
    }
    /* A power cut took the time, but the container did run. */
    status->started_ms = status->started_ms ? status->started_ms : state->finished_ms;
    const char *reason = state->oom_killed ? "OOMKilled" : state->exit_code ? "Error" : "Completed";
    set_exit(status, state->exit_code, reason, "", state->finished_ms);
}

void status_advance(struct cri_container_status *status, const struct container_state *state,
                    int64_t now_ms)
{
    if (status->state == CRI_EXITED)
        return;
    status->started_ms = state->started_ms ? state->started_ms : status->started_ms;
    bool started = status->started_ms != 0;
    if (state->status == CONTAINER_EXITED) {
        advance_to_exit(status, state);
    } else if (state->status == CONTAINER_RUNNING) {
        status->state = state->pid > 0 ? CRI_RUNNING : status->state;
        status->pid = state->pid;
    } else if (state->rebooted || (state->status == CONTAINER_CREATED && started)) {
        set_exit(status, EXIT_UNKNOWN, "Unknown", "the node restarted while it was running",
                 now_ms);
    } else if (state->status == CONTAINER_SHIM_LOST && started) {
        set_exit(status, EXIT_KILLED, "Error", "it was killed because its wherry-shim died",
                 now_ms);
    } else if (state->status == CONTAINER_SHIM_LOST) {
        set_exit(status, EXIT_START_ERROR, "StartError", "its start was interrupted", now_ms);
    }
}

static void publish(struct container_entry *entry, const struct cri_container_status *status)
{
    struct cri_pods *pods = entry->sandbox->pods;
    SCOPED_LOCK(&pods->lock);
    entry->status = *status;
    pthread_cond_broadcast(&pods->exited);
}

static void note_user(struct container_entry *entry)
{
    struct cri_pods *pods = entry->sandbox->pods;
    CRI(ContainerUser) *user =
        container_user_read(pods->rt, entry->container.core_id, &entry->arena);
    SCOPED_LOCK(&pods->lock);
    entry->user = user;
}

/* A full disk must not hide an exit from the kubelet. */
static void save(const struct container_entry *entry, bool durable)
{
    struct err err;
    if (cri_record_save_status(entry, durable, &err) < 0)
        log_warn("cri", "container %.12s: %s", entry->container.id, err.msg);
}

/* The kubelet keeps exited containers for long. Their cgroups would show up in its statistics, and
 * on version 1 their CPU limits would keep it from lowering the pod's. */
static void remove_cgroup(const struct container_entry *entry)
{
    const struct runtime *rt = entry->sandbox->pods->rt;
    cleanup_free char *group = container_group(rt, entry->container.core_id);
    cgroup_clear(rt, group, CLEAR_MS, NULL);
}

bool status_sync(struct container_entry *entry)
{
    struct cri_container_status status = entry->status;
    struct container_state state;
    entry->stale = false;
    if (entry->removed || status.state == CRI_EXITED)
        return true;
    int rv = container_state(entry->sandbox->pods->rt, entry->container.core_id, &state, NULL);
    if (rv < 0) /* its files were deleted, perhaps by a removal that failed later */
        state = (struct container_state){.status = CONTAINER_SHIM_LOST};
    status_advance(&status, &state, clock_wall_ms());
    if (status.state == entry->status.state) {
        bool starting = status.state == CRI_CREATED && state.status == CONTAINER_RUNNING;
        if (starting)
            entry->stale = true;
        return !starting;
    }
    bool decided = status.state == CRI_EXITED && state.status != CONTAINER_EXITED;
    bool new_start = status.started_ms != entry->status.started_ms;
    if (new_start && !entry->user)
        note_user(entry);
    publish(entry, &status);
    if (decided || new_start)
        save(entry, decided);
    if (status.state == CRI_EXITED)
        remove_cgroup(entry);
    return true;
}

static void exit_unstarted(struct container_entry *entry, int code, const char *reason,
                           const char *message)
{
    struct cri_container_status status = entry->status;
    if (entry->removed || status.state != CRI_CREATED)
        return;
    set_exit(&status, code, reason, message, clock_wall_ms());
    publish(entry, &status);
    save(entry, true);
    remove_cgroup(entry);
}

void status_fail_start(struct container_entry *entry, const char *message)
{
    struct container_state state;
    if (container_state(entry->sandbox->pods->rt, entry->container.core_id, &state, NULL) == 0 &&
        state.oom_killed)
        exit_unstarted(entry, state.exit_code, "OOMKilled", message);
    else
        exit_unstarted(entry, EXIT_START_ERROR, "StartError", message);
}

void status_abandon(struct container_entry *entry)
{
    exit_unstarted(entry, EXIT_UNKNOWN, "Unknown", "its sandbox stopped or the node restarted");
}

void status_recover(struct container_entry *entry)
{
    if (status_sync(entry) && sandbox_phase(entry->sandbox) != SANDBOX_READY)
        status_abandon(entry);
}
