/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/volume_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/replication/replication.h"
#include "store/storage/write_rule.h"

bool volume_gate_is_open(const struct daemon *d, const struct volume *volume)
{
    if (replication_uses_directory(volume))
        return true;
    return volume->replication.phase == REPLICATION_ACTIVE &&
           write_rule_of_volume(volume, d->id) == WRITE_ALLOWED && d->task->copy_is_mounted &&
           d->task->copy_is_mounted(d->task->copies, volume);
}

static struct ruling check_volumes(const struct agent_view *a, const void *state,
                                   enum gate_stage stage)
{
    (void)state;
    if (stage != STAGE_CREATE && stage != STAGE_START)
        return RULING_GO;
    for (size_t i = 0; i < a->spec.mounts_n; i++) {
        const struct mount_spec *mount = &a->spec.mounts[i];
        cleanup_of(volume) struct volume volume = {0};
        if (mount->kind != MOUNT_VOLUME ||
            store_find(a->daemon->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) < 0 ||
            volume_gate_is_open(a->daemon, &volume))
            continue;
        const char *error = str_or_empty(volume.replication.primary.error);
        if (!*error && volume.replication.phase == REPLICATION_CREATING)
            error = str_or_empty(volume.replication.second.error);
        return ruling_of(GATE_WAIT, *error ? REASON_COPY_FAILED : REASON_WAITING_FOR_DATA,
                         "waits for volume %s to be mounted%s%s", volume.name, *error ? ": " : "",
                         error);
    }
    return RULING_GO;
}

const struct gate volume_gate = {.ask = check_volumes};

bool volume_gate_is_in_use(const struct daemon *d, const char *name)
{
    if (!reconcile_has_read(d->task->reconcile))
        return true;
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a; a = a->next)
        for (size_t i = 0; i < a->spec.mounts_n && agent_view_may_run(a); i++)
            if (a->spec.mounts[i].kind == MOUNT_VOLUME && str_equal(a->spec.mounts[i].source, name))
                return true;
    return false;
}
