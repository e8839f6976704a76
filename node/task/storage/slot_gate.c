/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/slot_gate.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/common/storage_use.h"
#include "node/storage/transfer/transfer.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/live_move_gate.h"
#include "node/task/gates/write_gate.h"
#include "node/task/reconcile.h"
#include "node/task/storage/replica_volumes.h"
#include "node/task/storage/slot_move.h"
#include "node/task/storage/task_storage.h"
#include "scheduler/failover/patience.h"
#include "store/level.h"
#include "store/offsite/data_operation.h"
#include "store/storage/datasets.h"
#include "store/storage/per_replica.h"

enum {
    OPEN_MS = 30000, /* for the gates that come later */
    CLAIM_RETRY_MS = 1000,
};

struct slot_gate {
    struct slot_mounts mounts;
    bool known;            /* @mounts were read */
    bool claimed;          /* the slot's row is up to date, so no claim is needed */
    bool claiming;         /* a claim is under way */
    int64_t retry_ms;      /* boot time before which a failed claim is not repeated */
    int64_t open_until_ms; /* the volumes were just checked, so a start may go ahead until then */
    bool lacks_data;       /* the last check found that one of the volumes is missing */
    /* The old task was started by release 0.9.0 or earlier, so its data is moved into volumes only
     * when it ends (slot_mounts.h). */
    bool follows_legacy;
    bool has_copy;                 /* the data is here, and the end of a live move will claim it */
    struct slot_move *move;        /* the copy from another node that is under way, or NULL */
    const struct agent_view *task; /* the task that @move is for */
    char *missing;    /* what the last copy has said of data that it did not find, or NULL */
    bool awaits_move; /* @move is copying the last changes, and the agent is busy until it ends */
};

struct slot_job {
    struct runtime *runtime;
    struct slot_owner owner;
    char id[24];
    bool never_ran;
    bool discarded; /* the container was removed, to be created again */
    struct slot_mounts mounts;
    struct stateful stateful;             /* for its volumes */
    struct slot_copy current;             /* the slot's, when the job began */
    struct task_storage expected, others; /* the task's volumes that it lists, and the rest */
    struct err err;
    struct ruling (*done)(const struct agent_view *a, struct slot_gate *gate, struct slot_job *job);
};

/* --- what the state says ---------------------------------------------------------------------- */

static bool find_data(const struct agent_view *a, struct slot_data *ret_data)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    cleanup_free char *name =
        slot_data_name(owner.stack, owner.service, owner.slot, a->daemon->name);
    return owner.kept && store_find(a->daemon->store, TABLE_SLOT_DATA, name, ret_data) == 0;
}

static bool owns(const struct agent_view *a, const struct slot_data *data)
{
    return slot_copy_is(&data->current, a->daemon->name, a->task.volume_generation);
}

static bool is_same_machine(const struct agent_view *a, const struct slot_copy *copy)
{
    cleanup_of(node) struct node node = {0};
    return store_find(a->daemon->store, TABLE_NODE, str_or_empty(copy->node), &node) == 0 &&
           slot_copy_is_on(copy, &node);
}

/* A companion of the slot's former task may still write to its volumes on @node. */
static bool has_borrower(const struct agent_view *a, const struct node *node)
{
    struct store *store = a->daemon->store;
    struct task *tasks;
    size_t n;
    bool found = false;
    if (a->spec.stateful.volumes_n == 0)
        return false;
    store_list(store, TABLE_TASK, BY_NODE_ID, node->id, &tasks, &n);
    for (size_t i = 0; i < n && !found; i++) {
        const struct task *t = &tasks[i];
        cleanup_of(spec) struct spec spec = {0};
        found = t->network_task != 0 && t->network_task != a->task_id && t->slot == a->task.slot &&
                str_equal(t->stack, a->task.stack) && !task_is_terminal(t->state) &&
                store_task_spec(store, t, &spec) == 0 && per_replica_is_borrowed(&spec) &&
                str_equal(spec.network_of, a->task.service);
    }
    record_free_list(&task_type, tasks, n);
    return found;
}

/* True when a backup of each volume that the task would miss of @current was restored for it. */
static bool is_restored(const struct agent_view *a, const struct slot_gate *gate,
                        const struct slot_copy *current)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    for (size_t i = 0; i < gate->mounts.targets_n; i++) {
        const char *target = gate->mounts.targets[i];
        cleanup_free char *item =
            slot_volume_name(owner.stack, owner.service, owner.slot, 0, target);
        cleanup_free char *name = data_operation_name(OFFSITE_VOLUME, item);
        cleanup_free char *own = slot_owner_volume(&owner, target);
        cleanup_of(data_operation) struct data_operation row = {0};
        store_find(a->daemon->store, TABLE_OFFSITE_RESTORE, name, &row);
        const bool is_here = (row.phase == RESTORE_LOADING || row.phase == RESTORE_DONE) &&
                             str_equal(row.storage, own) && !*str_or_empty(row.entry);
        if (!is_here && slot_copy_has(current, target))
            return false;
    }
    return true;
}

/* If only the new image has a VOLUME, a start-first update keeps @old until its successor serves.
 */
static bool runs_without_volumes(const struct agent_view *old)
{
    return old->task.desired == DESIRED_RUN && !slot_gate_may_be_legacy(old) &&
           !slot_gate_has_volumes(old);
}

/* An agent here of a task of the same slot that has run, and may still have its volumes. */
static const struct agent_view *find_predecessor(const struct agent_view *a)
{
    const struct agent_view *other = reconcile_agents(a->daemon->task->reconcile);
    for (; other; other = other->next)
        if (other != a && other->phase != AGENT_GONE && other->run > 0 &&
            other->task.slot == a->task.slot && str_equal(other->task.stack, a->task.stack) &&
            str_equal(other->task.service, a->task.service) && !runs_without_volumes(other))
            return other;
    return NULL;
}

/* --- claims ----------------------------------------------------------------------------------- */

struct claim {
    struct daemon *daemon;
    int64_t task_id;
};

static void on_claimed(void *arg, const struct change_result *result)
{
    cleanup_free struct claim *claim = arg;
    if (claim->daemon->stopping)
        return;
    const struct agent_view *a = reconcile_find(claim->daemon->task->reconcile, claim->task_id);
    if (!a)
        return;
    struct slot_gate *gate = gate_state(a, &slot_gate);
    gate->claiming = false;
    if (result->err.code != 0) {
        log_info("node", "cannot record the volumes of %s: %s", a->id, result->err.msg);
        gate->retry_ms = clock_boot_ms() + CLAIM_RETRY_MS;
    }
    reconcile_step(a->daemon->task->reconcile, a->task_id);
}

static void claim(const struct agent_view *a, struct slot_gate *gate, enum slot_outcome outcome,
                  const struct slot_copy *from)
{
    const struct slot_mounts *mounts = &gate->mounts;
    struct change_slot_claim change = {.task_id = a->task_id,
                                       .outcome = outcome,
                                       .from_node = from->node,
                                       .from_generation = from->generation};
    if (outcome == SLOT_COPIED && live_move_gate_has_turn(a)) {
        gate->has_copy = true;
        reconcile_wake(a->daemon->task->reconcile);
        return;
    }
    if (gate->claiming || clock_boot_ms() < gate->retry_ms)
        return;
    if (outcome == SLOT_KEPT) {
        change.targets = mounts->targets;
        change.targets_n = mounts->targets_n;
    }
    struct claim *pending = mem_alloc(1, sizeof(*pending));
    *pending = (struct claim){.daemon = a->daemon, .task_id = a->task_id};
    gate->claiming = true;
    propose_change(a->daemon->member->propose, CHANGE_SLOT_CLAIM, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_claimed, pending);
}

static bool is_recorded(const struct agent_view *a, const struct slot_gate *gate,
                        const struct slot_data *data)
{
    const struct slot_mounts *mounts = &gate->mounts;
    if (mounts->targets_n == 0)
        return data->id == 0 || data->unused;
    bool all =
        owns(a, data) && !data->unused && !data->awaited && is_same_machine(a, &data->current);
    for (size_t i = 0; i < mounts->targets_n; i++)
        all &= slot_copy_has(&data->current, mounts->targets[i]);
    return all;
}

/* If its node were lost after the start, nobody would know that the slot has data. */
static bool must_claim_first(const struct agent_view *a, const struct slot_gate *gate)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    return a->run == 0 && gate->mounts.targets_n > 0 && slot_owner_of(&a->task, &a->spec).kept &&
           store_level(a->daemon->store) >= SLOT_DATA_LEVEL &&
           (!find_data(a, &data) || owns(a, &data)) && !is_recorded(a, gate, &data);
}

/* Another task may have claimed the slot's data since this one's volumes were checked. */
static bool must_take_over(const struct agent_view *a, const struct slot_gate *gate)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    return a->run == 0 && gate->mounts.targets_n > 0 && !gate->has_copy && find_data(a, &data) &&
           !owns(a, &data);
}

/* Of a task whose volumes exist. */
static void record_volumes(const struct agent_view *a, struct slot_gate *gate)
{
    cleanup_of(slot_data) struct slot_data data = {0};
    if (gate->claimed || gate->claiming || store_level(a->daemon->store) < SLOT_DATA_LEVEL)
        return;
    bool usable = !find_data(a, &data) || owns(a, &data);
    if (a->row_gone || is_recorded(a, gate, &data) || (!usable && a->task.desired != DESIRED_RUN))
        gate->claimed = true;
    else if (usable || gate->mounts.targets_n == 0)
        claim(a, gate, SLOT_KEPT, &data.current);
    else if (!write_gate_awaits_predecessor(
                 a)) /* it started before the other node's claim was known */
        claim(a, gate, SLOT_MISSED, &data.current);
}

/* --- jobs ------------------------------------------------------------------------------------- */

static struct ruling on_done(const struct agent_view *a, void *state, void *arg)
{
    struct slot_job *job = arg;
    const struct ruling ruling = a->daemon->stopping ? RULING_GO : job->done(a, state, job);
    slot_mounts_release(&job->mounts);
    task_storage_release(&job->expected);
    task_storage_release(&job->others);
    record_release(&stateful_type, &job->stateful);
    record_release(&slot_copy_type, &job->current);
    free(job);
    return ruling;
}

static struct slot_job *new_job(const struct agent_view *a, const struct slot_copy *current,
                                struct ruling (*done)(const struct agent_view *a,
                                                      struct slot_gate *gate, struct slot_job *job))
{
    struct slot_job *job = mem_alloc(1, sizeof(*job));
    job->runtime = a->daemon->runtime;
    job->owner = slot_owner_of(&a->task, &a->spec);
    str_fill(job->id, sizeof(job->id), a->id);
    record_copy(&stateful_type, &a->spec.stateful, &job->stateful);
    job->never_ran = a->run == 0;
    job->done = done;
    if (current && current->targets_n > 0)
        record_copy(&slot_copy_type, current, &job->current);
    return job;
}

static void work_read(void *arg)
{
    struct slot_job *job = arg;
    struct err ignored;
    if (slot_mounts_read(job->runtime, &job->owner, job->id, &job->mounts, &job->err) < 0)
        return;
    for (size_t i = 0; i < job->stateful.volumes_n; i++)
        LIST_ADD(job->mounts.targets) = str_copy(job->stateful.volumes[i]);
    /* Earlier releases recorded none of them. */
    for (size_t i = 0; i < job->mounts.targets_n && !job->never_ran; i++) {
        cleanup_free char *key = slot_owner_volume(&job->owner, job->mounts.targets[i]);
        storage_identity_survey(job->runtime, &(struct storage_use){.key = key}, -1);
    }
    if (!job->mounts.legacy)
        return;
    if (job->never_ran)
        job->discarded = container_remove(job->runtime, job->id, &job->err) == 0;
    else
        slot_mounts_note(job->runtime, &job->owner, job->id, &ignored);
}

static struct ruling done_read(const struct agent_view *a, struct slot_gate *gate,
                               struct slot_job *job)
{
    bool starts = a->phase == AGENT_START;
    if (starts && job->discarded)
        return (struct ruling){.verdict = GATE_RECREATE};
    if (starts && job->err.code != 0) {
        struct ruling failure = ruling_of_error(&job->err);
        if (job->err.code == ERR_NOTFOUND || job->err.code == ERR_CORRUPT)
            failure.requests = REQUEST_NO_DELAY; /* a new container will have its files */
        return failure;
    }
    gate->mounts = job->mounts;
    gate->known = job->err.code == 0;
    gate->claimed = job->err.code != 0; /* nothing can be said until its next start */
    job->mounts = (struct slot_mounts){0};
    return RULING_GO;
}

static struct ruling read_mounts(const struct agent_view *a)
{
    return (struct ruling){.job = {POOL_GENERAL, work_read, on_done, new_job(a, NULL, done_read)}};
}

/* Not so if the disk for all volumes is missing, or the data has moved: those have other remedies.
 */
static bool is_missing_volume(const struct err *err)
{
    return err->reason == REASON_NO_SUCH_VOLUME ||
           (err->code != ERR_CONFLICT && err->reason == REASON_STORAGE_MISSING &&
            slot_volume_is_name(err->object));
}

/* The slot's data, @current, is not on the node that should have it. */
static struct ruling on_missing(const struct agent_view *a, struct slot_gate *gate,
                                const struct slot_copy *current, const struct err *why)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    struct err err;
    cleanup_of(slot_data) struct slot_data data = {0};
    find_data(a, &data);
    if (!is_same_machine(a, current) && !stateful_waits_for_data(&a->spec) && !data.awaited) {
        claim(a, gate, SLOT_MISSED, current);
        return RULING_GO;
    }
    cleanup_free char *name = owner.slot != 0
                                  ? slot_data_name(owner.stack, owner.service, owner.slot, NULL)
                                  : str_printf("%s.%s", owner.stack, owner.service);
    err_set_reason(
        &err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, name,
        "the task's data is gone from %.40s (volume %.100s); restore it, or run 'wherry volume "
        "%s %.60s'",
        current->node, why->object, owner.slot != 0 ? "abandon" : "renew", name);
    free(gate->missing);
    gate->missing = str_copy(err.msg);
    return ruling_of_error(&err);
}

/* Once it is known to be missing, an empty directory must not make up for it. */
static int check_expected(struct slot_job *job)
{
    if (task_storage_check(job->runtime, &job->expected, &job->err) == 0)
        return 0;
    if (is_missing_volume(&job->err))
        storage_identity_expect(job->runtime, job->err.object);
    return job->err.code;
}

static void work_prepare(void *arg)
{
    struct slot_job *job = arg;
    struct runtime *rt = job->runtime;
    if (check_expected(job) < 0 ||
        replica_volumes_prepare(rt, &job->owner, &job->stateful, job->id, &job->err) < 0 ||
        slot_mounts_prepare(rt, &job->owner, job->id, &job->err) < 0)
        return;
    /* The cluster has given up what an earlier volume of such a name held. */
    for (size_t i = 0; i < job->others.mounts_n; i++) {
        const struct storage_use *use = &job->others.mounts[i].use;
        if (storage_identity_is_lost(rt, use) &&
            storage_identity_accept(rt, use->key, &job->err) < 0)
            return;
    }
    task_storage_note(rt, &job->expected);
    task_storage_note(rt, &job->others);
}

static struct ruling done_prepare(const struct agent_view *a, struct slot_gate *gate,
                                  struct slot_job *job)
{
    gate->lacks_data = is_missing_volume(&job->err);
    if (job->err.code != 0)
        return gate->lacks_data ? on_missing(a, gate, &job->current, &job->err)
                                : ruling_of_error(&job->err);
    gate->open_until_ms = clock_boot_ms() + OPEN_MS;
    return RULING_GO;
}

/* Check and create the task's volumes. @current, which may be NULL, lists those that must exist. */
static struct ruling prepare_volumes(const struct agent_view *a, const struct slot_gate *gate,
                                     const struct slot_copy *current)
{
    struct daemon *d = a->daemon;
    struct slot_job *job = new_job(a, current, done_prepare);
    for (size_t i = 0; i < gate->mounts.targets_n; i++) {
        const char *target = gate->mounts.targets[i];
        const bool is_expected = slot_copy_has(&job->current, target);
        char *key = slot_owner_volume(&job->owner, target);
        struct storage_use *use =
            &task_storage_add(is_expected ? &job->expected : &job->others, key)->use;
        *use = storage_use_of(d, key);
        use->existed = is_expected;
        use->settle = is_expected && gate->lacks_data;
    }
    return (struct ruling){.job = {POOL_GENERAL, work_prepare, on_done, job}};
}

/* --- moves ------------------------------------------------------------------------------------ */

static void end_move(struct slot_gate *gate)
{
    slot_move_end(steal(&gate->move));
    gate->awaits_move = false;
}

static struct ruling wait_for_copy(const struct slot_gate *gate)
{
    const struct slot_move_status *status = slot_move_status(gate->move);
    char percent[32] = "";
    /* Otherwise the service would count as starting during each new try. */
    if (gate->missing && status->percent == 0)
        return ruling_of(GATE_WAIT, REASON_STORAGE_MISSING, "%s", gate->missing);
    if (status->percent > 0)
        snprintf(percent, sizeof(percent), ", %" PRId64 "%%", status->percent);
    /* Rollouts wait for the second reason as long as it takes (store/task/task_hold.h). */
    return ruling_of(GATE_WAIT, gate->awaits_move ? REASON_WAITING_FOR_DATA : REASON_VOLUME_MOVING,
                     "copying its data from %s%s", status->from.node, percent);
}

static struct ruling on_copy_failed(const struct agent_view *a, const struct slot_copy *from,
                                    struct err err)
{
    err_wrap(&err, "cannot copy its data from %s", from->node);
    /* This gives the move up (scheduler/placement/elsewhere.h), which older nodes would refuse. */
    if (store_level(a->daemon->store) >= TRANSFER_LEVEL)
        err.reason = REASON_VOLUME_MOVE_FAILED;
    struct ruling failure = ruling_of_error(&err);
    failure.requests = REQUEST_NOT_READY;
    return failure;
}

static struct ruling judge_move(const struct agent_view *a, void *state)
{
    struct slot_gate *gate = state;
    const struct slot_move_status *status = slot_move_status(gate->move);
    const bool was_awaited = gate->awaits_move;
    const bool is_held = a->task.desired == DESIRED_READY && !a->busy;
    if (status->state == SLOT_MOVE_COPYING && (was_awaited || is_held))
        return wait_for_copy(gate);
    if (status->state >= SLOT_MOVE_DONE)
        end_move(gate);
    if (a->daemon->stopping)
        return RULING_GO;
    if (status->state >= SLOT_MOVE_DONE)
        free(steal(&gate->missing));
    if (status->state == SLOT_MOVE_DONE)
        claim(a, gate, SLOT_COPIED, &status->from);
    else if (was_awaited && is_missing_volume(&status->err))
        return on_missing(a, gate, &status->from, &status->err);
    else if (status->err.reason == REASON_NO_SUCH_VOLUME)
        gate->follows_legacy = true; /* lost data has another reason */
    else if (status->state == SLOT_MOVE_FAILED && (was_awaited || is_held))
        return on_copy_failed(a, &status->from, status->err);
    return RULING_GO;
}

static void on_move_status(void *arg)
{
    const struct slot_gate *gate = arg;
    const struct agent_view *a = gate->task;
    reconcile_notify(a->daemon->task->reconcile, a->task_id, &slot_gate);
    reconcile_step(a->daemon->task->reconcile, a->task_id);
}

static bool moves_from(const struct slot_gate *gate, const struct slot_copy *current)
{
    return gate->move &&
           record_equal(&slot_copy_type, &slot_move_status(gate->move)->from, current);
}

static void begin_move(const struct agent_view *a, struct slot_gate *gate, int64_t node_id,
                       const struct slot_copy *current)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    if (moves_from(gate, current))
        return;
    end_move(gate);
    gate->task = a;
    gate->move = slot_move_new(a->daemon, node_id, current, &owner, on_move_status, gate);
}

static struct ruling finish_move(const struct agent_view *a, struct slot_gate *gate,
                                 int64_t node_id, const struct slot_copy *current)
{
    begin_move(a, gate, node_id, current);
    slot_move_finish(gate->move);
    gate->awaits_move = true;
    return wait_for_copy(gate);
}

/* If @a is held to follow a task that has the slot's data on another node, get that node and the
 * data. */
static bool follows_data(const struct agent_view *a, const struct slot_gate *gate,
                         struct node *ret_node, struct slot_data *ret_data)
{
    struct store *store = a->daemon->store;
    struct task *tasks;
    size_t n;
    bool found = false;
    if (a->task.desired != DESIRED_READY || a->task.renews_volumes || gate->follows_legacy ||
        store_level(store) < TRANSFER_LEVEL || !find_data(a, ret_data) ||
        !slot_data_is_used(ret_data) ||
        store_find(store, TABLE_NODE, str_or_empty(ret_data->current.node), ret_node) < 0 ||
        ret_node->id == a->daemon->id || !slot_copy_is_on(&ret_data->current, ret_node))
        return false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, a->task.service_id, &tasks, &n);
    for (size_t i = 0; i < n; i++)
        found |= tasks[i].slot == a->task.slot && tasks[i].node_id == ret_node->id &&
                 tasks[i].desired == DESIRED_RUN && !task_is_terminal(tasks[i].state);
    record_free_list(&task_type, tasks, n);
    return found;
}

static struct ruling check_copy_ahead(const struct agent_view *a, const struct slot_gate *gate)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(slot_data) struct slot_data data = {0};
    if (!follows_data(a, gate, &node, &data))
        return RULING_GO;
    if (node.status != NODE_UP)
        return ruling_of(GATE_WAIT, REASON_VOLUME_UNAVAILABLE, "its data is on %s, which is down",
                         node.name);
    const bool has_caught_up = moves_from(gate, &data.current) &&
                               slot_move_status(gate->move)->state == SLOT_MOVE_CAUGHT_UP;
    return has_caught_up ? RULING_GO : RULING_WAIT;
}

static struct ruling copy_ahead(const struct agent_view *a, struct slot_gate *gate)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(slot_data) struct slot_data data = {0};
    if (!follows_data(a, gate, &node, &data) || node.status != NODE_UP) {
        end_move(gate);
        return RULING_GO;
    }
    begin_move(a, gate, node.id, &data.current);
    return wait_for_copy(gate);
}

/* --- the gate --------------------------------------------------------------------------------- */

/* As long as its tasks would wait for @node, which is down (scheduler/failover/patience.h). */
static bool waits_for_node(const struct agent_view *a, const struct node *node)
{
    const int64_t patience_ms = patience_for_slot_volumes(&a->spec, node);
    return node->id != 0 && patience_ms != 0 &&
           (patience_ms < 0 || daemon_now_ms(a->daemon) - node->status_ms < patience_ms);
}

static struct ruling wait_for_predecessor(void)
{
    return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DATA,
                     "waits for the previous task to release its volumes");
}

/* The node with data that must not be missed is down or gone. Only a user can give up. */
static struct ruling wait_for_data(const struct agent_view *a, struct slot_gate *gate,
                                   const struct slot_data *data, const struct node *node)
{
    cleanup_free char *text =
        node->id ? str_printf("its data is on %s, which is down", node->name)
                 : str_printf("its data was on %.40s, which %s; restore it, or run 'wherry "
                              "volume abandon %.100s'",
                              data->current.node,
                              data->awaited ? "has not joined yet" : "was removed", data->name);
    if (!is_restored(a, gate, &data->current))
        return ruling_of(GATE_WAIT, REASON_VOLUME_UNAVAILABLE, "%s", text);
    claim(a, gate, SLOT_RENEWED, &data->current);
    return RULING_GO;
}

/* The slot's current data is not this task's generation. */
static struct ruling take_over(const struct agent_view *a, struct slot_gate *gate,
                               const struct slot_data *data)
{
    const struct slot_copy *current = &data->current;
    cleanup_of(node) struct node node = {0};
    bool up = store_find(a->daemon->store, TABLE_NODE, str_or_empty(current->node), &node) == 0 &&
              node.status == NODE_UP;
    if (a->task.renews_volumes) {
        claim(a, gate, SLOT_RENEWED, current);
    } else if (current->targets_n == 0) {
        claim(a, gate, SLOT_COPIED, current);
    } else if (write_gate_awaits_predecessor(a) || (up && has_borrower(a, &node))) {
        return wait_for_predecessor();
    } else if (up) {
        return finish_move(a, gate, node.id, current);
    } else if (stateful_waits_for_data(&a->spec) || data->awaited) {
        return wait_for_data(a, gate, data, &node);
    } else if (waits_for_node(a, &node)) {
        return ruling_of(GATE_WAIT, REASON_VOLUME_UNAVAILABLE, "its data is on %s, which is down",
                         node.name);
    } else {
        claim(a, gate, SLOT_MISSED, current);
    }
    return RULING_GO;
}

static struct ruling check_slot(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    const struct slot_gate *gate = state;
    if (stage == STAGE_CREATE)
        return check_copy_ahead(a, gate);
    if (stage != STAGE_START || spec_is_standalone(&a->spec))
        return RULING_GO;
    const bool has_none = gate->mounts.legacy || (!gate->mounts.targets_n && !gate->mounts.has_own);
    const bool is_ready = clock_boot_ms() < gate->open_until_ms && !must_claim_first(a, gate) &&
                          !must_take_over(a, gate);
    return gate->known && (has_none || is_ready) ? RULING_GO : RULING_WAIT;
}

static struct ruling on_slot_start(const struct agent_view *a, void *state)
{
    struct slot_gate *gate = state;
    gate->open_until_ms = 0;
    end_move(gate); /* it has turned out to need none */
    if (!spec_is_standalone(&a->spec))
        record_volumes(a, gate);
    return RULING_GO;
}

static struct ruling get_data(const struct agent_view *a, void *state)
{
    struct slot_gate *gate = state;
    if (a->phase == AGENT_CREATE)
        return copy_ahead(a, gate);
    if (!gate->known)
        return read_mounts(a);
    if (a->run == 0 && (gate->claiming || clock_boot_ms() < gate->retry_ms))
        return RULING_GO;
    const struct agent_view *predecessor = gate->mounts.targets_n ? find_predecessor(a) : NULL;
    if (predecessor) {
        /* Without a row the scheduler waits for this task to start first. */
        if (store_level(a->daemon->store) < SLOT_DATA_LEVEL && predecessor->task_id < a->task_id &&
            predecessor->task.desired == DESIRED_RUN && !predecessor->halted)
            reconcile_replace(a->daemon->task->reconcile, predecessor->id);
        return wait_for_predecessor();
    }
    cleanup_of(slot_data) struct slot_data data = {0};
    bool foreign = gate->mounts.targets_n > 0 && find_data(a, &data) && !owns(a, &data);
    if (must_take_over(a, gate)) {
        gate->open_until_ms = 0;
        return take_over(a, gate, &data);
    }
    if (clock_boot_ms() < gate->open_until_ms && must_claim_first(a, gate)) {
        claim(a, gate, SLOT_KEPT, &data.current);
        return RULING_GO;
    }
    return prepare_volumes(a, gate, foreign ? NULL : &data.current);
}

/* Drop a move that is no longer needed, and tell the cluster of the volumes of a task that has run.
 */
static struct ruling step_slot(const struct agent_view *a, void *state)
{
    struct slot_gate *gate = state;
    bool has_run = a->phase == AGENT_RUN || a->phase == AGENT_DELAY || a->phase == AGENT_DONE;
    if (agent_view_should_end(a))
        end_move(gate);
    if (gate->claimed || !has_run || spec_is_standalone(&a->spec) || mode_is_job(a->spec.mode))
        return RULING_GO;
    if (!gate->known)
        return read_mounts(a);
    record_volumes(a, gate);
    return RULING_GO;
}

static struct ruling cancel_move(const struct agent_view *a, void *state)
{
    (void)a;
    end_move(state);
    return RULING_GO;
}

static bool is_finishing_move(const void *state)
{
    const struct slot_gate *gate = state;
    return gate->awaits_move;
}

static void forget_mounts(void *state)
{
    struct slot_gate *gate = state;
    slot_mounts_release(&gate->mounts);
    gate->known = gate->claimed = false;
    gate->open_until_ms = 0;
}

static void release_slot(void *state)
{
    struct slot_gate *gate = state;
    forget_mounts(gate);
    free(gate->missing);
}

static struct ruling on_slot_create(const struct agent_view *a, void *state)
{
    (void)a;
    forget_mounts(state);
    return RULING_GO;
}

const struct gate slot_gate = {
    .state_bytes = sizeof(struct slot_gate),
    .release = release_slot,
    .ask = check_slot,
    .is_working = is_finishing_move,
    .on[ON_STEP] = step_slot,
    .on[ON_WAIT] = get_data,
    .on[ON_CREATE] = on_slot_create,
    .on[ON_START] = on_slot_start,
    .on[ON_CANCEL] = cancel_move,
    .on[ON_NOTIFY] = judge_move,
};

bool slot_gate_has_volumes(const struct agent_view *a)
{
    const struct slot_gate *gate = gate_state(a, &slot_gate);
    return gate->mounts.targets_n > 0;
}

bool slot_gate_may_be_legacy(const struct agent_view *a)
{
    const struct slot_gate *gate = gate_state(a, &slot_gate);
    return !gate->known || gate->mounts.legacy;
}
