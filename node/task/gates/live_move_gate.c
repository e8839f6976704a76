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
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/task_storage.h"
#include "runtime/container/lifecycle/live_checkpoint.h"
#include "runtime/shim/protocol.h"
#include "store/storage/volume_move.h"
#include "store/task/live_move.h"

#include <stdatomic.h>

enum {
    AGAIN_MS = 1000,
};

struct live_gate {
    int64_t held_for;         /* container_state.held_for */
    int64_t move;             /* the move that the following fields are about */
    enum live_phase next;     /* the phase that this node's work has earned; LIVE_NONE: none yet */
    enum live_phase accepted; /* the last one that the leader has accepted from this process */
    char *error;              /* why the move has to be given up, or NULL */
    bool is_proposing;
    int64_t retry_ms; /* boot time before which nothing that has failed is tried again */
};

static bool is_old(const struct agent_view *a)
{
    return live_move_is_under_way(&a->task.live) && a->task.desired == DESIRED_RUN;
}

bool live_move_gate_has_turn(const struct agent_view *a)
{
    return a->task.live.phase >= LIVE_COPYING && a->task.desired == DESIRED_READY;
}

/* This stays true if the slot is handed over before the restore has begun. */
static bool will_restore(const struct live_gate *gate)
{
    return gate->accepted == LIVE_RESTORING && gate->next == LIVE_RESTORING && !gate->error;
}

static bool has_live_trait(const struct agent_view *a, const void *state, enum gate_trait trait)
{
    const struct live_gate *gate = state;
    if (trait == TRAIT_UNCHECKED) /* it is frozen, or is about to be */
        return is_old(a) || gate->held_for != 0;
    return trait == TRAIT_RESUMES && will_restore(gate);
}

/* Forget what was known of an earlier move. */
static void follow_row(const struct agent_view *a, struct live_gate *gate)
{
    const int64_t move = live_move_is_under_way(&a->task.live) ? a->task.live.index : 0;
    if (gate->move == move)
        return;
    gate->move = move;
    gate->retry_ms = 0;
    if (move == 0) /* see will_restore() */
        return;
    gate->next = gate->accepted = LIVE_NONE;
    free(steal(&gate->error));
}

static void fail(const struct agent_view *a, struct live_gate *gate, const char *what,
                 const char *why)
{
    if (!gate->error)
        gate->error = str_printf("%s on %s: %s", what, a->daemon->name, why);
}

static void try_later(struct live_gate *gate)
{
    gate->retry_ms = clock_boot_ms() + AGAIN_MS;
}

/* --- jobs ------------------------------------------------------------------------------------- */

struct live_job {
    struct runtime *runtime;
    struct exchanges *exchanges;
    const atomic_bool *giving_up;
    char id[AGENT_ID_BYTES];
    struct live_move move;
    int64_t from_node_id;
    struct task_storage storage;
    struct err err;
    void (*done)(const struct agent_view *a, struct live_gate *gate, const struct live_job *job);
};

static struct ruling on_job_done(const struct agent_view *a, void *state, void *arg)
{
    cleanup_free struct live_job *job = arg;
    task_storage_release(&job->storage);
    if (!a->daemon->stopping)
        job->done(a, state, job);
    return RULING_GO;
}

static struct ruling ask_for_job(const struct agent_view *a, void (*work)(void *),
                                 void (*done)(const struct agent_view *, struct live_gate *,
                                              const struct live_job *))
{
    struct daemon *d = a->daemon;
    cleanup_of(task) struct task other = {0};
    struct live_job *job = mem_alloc(1, sizeof(*job));
    store_get(d->store, TABLE_TASK, a->task.live.other_task, &other);
    *job = (struct live_job){.runtime = d->runtime,
                             .exchanges = blobs_exchanges(d->images->blobs),
                             .giving_up = &d->giving_up,
                             .move = a->task.live,
                             .from_node_id = other.node_id,
                             .done = done};
    memcpy(job->id, a->id, sizeof(job->id));
    task_storage_read(d, &a->spec, true, false, &job->storage);
    return (struct ruling){.job = {POOL_OFFSITE, work, on_job_done, job}};
}

static void work_checkpoint(void *arg)
{
    struct live_job *job = arg;
    live_checkpoint_write(job->runtime, job->id, job->move.index, &job->err);
}

static void done_checkpoint(const struct agent_view *a, struct live_gate *gate,
                            const struct live_job *job)
{
    if (job->err.code == 0) {
        gate->held_for = job->move.index;
        gate->next = LIVE_COPYING;
    } else if (job->err.code == ERR_BUSY) {
        try_later(gate);
    } else {
        fail(a, gate, "the checkpoint failed", job->err.msg);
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

static void done_discard(const struct agent_view *a, struct live_gate *gate,
                         const struct live_job *job)
{
    if (job->err.code == 0) {
        gate->held_for = 0;
        return;
    }
    log_warn("node", "%s: discard its checkpoint: %s", a->id, job->err.msg);
    try_later(gate);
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

static void done_copy(const struct agent_view *a, struct live_gate *gate,
                      const struct live_job *job)
{
    if (job->err.code == 0)
        gate->next = LIVE_RESTORING;
    else
        fail(a, gate, "the checkpoint did not arrive", job->err.msg);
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
    const struct agent_view *a =
        p->daemon->stopping ? NULL : reconcile_find(p->daemon->task->reconcile, p->task_id);
    if (!a)
        return;
    struct live_gate *gate = gate_state(a, &live_gate);
    gate->is_proposing = false;
    if (p->move == gate->move && result->err.code == 0 && p->phase != LIVE_NONE)
        gate->accepted = p->phase;
    else if (p->move == gate->move && result->err.code == ERR_UNSUPPORTED && !gate->error)
        gate->error = str_copy(result->err.msg);
    else if (p->move == gate->move)
        try_later(gate); /* unless the row has changed by then */
    reconcile_step(a->daemon->task->reconcile, a->task_id);
}

static void tell_leader(const struct agent_view *a, struct live_gate *gate)
{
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

static struct ruling on_live_polled(const struct agent_view *a, void *state,
                                    const struct container_state *found)
{
    struct live_gate *gate = state;
    gate->held_for = found->held_for;
    follow_row(a, gate);
    if (a->task.desired != DESIRED_READY || !live_move_is_under_way(&a->task.live) ||
        found->status == CONTAINER_CREATED)
        return RULING_GO;
    /* An earlier daemon has begun the restore. In doubt, the processes have run. */
    if (found->started_ms == 0 && found->exit_code == SHIM_EXIT_START_FAILED)
        fail(a, gate, "the restore failed", "see the node's log");
    else if (found->started_ms != 0 || found->status != CONTAINER_RUNNING)
        gate->next = LIVE_DONE;
    return RULING_GO;
}

/* The post_start hooks have run before the checkpoint. */
static struct ruling on_live_adopted(const struct agent_view *a, void *state,
                                     const struct container_state *found)
{
    on_live_polled(a, state, found);
    return (struct ruling){.skips_hooks = live_move_is_under_way(&a->task.live)};
}

static struct ruling on_live_started(const struct agent_view *a, void *state, const struct err *err)
{
    struct live_gate *gate = state;
    if (!will_restore(gate))
        return RULING_GO;
    if (err->code == 0) {
        gate->next = LIVE_DONE;
    } else { /* the old task goes on */
        log_warn("node", "restore %s: %s", a->id, err->msg);
        fail(a, gate, "the restore failed", err->msg);
    }
    return RULING_GO;
}

/* --- the gate --------------------------------------------------------------------------------- */

static bool has_moved_away(const struct agent_view *a)
{
    return a->row_gone || a->task.live.phase == LIVE_DONE;
}

static bool must_thaw(const struct agent_view *a, const struct live_gate *gate)
{
    const int64_t move = gate->held_for;
    return move != 0 && !a->row_gone && a->task.modified_index > move && a->task.live.index != move;
}

static struct ruling step_old(const struct agent_view *a, struct live_gate *gate)
{
    if (a->task.live.phase != LIVE_CHECKPOINTING || gate->next != LIVE_NONE || gate->error ||
        gate->held_for > a->task.live.index)
        return RULING_GO;
    if (a->phase != AGENT_RUN || a->step != 0 || a->stop.verdict != GATE_GO || a->hooks)
        fail(a, gate, "the checkpoint failed", "the task is starting or stopping");
    else if (!a->health->is_checking) /* the process of a check would be frozen too */
        return ask_for_job(a, work_checkpoint, done_checkpoint);
    return RULING_GO;
}

static struct ruling step_live(const struct agent_view *a, void *state)
{
    struct live_gate *gate = state;
    follow_row(a, gate);
    if (gate->retry_ms != 0 && clock_boot_ms() < gate->retry_ms)
        return RULING_GO;
    gate->retry_ms = 0;
    if (must_thaw(a, gate))
        return ask_for_job(a, work_discard, done_discard);
    if (a->row_gone || !live_move_is_under_way(&a->task.live))
        return RULING_GO;
    struct ruling ruling = RULING_GO;
    if (is_old(a))
        ruling = step_old(a, gate);
    else if (a->phase == AGENT_RETRY && gate->next != LIVE_DONE)
        fail(a, gate, "its replacement cannot start", a->message);
    tell_leader(a, gate);
    return ruling;
}

/* A successor leaves its named volumes alone until they have their last changes, because preparing
 * a container writes to them. */
static struct ruling check_named_volumes(const struct agent_view *a)
{
    struct store *store = a->daemon->store;
    cleanup_of(data_operation) struct data_operation row = {0};
    const enum offsite_restore_phase phase =
        live_move_gate_has_turn(a) ? RESTORE_EXCHANGING : RESTORE_FETCHING;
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

static struct ruling check_live(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    const struct live_gate *gate = state;
    if (stage == STAGE_FETCH && a->task.move_group != 0 && a->task.desired == DESIRED_READY)
        return check_named_volumes(a);
    if (stage == STAGE_RUN && gate->held_for != 0 && has_moved_away(a))
        return ruling_of(GATE_KILL, REASON_STOPPING, "it has moved to another node");
    if (stage != STAGE_START || will_restore(gate) ||
        (gate->held_for == 0 && !live_move_is_under_way(&a->task.live)))
        return RULING_GO;
    return live_move_gate_has_turn(a) && gate->next == LIVE_NONE
               ? ruling_of(GATE_WAIT, REASON_VOLUME_MOVING, "copying its memory")
               : RULING_WAIT;
}

static struct ruling copy_checkpoint(const struct agent_view *a, void *state)
{
    const struct live_gate *gate = state;
    if (a->phase == AGENT_START && live_move_gate_has_turn(a) && gate->next == LIVE_NONE &&
        !gate->error)
        return ask_for_job(a, work_copy, done_copy);
    return RULING_GO;
}

static int64_t live_due_ms(const struct agent_view *a, const void *state)
{
    const struct live_gate *gate = state;
    (void)a;
    return gate->retry_ms;
}

static void release_live(void *state)
{
    struct live_gate *gate = state;
    free(gate->error);
}

const struct gate live_gate = {
    .state_bytes = sizeof(struct live_gate),
    .release = release_live,
    .ask = check_live,
    .has_trait = has_live_trait,
    .due_ms = live_due_ms,
    .on[ON_STEP] = step_live,
    .on[ON_WAIT] = copy_checkpoint,
    .on_adopted = on_live_adopted,
    .on_polled = on_live_polled,
    .on_started = on_live_started,
};
