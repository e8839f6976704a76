/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/volume_hold.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/offsite/offsite_path.h"
#include "store/storage/per_replica.h"
#include "store/storage/written_file.h"
#include "store/task/task_hold.h"

#include <utlist.h>

struct volume_hold {
    struct daemon *daemon;
    char **volumes;
    size_t volumes_n;
    bool writers_only;
    char *purpose;
    struct volume_hold *next;
};

static bool is_mount_of(const struct agent_view *a, const struct mount_spec *mount,
                        const char *name)
{
    if (!mount_travels(mount))
        return mount->kind == MOUNT_VOLUME ? str_equal(mount->source, name)
                                           : offsite_path_is_mounted(mount, name);
    cleanup_free char *file = written_file_name(a->task.stack, mount->source);
    return str_equal(file, name);
}

bool volume_hold_applies(const struct agent_view *a, const char *name, bool writable)
{
    for (size_t i = 0; i < a->spec.mounts_n; i++)
        if ((!writable || !a->spec.mounts[i].read_only) && is_mount_of(a, &a->spec.mounts[i], name))
            return true;
    if (per_replica_is_borrowed(&a->spec) &&
        slot_volume_slot(name, str_or_empty(a->task.stack), a->spec.network_of) == a->task.slot)
        return true;
    return slot_volume_slot(name, str_or_empty(a->task.stack), str_or_empty(a->task.service)) ==
           (mode_is_global(a->spec.mode) ? 0 : a->task.slot);
}

static bool covers(const struct volume_hold *hold, const struct agent_view *a)
{
    for (size_t i = 0; i < hold->volumes_n; i++)
        if (volume_hold_applies(a, hold->volumes[i], hold->writers_only))
            return true;
    return false;
}

static const struct volume_hold *find_hold(const struct agent_view *a)
{
    const struct volume_hold *hold = a->daemon->task->holds;
    while (hold && !covers(hold, a))
        hold = hold->next;
    return hold;
}

static int reason_of(const struct volume_hold *hold)
{
    return hold->writers_only ? REASON_HELD_FOR_BACKUP : REASON_RESTORING;
}

static bool has_running(const struct volume_hold *hold, bool one_offs_only)
{
    for (const struct agent_view *a = reconcile_agents(hold->daemon->task->reconcile); a;
         a = a->next)
        if (agent_view_may_run(a) && covers(hold, a) && (!one_offs_only || agent_view_runs_once(a)))
            return true;
    return false;
}

static void wake(struct daemon *d)
{
    if (!d->stopping)
        reconcile_wake(d->task->reconcile);
}

struct volume_hold *volume_hold_take(struct daemon *d, const char *const *volumes, size_t n,
                                     bool writers_only, const char *purpose)
{
    struct volume_hold *hold = mem_alloc(1, sizeof(*hold));
    *hold = (struct volume_hold){
        .daemon = d, .writers_only = writers_only, .purpose = str_copy(purpose)};
    for (size_t i = 0; i < n; i++)
        LIST_ADD(hold->volumes) = str_copy(volumes[i]);
    LL_APPEND(d->task->holds, hold);
    wake(d);
    return hold;
}

bool volume_hold_is_quiet(const struct volume_hold *hold)
{
    if (!reconcile_has_read(hold->daemon->task->reconcile))
        return false;
    /* The end of a one-off task wakes only its own agent, and the others wait for that. */
    bool running = has_running(hold, false);
    if (running)
        wake(hold->daemon);
    return !running;
}

void volume_hold_release(struct volume_hold *hold)
{
    if (!hold)
        return;
    LL_DELETE(hold->daemon->task->holds, hold);
    wake(hold->daemon);
    for (size_t i = 0; i < hold->volumes_n; i++)
        free(hold->volumes[i]);
    free(hold->volumes);
    free(hold->purpose);
    free(hold);
}

static struct ruling check_hold(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    (void)state;
    const struct volume_hold *hold = find_hold(a);
    if (hold && (stage == STAGE_CREATE || stage == STAGE_START))
        return ruling_of(GATE_WAIT, reason_of(hold), "waits for %s", hold->purpose);
    if (hold && stage == STAGE_RUN && !has_running(hold, true))
        return ruling_of(GATE_SUSPEND, reason_of(hold), "stopping for %s", hold->purpose);
    return RULING_GO;
}

const struct gate hold_gate = {.ask = check_hold};
