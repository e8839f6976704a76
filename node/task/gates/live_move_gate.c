/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/live_move_gate.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/image/local/blobs.h"
#include "node/image/local/daemon_state_for_images.h"
#include "node/storage/transfer/transfer.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/task_data_loss_check.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/shim/protocol.h"
#include "store/storage/volume_move.h"

#include <stdatomic.h>

enum {
    AGAIN_MS = 1000,
};

static bool is_old(const struct agent *a)
{
    return live_move_is_under_way(&a->task.live) && a->task.desired == DESIRED_RUN;
}

bool live_gate_has_turn(const struct agent *a)
{
    return a->task.live.phase >= LIVE_COPYING && a->task.desired == DESIRED_READY;
}

/* This stays true if the slot is handed over before the restore has begun. */
bool live_gate_restores(const struct agent *a)
{
    return a->live.accepted == LIVE_RESTORING && a->live.next == LIVE_RESTORING && !a->live.error;
}

bool live_gate_pauses_checks(const struct agent *a)
{
    return is_old(a) || a->live.held_for != 0;
}

/* Forget what was known of an earlier move. */
static void follow_row(struct agent *a)
{
    struct live_gate *gate = &a->live;
    const int64_t move = live_move_is_under_way(&a->task.live) ? a->task.live.index : 0;
    if (gate->move == move)
        return;
    gate->move = move;
    gate->retry_ms = 0;
    if (move == 0) /* see live_gate_restores() */
        return;
    gate->next = gate->accepted = LIVE_NONE;
    free(steal(&gate->error));
}

static void fail(struct agent *a, const char *what, const char *why)
{
    if (!a->live.error)
        a->live.error = str_printf("%s on %s: %s", what, a->daemon->name, why);
}

static void try_later(struct agent *a)
{
    a->live.retry_ms = clock_boot_ms() + AGAIN_MS;
}

/* --- jobs ------------------------------------------------------------------------------------- */

struct live_job {
    struct agent *agent;
    struct runtime *runtime;
    struct exchanges *exchanges;
    const atomic_bool *giving_up;
    char id[sizeof(((struct agent *)0)->id)];
    struct live_move move;
    int64_t from_node_id;
    struct task_storage storage;
    struct err err;
    void (*done)(struct agent *a, const struct live_job *job);
};

static void on_job_done(void *arg)
{
    cleanup_free struct live_job *job = arg;
    struct agent *a = job->agent;
    a->busy = false;
    task_storage_release(&job->storage);
    if (a->daemon->stopping)
        return;
    job->done(a, job);
    agent_step(a);
}

static void run_job(struct agent *a, void (*work)(void *),
                    void (*done)(struct agent *, const struct live_job *))
{
    struct daemon *d = a->daemon;
    cleanup_of(task) struct task other = {0};
    struct live_job *job = mem_alloc(1, sizeof(*job));
    store_get(d->store, TABLE_TASK, a->task.live.other_task, &other);
    *job = (struct live_job){.agent = a,
                             .runtime = d->runtime,
                             .exchanges = blobs_exchanges(d->images->blobs),
                             .giving_up = &d->giving_up,
                             .move = a->task.live,
                             .from_node_id = other.node_id,
                             .done = done};
    memcpy(job->id, a->id, sizeof(job->id));
    task_storage_read(d, &a->spec, true, false, &job->storage);
    a->busy = true;
    daemon_job(d, POOL_OFFSITE, work, on_job_done, job);
}

static void work_checkpoint(void *arg)
{
    struct live_job *job = arg;
    live_checkpoint_write(job->runtime, job->id, job->move.index, &job->err);
}

static void done_checkpoint(struct agent *a, const struct live_job *job)
{
    if (job->err.code == 0) {
        a->live.held_for = job->move.index;
        a->live.next = LIVE_COPYING;
    } else if (job->err.code == ERR_BUSY) {
        try_later(a);
    } else {
        fail(a, "the checkpoint failed", job->err.msg);
    }
}

static void work_discard(void *arg)
{
    struct live_job *job = arg;
    /* As at a start, this takes back the record that its volumes have moved away. */
    if (live_checkpoint_discard(job->runtime, job->id, &job->err) == 0 &&
        task_storage_check(job->runtime, &job->storage, &(struct err){0}) == 0)
        task_storage_note(job->runtime, &job->storage);
}

static void done_discard(struct agent *a, const struct live_job *job)
{
    if (job->err.code == 0) {
        a->live.held_for = 0;
        return;
    }
    log_warn("node", "%s: discard its checkpoint: %s", a->id, job->err.msg);
    try_later(a);
}

static bool is_wanted(void *arg, int64_t percent)
{
    const struct live_job *job = arg;
    (void)percent;
    return !atomic_load(job->giving_up);
}

static int copy_part(struct live_job *job, enum checkpoint_part part)
{
    cleanup_free char *path = NULL;
    cleanup_free char *source = str_printf("t%" PRId64, job->move.other_task);
    struct transfer *transfer;
    if (live_checkpoint_receive(job->runtime, job->id, part, &path, &job->err) < 0 ||
        transfer_new(job->runtime, job->exchanges, job->from_node_id, source, path, &transfer,
                     &job->err) < 0)
        return job->err.code;
    transfer_expect_checkpoint(transfer, job->move.index, (int)part);
    transfer_finish(transfer, 0, &(struct transfer_watch){is_wanted, job}, &job->err);
    transfer_free(transfer, is_wanted(job, 0));
    return job->err.code;
}

static void work_copy(void *arg)
{
    for (int part = 0; part < CHECKPOINT_PARTS; part++)
        if (copy_part(arg, (enum checkpoint_part)part) < 0)
            return;
}

static void done_copy(struct agent *a, const struct live_job *job)
{
    if (job->err.code == 0)
        a->live.next = LIVE_RESTORING;
    else
        fail(a, "the checkpoint did not arrive", job->err.msg);
}

/* --- proposals -------------------------------------------------------------------------------- */

struct live_proposal {
    struct daemon *daemon;
    int64_t task_id, move;
    enum live_phase phase;
};

static void on_proposed(void *arg, const struct change_result *result)
{
    cleanup_free struct live_proposal *p = arg;
    struct agent *a =
        p->daemon->stopping ? NULL : reconcile_find(p->daemon->task->reconcile, p->task_id);
    if (!a)
        return;
    a->live.is_proposing = false;
    if (p->move == a->live.move && result->err.code == 0 && p->phase != LIVE_NONE)
        a->live.accepted = p->phase;
    else if (p->move == a->live.move && result->err.code == ERR_UNSUPPORTED && !a->live.error)
        a->live.error = str_copy(result->err.msg);
    else if (p->move == a->live.move)
        try_later(a); /* unless the row has changed by then */
    agent_step(a);
}

static void tell_leader(struct agent *a)
{
    struct live_gate *gate = &a->live;
    const struct change_live_move change = {.task_id = a->task_id,
                                            .phase = gate->error ? LIVE_NONE : gate->next,
                                            .index = gate->move,
                                            .error = gate->error};
    if (gate->is_proposing || (!gate->error && gate->next == gate->accepted))
        return;
    struct live_proposal *p = mem_alloc(1, sizeof(*p));
    *p = (struct live_proposal){a->daemon, a->task_id, gate->move, change.phase};
    gate->is_proposing = true;
    propose_change(a->daemon->member->propose, CHANGE_LIVE_MOVE, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_proposed, p);
}

/* --- what the agent has found ----------------------------------------------------------------- */

void live_gate_on_state(struct agent *a, const struct container_state *state)
{
    a->live.held_for = state->held_for;
    follow_row(a);
    if (a->task.desired != DESIRED_READY || !live_move_is_under_way(&a->task.live) ||
        state->status == CONTAINER_CREATED)
        return;
    /* An earlier daemon has begun the restore. In doubt, the processes have run. */
    if (state->started_ms == 0 && state->exit_code == SHIM_EXIT_START_FAILED)
        fail(a, "the restore failed", "see the node's log");
    else if (state->started_ms != 0 || state->status != CONTAINER_RUNNING)
        a->live.next = LIVE_DONE;
}

void live_gate_on_restored(struct agent *a, const struct err *err)
{
    if (err->code == 0)
        a->live.next = LIVE_DONE;
    else
        fail(a, "the restore failed", err->msg);
}

/* --- the gate --------------------------------------------------------------------------------- */

static bool has_moved_away(const struct agent *a)
{
    return a->row_gone || a->task.live.phase == LIVE_DONE;
}

static bool must_thaw(const struct agent *a)
{
    const int64_t move = a->live.held_for;
    return move != 0 && !a->row_gone && a->task.modified_index > move && a->task.live.index != move;
}

static void step_old(struct agent *a)
{
    if (a->task.live.phase != LIVE_CHECKPOINTING || a->live.next != LIVE_NONE || a->live.error ||
        a->live.held_for > a->task.live.index)
        return;
    if (a->phase != AGENT_RUN || a->step != 0 || a->stop.verdict != GATE_GO || a->hooks)
        fail(a, "the checkpoint failed", "the task is starting or stopping");
    else if (!a->checking) /* the process of a check would be frozen too */
        run_job(a, work_checkpoint, done_checkpoint);
}

static void step_live(struct agent *a)
{
    follow_row(a);
    if (a->live.retry_ms != 0 && clock_boot_ms() < a->live.retry_ms)
        return;
    a->live.retry_ms = 0;
    if (must_thaw(a)) {
        run_job(a, work_discard, done_discard);
        return;
    }
    if (a->row_gone || !live_move_is_under_way(&a->task.live))
        return;
    if (is_old(a))
        step_old(a);
    else if (a->phase == AGENT_RETRY && a->live.next != LIVE_DONE)
        fail(a, "its replacement cannot start", a->message);
    tell_leader(a);
}

/* A successor leaves its named volumes alone until they have their last changes, because preparing
 * a container writes to them. */
static struct ruling check_named_volumes(const struct agent *a)
{
    struct store *store = a->daemon->store;
    cleanup_of(offsite_restore) struct offsite_restore row = {0};
    const enum offsite_restore_phase phase =
        live_gate_has_turn(a) ? RESTORE_EXCHANGING : RESTORE_FETCHING;
    const bool has_reached = volume_move_has_reached(store, a->task.move_group, phase, &row);
    if (has_reached && phase == RESTORE_EXCHANGING)
        return RULING_GO;
    struct ruling ruling =
        has_reached ? ruling_of(GATE_WAIT, REASON_VOLUME_MOVING, "waits for the checkpoint")
                    : ruling_of(GATE_WAIT, REASON_VOLUME_MOVING, "copying volume %s, %" PRId64 "%%",
                                str_or_empty(row.destination), row.percent);
    ruling.is_ready = has_reached;
    return ruling;
}

static struct ruling check_live(const struct agent *a, enum gate_stage stage)
{
    if (stage == STAGE_FETCH && a->task.move_group != 0 && a->task.desired == DESIRED_READY)
        return check_named_volumes(a);
    if (stage == STAGE_RUN && a->live.held_for != 0 && has_moved_away(a))
        return ruling_of(GATE_KILL, REASON_STOPPING, "it has moved to another node");
    if (stage != STAGE_START || live_gate_restores(a) ||
        (a->live.held_for == 0 && !live_move_is_under_way(&a->task.live)))
        return RULING_GO;
    return live_gate_has_turn(a) && a->live.next == LIVE_NONE
               ? ruling_of(GATE_WAIT, REASON_VOLUME_MOVING, "copying its memory")
               : RULING_WAIT;
}

static void copy_checkpoint(struct agent *a)
{
    if (a->phase == AGENT_START && live_gate_has_turn(a) && a->live.next == LIVE_NONE &&
        !a->live.error)
        run_job(a, work_copy, done_copy);
}

const struct gate live_gate = {.ask = check_live, .step = step_live, .on_wait = copy_checkpoint};
