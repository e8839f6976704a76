/* SPDX-License-Identifier: Apache-2.0 */
/* Makes a task wait while tasks of a removed service still write to the same storage, as after a
 * rename. */
#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/storage/storage.h"
#include "store/storage/volume_users.h"

static struct ruling wait_for(const char *stack, const char *service, const char *storage)
{
    return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DATA, "waits for %s.%s to stop writing to %s",
                     stack, service, storage);
}

static bool is_removed(struct store *store, int64_t service_id)
{
    cleanup_of(service) struct service service = {0};
    return store_get(store, TABLE_SERVICE, service_id, &service) < 0 || service.removed;
}

static struct ruling check_this_node(const struct agent_view *a)
{
    for (const struct agent_view *b = reconcile_agents(a->daemon->task->reconcile); b;
         b = b->next) {
        if (b->task.service_id == a->task.service_id || b->spec.mounts_n == 0 || b->run == 0 ||
            !agent_may_run(b))
            continue;
        cleanup_free char *storage = storage_written_by_both(&a->spec, &b->spec);
        if (storage && is_removed(a->daemon->store, b->task.service_id))
            return wait_for(b->task.stack, b->task.service, storage);
    }
    return RULING_GO;
}

/* Only a node that is up will say when its task has stopped. */
static bool runs_elsewhere(const struct daemon *d, const struct service *service)
{
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(d->store, TABLE_TASK, BY_SERVICE_ID, service->id, &tasks, &n);
    for (size_t i = 0; i < n && !found; i++) {
        cleanup_of(node) struct node node = {0};
        found = tasks[i].node_id != d->id && !task_is_terminal(tasks[i].state) &&
                store_get(d->store, TABLE_NODE, tasks[i].node_id, &node) == 0 &&
                node.status == NODE_UP;
    }
    record_free_list(&task_type, tasks, n);
    return found;
}

/* A volume on a file server can have a writer on any node. */
static struct ruling check_other_nodes(const struct agent_view *a, const struct mount_spec *mount)
{
    cleanup_of(volume) struct volume volume = {0};
    struct ruling ruling = RULING_GO;
    struct service *users;
    size_t n;
    if (mount->kind != MOUNT_VOLUME ||
        store_find(a->daemon->store, TABLE_VOLUME, str_or_empty(mount->source), &volume) < 0 ||
        storage_of_volume(&volume) != STORAGE_REMOTE)
        return ruling;
    volume_users_list(a->daemon->store, volume.name, &users, &n);
    for (const struct service *s = users; n > 0 && s < users + n; s++) {
        cleanup_free char *storage = s->removed && s->id != a->task.service_id
                                         ? storage_written_by_both(&a->spec, &s->spec)
                                         : NULL;
        if (storage && runs_elsewhere(a->daemon, s))
            ruling = wait_for(s->stack, s->name, storage);
    }
    record_free_list(&service_type, users, n);
    return ruling;
}

static struct ruling check_writers(const struct agent_view *a, const void *state,
                                   enum gate_stage stage)
{
    (void)state;
    if (stage != STAGE_START || a->run > 0 || !spec_writes_storage(&a->spec))
        return RULING_GO;
    struct ruling ruling = check_this_node(a);
    for (size_t i = 0; i < a->spec.mounts_n && ruling.verdict == GATE_GO; i++)
        ruling = check_other_nodes(a, &a->spec.mounts[i]);
    return ruling;
}

const struct gate writer_gate = {.ask = check_writers};
