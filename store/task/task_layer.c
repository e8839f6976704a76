/* SPDX-License-Identifier: Apache-2.0 */
#include "store/task/task_layer.h"

#include "base/base.h"
#include "store/level.h"
#include "store/quota/disk_balance.h"
#include "store/spec/spec_change.h"

bool task_layer_matters(const struct spec *spec)
{
    return !spec->read_only && !spec->no_affinity && !mode_is_job(spec->mode) &&
           !spec_is_standalone(spec) && !*str_or_empty(spec->lifecycle.pod.namespace);
}

/* Whoever adds the volume that was missing wants to put the files into it. */
static bool gains_storage(const struct spec *old, const struct spec *new)
{
    for (size_t i = 0; i < new->mounts_n; i++) {
        bool is_new = !new->mounts[i].read_only;
        for (size_t k = 0; k < old->mounts_n; k++)
            is_new &= !str_equal(old->mounts[k].target, new->mounts[i].target);
        if (is_new)
            return true;
    }
    return false;
}

/* Changing a constraint is how Swarm's users move a task. */
static bool recreates(const struct spec *old, const struct spec *new)
{
    struct spec unmoved = *new; /* shallow */
    unmoved.constraints = old->constraints;
    unmoved.constraints_n = old->constraints_n;
    unmoved.max_per_node = old->max_per_node;
    return spec_replaces(old, &unmoved);
}

bool task_layer_is_kept(const struct task *task, const struct spec *spec,
                        const struct service *service)
{
    const struct spec *new = &service->spec;
    /* A live move takes the layer along. */
    if (!task_layer_matters(spec) || task->live.phase == LIVE_DONE)
        return false;
    if (task->keeps_written)
        return true;
    if (service->removed || (new->mode == MODE_REPLICATED && task->slot > new->replicas))
        return false;
    /* An outdated task of a stopped service is not being updated: its rollout may be paused. */
    return service->stopped || !recreates(spec, new) || gains_storage(spec, new);
}

bool task_layer_restart_deletes(struct store *store, const struct service *service)
{
    cleanup_of(disk_balance) struct disk_balance balance;
    disk_balance_read(store, &balance);
    return store_level(store) >= TASK_LAYER_LEVEL && task_layer_matters(&service->spec) &&
           disk_balance_room(&balance, service->stack).level != DISK_BELOW;
}

bool task_layer_frees_quota(const struct task *task, const struct service *service)
{
    return !task->keeps_written && service->freeing_revision == service->revision &&
           task->revision < service->revision;
}
