/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/restore_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "cluster/raft/consensus.h"
#include "node/common/daemon.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "store/offsite/data_operation.h"

const struct restore_waits *restore_gate_waits(struct daemon *d)
{
    if (!d->task->has_read_restores)
        d->task->restore_waits = restore_waits_read(d->store);
    d->task->has_read_restores = true;
    return d->task->restore_waits;
}

void restore_gate_release(struct daemon *d)
{
    restore_waits_free(steal(&d->task->restore_waits));
    d->task->has_read_restores = false;
}

bool restore_gate_on_change(struct daemon *d, uint64_t tables)
{
    const uint64_t others =
        TABLE_BIT(TABLE_SERVICE) | TABLE_BIT(TABLE_VOLUME) | TABLE_BIT(TABLE_NODE);
    if (!(tables & TABLE_BIT(TABLE_OFFSITE_RESTORE)) &&
        !(d->task->restore_waits && tables & others))
        return false;
    restore_gate_release(d);
    return true;
}

static char *describe_wait(const struct agent_view *a, const struct data_operation *row)
{
    if (row->origin == ORIGIN_MOVE)
        return str_printf("the move of %s", row->destination);
    cleanup_free char *status = data_operation_status(a->daemon->store, row);
    /* An error may quote data, which those who see another stack's task must not see. */
    const bool is_own = row->kind == OFFSITE_IMAGE ||
                        data_operation_is_mounted(row, a->task.stack, a->task.service, 0, &a->spec);
    const char *error = is_own ? str_or_empty(row->error) : "";
    return str_printf("the restore of %s (%s)%s%s",
                      row->kind == OFFSITE_IMAGE ? "its image" : row->destination, status,
                      *error ? "; last error: " : "", error);
}

static struct ruling check_restore(const struct agent_view *a, const void *state,
                                   enum gate_stage stage)
{
    (void)state;
    if (stage == STAGE_WANTED || stage >= STAGE_STOP)
        return RULING_GO;
    const enum restore_stage at = stage == STAGE_FETCH ? RESTORE_BEFORE_FETCH
                                  : stage == STAGE_RUN ? RESTORE_WHILE_RUNNING
                                                       : RESTORE_BEFORE_START;
    const struct data_operation *row =
        restore_waits_find(restore_gate_waits(a->daemon), 0, &a->task, &a->spec, at);
    if (!row)
        return RULING_GO;
    cleanup_free char *purpose = describe_wait(a, row);
    const int reason = data_operation_words(row).reason;
    return stage == STAGE_RUN ? ruling_of(GATE_SUSPEND, reason, "stopping for %s", purpose)
                              : ruling_of(GATE_WAIT, reason, "waits for %s", purpose);
}

const struct gate restore_gate = {.ask = check_restore};

static bool runs_elsewhere(struct daemon *d, const struct task *task, int64_t id)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(spec) struct spec spec = {0};
    return (task->state == TASK_STARTING || task->state == TASK_RUNNING) &&
           task->node_id != d->id && store_get(d->store, TABLE_NODE, task->node_id, &node) == 0 &&
           node.status == NODE_UP && store_task_spec(d->store, task, &spec) == 0 &&
           restore_waits_find(restore_gate_waits(d), id, task, &spec, RESTORE_WHILE_RUNNING);
}

bool restore_gate_is_quiet(struct daemon *d, int64_t id)
{
    struct task *tasks;
    size_t n;
    bool quiet = reconcile_has_read(d->task->reconcile);
    /* A fetch that began before the gate closed may be writing the deploy's files. */
    for (const struct agent_view *a = reconcile_agents(d->task->reconcile); a && quiet; a = a->next)
        if (agent_view_may_run(a) || a->busy)
            quiet = !restore_waits_find(restore_gate_waits(d), id, &a->task, &a->spec,
                                        agent_view_may_run(a) ? RESTORE_WHILE_RUNNING
                                                              : RESTORE_BEFORE_FETCH);
    if (!quiet)
        return false;
    store_list(d->store, TABLE_TASK, BY_NONE, 0, &tasks, &n);
    for (size_t i = 0; i < n && quiet; i++)
        quiet = !runs_elsewhere(d, &tasks[i], id);
    record_free_list(&task_type, tasks, n);
    return quiet;
}

bool restore_gate_is_closed(struct daemon *d, int64_t id)
{
    cleanup_of(data_operation) struct data_operation row = {0};
    return d->consensus && store_get(d->store, TABLE_OFFSITE_RESTORE, id, &row) == 0 &&
           row.phase == RESTORE_EXCHANGING &&
           consensus_keep_committed(d->consensus, row.modified_index) &&
           restore_gate_is_quiet(d, id);
}
