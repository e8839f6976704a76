/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/storage/slot_data_gate.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/propose.h"
#include "node/common/daemon.h"
#include "node/common/data_loss_check_input.h"
#include "node/common/job_pools.h"
#include "node/storage/transfer/transfer.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/reconcile.h"
#include "node/task/storage/replica_volumes.h"
#include "node/task/storage/slot_move.h"
#include "node/task/storage/task_data_loss_check.h"
#include "scheduler/failover/patience.h"
#include "store/level.h"
#include "store/offsite/offsite_restores.h"
#include "store/storage/locate_task_data.h"
#include "store/storage/per_replica_volumes.h"

enum {
    OPEN_MS = 30000, /* for the gates that come later */
    CLAIM_RETRY_MS = 1000,
};

struct slot_job {
    struct agent *agent;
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
    void (*done)(struct agent *a, struct slot_job *job);
};

/* --- what the state says ---------------------------------------------------------------------- */

static bool find_data(const struct agent *a, struct slot_data *ret_data)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    cleanup_free char *name =
        slot_data_name(owner.stack, owner.service, owner.slot, a->daemon->name);
    return owner.kept && store_find(a->daemon->store, TABLE_SLOT_DATA, name, ret_data) == 0;
}

static bool owns(const struct agent *a, const struct slot_data *data)
{
    return slot_copy_is(&data->current, a->daemon->name, a->task.volume_generation);
}

static bool is_same_machine(const struct agent *a, const struct slot_copy *copy)
{
    cleanup_of(node) struct node node = {0};
    return store_find(a->daemon->store, TABLE_NODE, str_or_empty(copy->node), &node) == 0 &&
           slot_copy_is_on(copy, &node);
}

/* Another task of the slot may still write, on a node that will say when it has stopped. */
static bool has_writer(const struct agent *a)
{
    struct store *store = a->daemon->store;
    struct task *tasks;
    size_t n;
    bool found = false;
    store_list(store, TABLE_TASK, BY_SERVICE_ID, a->task.service_id, &tasks, &n);
    for (size_t i = 0; i < n && !found; i++) {
        const struct task *t = &tasks[i];
        cleanup_of(node) struct node node = {0};
        found = t->id != a->task_id && t->slot == a->task.slot && t->desired != DESIRED_READY &&
                !task_is_terminal(t->state) && t->id != a->task.live.other_task &&
                store_get(store, TABLE_NODE, t->node_id, &node) == 0 && node.status == NODE_UP;
    }
    record_free_list(&task_type, tasks, n);
    return found;
}

/* A companion of the slot's former task may still write to its volumes on @node. */
static bool has_borrower(const struct agent *a, const struct node *node)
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
static bool is_restored(const struct agent *a, const struct slot_copy *current)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    for (size_t i = 0; i < a->slot.mounts.targets_n; i++) {
        const char *target = a->slot.mounts.targets[i];
        cleanup_free char *item =
            slot_volume_name(owner.stack, owner.service, owner.slot, 0, target);
        cleanup_free char *name = offsite_restore_name(OFFSITE_VOLUME, item);
        cleanup_free char *own = slot_owner_volume(&owner, target);
        cleanup_of(offsite_restore) struct offsite_restore row = {0};
        store_find(a->daemon->store, TABLE_OFFSITE_RESTORE, name, &row);
        const bool is_here = (row.phase == RESTORE_LOADING || row.phase == RESTORE_DONE) &&
                             str_equal(row.storage, own) && !*str_or_empty(row.entry);
        if (!is_here && slot_copy_has(current, target))
            return false;
    }
    return true;
}

/* An agent here of a task of the same slot that has run and is not removed yet. */
static const struct agent *find_predecessor(const struct agent *a)
{
    const struct agent *other = reconcile_agents(a->daemon->task->reconcile);
    for (; other; other = other->next)
        if (other != a && other->phase != AGENT_GONE && other->run > 0 &&
            other->task.slot == a->task.slot && str_equal(other->task.stack, a->task.stack) &&
            str_equal(other->task.service, a->task.service))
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
    struct agent *a = reconcile_find(claim->daemon->task->reconcile, claim->task_id);
    if (!a)
        return;
    a->slot.claiming = false;
    if (result->err.code != 0) {
        log_info("node", "cannot record the volumes of %s: %s", a->id, result->err.msg);
        a->slot.retry_ms = clock_boot_ms() + CLAIM_RETRY_MS;
    }
    agent_step(a);
}

static void claim(struct agent *a, enum slot_outcome outcome, const struct slot_copy *from)
{
    const struct slot_mounts *mounts = &a->slot.mounts;
    struct change_slot_claim change = {.task_id = a->task_id,
                                       .outcome = outcome,
                                       .from_node = from->node,
                                       .from_generation = from->generation};
    if (outcome == SLOT_COPIED && live_gate_has_turn(a)) {
        a->slot.has_copy = true;
        reconcile_wake(a->daemon->task->reconcile);
        return;
    }
    if (a->slot.claiming || clock_boot_ms() < a->slot.retry_ms)
        return;
    if (outcome == SLOT_KEPT) {
        change.targets = mounts->targets;
        change.targets_n = mounts->targets_n;
    }
    struct claim *pending = mem_alloc(1, sizeof(*pending));
    *pending = (struct claim){.daemon = a->daemon, .task_id = a->task_id};
    a->slot.claiming = true;
    propose_change(a->daemon->member->propose, CHANGE_SLOT_CLAIM, &change, NULL, PROPOSE_TIMEOUT_MS,
                   on_claimed, pending);
}

static bool is_recorded(const struct agent *a, const struct slot_data *data)
{
    const struct slot_mounts *mounts = &a->slot.mounts;
    if (mounts->targets_n == 0)
        return data->id == 0 || data->unused;
    bool all =
        owns(a, data) && !data->unused && !data->awaited && is_same_machine(a, &data->current);
    for (size_t i = 0; i < mounts->targets_n; i++)
        all &= slot_copy_has(&data->current, mounts->targets[i]);
    return all;
}

/* Of a task whose volumes exist. */
static void record_volumes(struct agent *a)
{
    struct slot_gate *gate = &a->slot;
    cleanup_of(slot_data) struct slot_data data = {0};
    if (gate->claimed || gate->claiming || store_level(a->daemon->store) < SLOT_DATA_LEVEL)
        return;
    bool usable = !find_data(a, &data) || owns(a, &data);
    if (a->row_gone || is_recorded(a, &data) || (!usable && a->task.desired != DESIRED_RUN))
        gate->claimed = true;
    else if (usable || gate->mounts.targets_n == 0)
        claim(a, SLOT_KEPT, &data.current);
    else if (!has_writer(a)) /* it started before the other node's claim was known */
        claim(a, SLOT_MISSED, &data.current);
}

/* --- jobs ------------------------------------------------------------------------------------- */

static void on_done(void *arg)
{
    struct slot_job *job = arg;
    struct agent *a = job->agent;
    a->busy = false;
    if (!a->daemon->stopping) {
        job->done(a, job);
        agent_step(a);
    }
    slot_mounts_release(&job->mounts);
    task_storage_release(&job->expected);
    task_storage_release(&job->others);
    record_release(&stateful_type, &job->stateful);
    record_release(&slot_copy_type, &job->current);
    free(job);
}

static struct slot_job *new_job(struct agent *a, const struct slot_copy *current,
                                void (*done)(struct agent *a, struct slot_job *job))
{
    check(!a->busy);
    struct slot_job *job = mem_alloc(1, sizeof(*job));
    job->agent = a;
    job->runtime = a->daemon->runtime;
    job->owner = slot_owner_of(&a->task, &a->spec);
    str_fill(job->id, sizeof(job->id), a->id);
    record_copy(&stateful_type, &a->spec.stateful, &job->stateful);
    job->never_ran = a->run == 0;
    job->done = done;
    if (current && current->targets_n > 0)
        record_copy(&slot_copy_type, current, &job->current);
    a->busy = true;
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

static void done_read(struct agent *a, struct slot_job *job)
{
    bool starts = a->phase == AGENT_START;
    if (job->discarded && starts) {
        agent_on_discarded(a);
    } else if (starts && (job->err.code == ERR_NOTFOUND || job->err.code == ERR_CORRUPT)) {
        agent_on_started(a, &job->err);
    } else if (starts && job->err.code != 0) {
        agent_on_created(a, &job->err);
    } else {
        a->slot.mounts = job->mounts;
        a->slot.known = job->err.code == 0;
        a->slot.claimed = job->err.code != 0; /* nothing can be said until its next start */
        job->mounts = (struct slot_mounts){0};
    }
}

static void read_mounts(struct agent *a)
{
    daemon_job(a->daemon, POOL_GENERAL, work_read, on_done, new_job(a, NULL, done_read));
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
static void on_missing(struct agent *a, const struct slot_copy *current, const struct err *why)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    struct err err;
    cleanup_of(slot_data) struct slot_data data = {0};
    find_data(a, &data);
    if (!is_same_machine(a, current) && !stateful_waits_for_data(&a->spec) && !data.awaited) {
        claim(a, SLOT_MISSED, current);
        return;
    }
    cleanup_free char *name = owner.slot != 0
                                  ? slot_data_name(owner.stack, owner.service, owner.slot, NULL)
                                  : str_printf("%s.%s", owner.stack, owner.service);
    err_set_reason(
        &err, ERR_UNAVAILABLE, REASON_STORAGE_MISSING, name,
        "the task's data is gone from %.40s (volume %.100s); restore it, or run 'wherry volume "
        "%s %.60s'",
        current->node, why->object, owner.slot != 0 ? "abandon" : "renew", name);
    agent_on_created(a, &err);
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

static void done_prepare(struct agent *a, struct slot_job *job)
{
    a->slot.lacks_data = is_missing_volume(&job->err);
    if (job->err.code == 0)
        a->slot.open_until_ms = clock_boot_ms() + OPEN_MS;
    else if (a->slot.lacks_data)
        on_missing(a, &job->current, &job->err);
    else
        agent_on_created(a, &job->err);
}

/* Check and create the task's volumes. @current, which may be NULL, lists those that must exist. */
static void prepare_volumes(struct agent *a, const struct slot_copy *current)
{
    struct daemon *d = a->daemon;
    struct slot_job *job = new_job(a, current, done_prepare);
    for (size_t i = 0; i < a->slot.mounts.targets_n; i++) {
        const char *target = a->slot.mounts.targets[i];
        const bool is_expected = slot_copy_has(&job->current, target);
        char *key = slot_owner_volume(&job->owner, target);
        struct storage_use *use =
            &task_storage_add(is_expected ? &job->expected : &job->others, key)->use;
        *use = storage_use_of(d, key);
        use->existed = is_expected;
        use->settle = is_expected && a->slot.lacks_data;
    }
    daemon_job(d, POOL_GENERAL, work_prepare, on_done, job);
}

/* --- moves ------------------------------------------------------------------------------------ */

static void end_move(struct agent *a)
{
    slot_move_end(steal(&a->slot.move));
    a->busy &= !a->slot.awaits_move;
    a->slot.awaits_move = false;
}

static void say_copying(struct agent *a)
{
    const struct slot_move_status *status = slot_move_status(a->slot.move);
    char percent[32] = "";
    if (status->percent > 0)
        snprintf(percent, sizeof(percent), ", %" PRId64 "%%", status->percent);
    cleanup_free char *text = str_printf("copying its data from %s%s", status->from.node, percent);
    /* Rollouts wait for the second reason as long as it takes (store/task/task_kept_stopped.h). */
    agent_say(a, TASK_WAITING, a->slot.awaits_move ? REASON_WAITING_FOR_DATA : REASON_VOLUME_MOVING,
              text);
}

static void on_copy_failed(struct agent *a, const struct slot_copy *from, struct err err)
{
    err_wrap(&err, "cannot copy its data from %s", from->node);
    /* This gives the move up (scheduler/placement/elsewhere.h), which older nodes would refuse. */
    if (store_level(a->daemon->store) >= TRANSFER_LEVEL)
        err.reason = REASON_VOLUME_MOVE_FAILED;
    a->ready = false;
    agent_on_created(a, &err);
}

static void on_move_status(void *arg)
{
    struct agent *a = arg;
    const struct slot_move_status *status = slot_move_status(a->slot.move);
    const bool was_awaited = a->slot.awaits_move;
    const bool is_held = a->task.desired == DESIRED_READY && !a->busy;
    if (status->state == SLOT_MOVE_COPYING && (was_awaited || is_held))
        say_copying(a);
    if (status->state >= SLOT_MOVE_DONE)
        end_move(a);
    if (a->daemon->stopping)
        return;
    if (status->state == SLOT_MOVE_DONE)
        claim(a, SLOT_COPIED, &status->from);
    else if (was_awaited && is_missing_volume(&status->err))
        on_missing(a, &status->from, &status->err);
    else if (status->err.reason == REASON_NO_SUCH_VOLUME)
        a->slot.follows_legacy = true; /* lost data has another reason */
    else if (status->state == SLOT_MOVE_FAILED && (was_awaited || is_held))
        on_copy_failed(a, &status->from, status->err);
    agent_step(a);
}

static bool moves_from(const struct agent *a, const struct slot_copy *current)
{
    return a->slot.move &&
           record_equal(&slot_copy_type, &slot_move_status(a->slot.move)->from, current);
}

static void begin_move(struct agent *a, int64_t node_id, const struct slot_copy *current)
{
    const struct slot_owner owner = slot_owner_of(&a->task, &a->spec);
    if (moves_from(a, current))
        return;
    end_move(a);
    a->slot.move = slot_move_new(a->daemon, node_id, current, &owner, on_move_status, a);
}

static void finish_move(struct agent *a, int64_t node_id, const struct slot_copy *current)
{
    begin_move(a, node_id, current);
    slot_move_finish(a->slot.move);
    a->busy = a->slot.awaits_move = true;
    say_copying(a);
}

/* If @a is held to follow a task that has the slot's data on another node, get that node and the
 * data. */
static bool follows_data(const struct agent *a, struct node *ret_node, struct slot_data *ret_data)
{
    struct store *store = a->daemon->store;
    struct task *tasks;
    size_t n;
    bool found = false;
    if (a->task.desired != DESIRED_READY || a->task.renews_volumes || a->slot.follows_legacy ||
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

static struct ruling check_copy_ahead(const struct agent *a)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(slot_data) struct slot_data data = {0};
    if (!follows_data(a, &node, &data))
        return RULING_GO;
    if (node.status != NODE_UP)
        return ruling_of(GATE_WAIT, REASON_VOLUME_UNAVAILABLE, "its data is on %s, which is down",
                         node.name);
    const bool has_caught_up = moves_from(a, &data.current) &&
                               slot_move_status(a->slot.move)->state == SLOT_MOVE_CAUGHT_UP;
    return has_caught_up ? RULING_GO : RULING_WAIT;
}

static void copy_ahead(struct agent *a)
{
    cleanup_of(node) struct node node = {0};
    cleanup_of(slot_data) struct slot_data data = {0};
    if (!follows_data(a, &node, &data) || node.status != NODE_UP) {
        end_move(a);
        return;
    }
    begin_move(a, node.id, &data.current);
    say_copying(a);
}

/* --- the gate --------------------------------------------------------------------------------- */

/* As long as its tasks would wait for @node, which is down (scheduler/failover/patience.h). */
static bool waits_for_node(const struct agent *a, const struct node *node)
{
    const int64_t patience_ms = patience_for_slot_volumes(&a->spec, node);
    return node->id != 0 && patience_ms != 0 &&
           (patience_ms < 0 || daemon_now_ms(a->daemon) - node->status_ms < patience_ms);
}

static void wait_for_predecessor(struct agent *a)
{
    agent_say(a, TASK_WAITING, REASON_WAITING_FOR_DATA,
              "waits for the previous task to release its volumes");
}

/* The node with data that must not be missed is down or gone. Only a user can give up. */
static void wait_for_data(struct agent *a, const struct slot_data *data, const struct node *node)
{
    cleanup_free char *text =
        node->id ? str_printf("its data is on %s, which is down", node->name)
                 : str_printf("its data was on %.40s, which %s; restore it, or run 'wherry "
                              "volume abandon %.100s'",
                              data->current.node,
                              data->awaited ? "has not joined yet" : "was removed", data->name);
    if (is_restored(a, &data->current))
        claim(a, SLOT_RENEWED, &data->current);
    else
        agent_say(a, TASK_WAITING, REASON_VOLUME_UNAVAILABLE, text);
}

/* The slot's current data is not this task's generation. */
static void take_over(struct agent *a, const struct slot_data *data)
{
    const struct slot_copy *current = &data->current;
    cleanup_of(node) struct node node = {0};
    bool up = store_find(a->daemon->store, TABLE_NODE, str_or_empty(current->node), &node) == 0 &&
              node.status == NODE_UP;
    if (a->task.renews_volumes) {
        claim(a, SLOT_RENEWED, current);
    } else if (current->targets_n == 0) {
        claim(a, SLOT_COPIED, current);
    } else if (has_writer(a) || (up && has_borrower(a, &node))) {
        wait_for_predecessor(a);
    } else if (up) {
        finish_move(a, node.id, current);
    } else if (stateful_waits_for_data(&a->spec) || data->awaited) {
        wait_for_data(a, data, &node);
    } else if (waits_for_node(a, &node)) {
        cleanup_free char *text = str_printf("its data is on %s, which is down", node.name);
        agent_say(a, TASK_WAITING, REASON_VOLUME_UNAVAILABLE, text);
    } else {
        claim(a, SLOT_MISSED, current);
    }
}

static struct ruling check_slot(const struct agent *a, enum gate_stage stage)
{
    const struct slot_gate *gate = &a->slot;
    if (stage == STAGE_CREATE)
        return check_copy_ahead(a);
    if (stage != STAGE_START || spec_is_standalone(&a->spec))
        return RULING_GO;
    const bool has_none = gate->mounts.legacy || (!gate->mounts.targets_n && !gate->mounts.has_own);
    return gate->known && (has_none || clock_boot_ms() < gate->open_until_ms) ? RULING_GO
                                                                              : RULING_WAIT;
}

static void on_slot_start(struct agent *a)
{
    a->slot.open_until_ms = 0;
    end_move(a); /* it has turned out to need none */
    if (!spec_is_standalone(&a->spec))
        record_volumes(a);
}

static void get_data(struct agent *a)
{
    const struct slot_gate *gate = &a->slot;
    if (a->phase == AGENT_CREATE) {
        copy_ahead(a);
        return;
    }
    if (!gate->known) {
        read_mounts(a);
        return;
    }
    if (a->run == 0 && (gate->claiming || clock_boot_ms() < gate->retry_ms))
        return;
    const struct agent *predecessor = gate->mounts.targets_n ? find_predecessor(a) : NULL;
    if (predecessor) {
        /* Without a row the scheduler waits for this task to start first. */
        if (store_level(a->daemon->store) < SLOT_DATA_LEVEL && predecessor->task_id < a->task_id &&
            predecessor->task.desired == DESIRED_RUN && !predecessor->halted)
            reconcile_replace(a->daemon->task->reconcile, predecessor->id);
        wait_for_predecessor(a);
        return;
    }
    cleanup_of(slot_data) struct slot_data data = {0};
    bool foreign = gate->mounts.targets_n > 0 && find_data(a, &data) && !owns(a, &data);
    if (foreign && a->run == 0 && !gate->has_copy)
        take_over(a, &data);
    else
        prepare_volumes(a, foreign ? NULL : &data.current);
}

/* Drop a move that is no longer needed, and tell the cluster of the volumes of a task that has run.
 */
static void step_slot(struct agent *a)
{
    bool has_run = a->phase == AGENT_RUN || a->phase == AGENT_DELAY || a->phase == AGENT_DONE;
    if (agent_should_end(a))
        end_move(a);
    if (a->slot.claimed || !has_run || spec_is_standalone(&a->spec) || mode_is_job(a->spec.mode))
        return;
    if (a->slot.known)
        record_volumes(a);
    else
        read_mounts(a);
}

const struct gate slot_gate = {
    .ask = check_slot, .step = step_slot, .on_wait = get_data, .on_start = on_slot_start};

void slot_gate_cancel(struct agent *a)
{
    end_move(a);
}

void slot_gate_reset(struct agent *a)
{
    slot_mounts_release(&a->slot.mounts);
    a->slot.known = a->slot.claimed = false;
    a->slot.open_until_ms = 0;
}
