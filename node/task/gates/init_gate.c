/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/init_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "store/spec/pre_start.h"

struct init_gate {
    bool skips_shared; /* at a start, another task had run the shared steps */
};

static bool has_shared_step(const struct spec *spec)
{
    for (size_t step = 1; step <= spec->pre_start_n; step++)
        if (pre_start_is_shared(spec, (int64_t)step))
            return true;
    return false;
}

static bool is_peer(const struct agent_view *a, const struct task *task)
{
    return task->slot != a->task.slot && task->revision == a->task.revision &&
           task->job_id == a->task.job_id && task->desired == DESIRED_RUN;
}

/* True when @task has begun the steps, or is older than @a and about to. */
static bool goes_first(const struct agent_view *a, const struct task *task)
{
    cleanup_of(node) struct node node = {0};
    bool is_stuck = task->state == TASK_WAITING && reason_parse(task->reason) != REASON_READY;
    return !task_is_terminal(task->state) && !task->stopped &&
           (task->run > 0 || (task->id < a->task_id && !is_stuck)) &&
           store_get(a->daemon->store, TABLE_NODE, task->node_id, &node) == 0 &&
           node.status == NODE_UP;
}

/* The slot of the task that @a has to wait for, or 0. *@ret_done is true if one has run them. */
static int64_t find_first(const struct agent_view *a, const struct init_gate *gate, bool *ret_done)
{
    struct task *tasks;
    size_t n;
    int64_t first_slot = 0;
    *ret_done = gate->skips_shared;
    if (gate->skips_shared || !has_shared_step(&a->spec))
        return 0;
    store_list(a->daemon->store, TABLE_TASK, BY_SERVICE_ID, a->task.service_id, &tasks, &n);
    for (size_t i = 0; i < n; i++) {
        if (!is_peer(a, &tasks[i]))
            continue;
        *ret_done |= pre_start_is_over(&tasks[i]) || tasks[i].state == TASK_COMPLETE;
        if (first_slot == 0 && goes_first(a, &tasks[i]))
            first_slot = tasks[i].slot;
    }
    record_free_list(&task_type, tasks, n);
    return *ret_done ? 0 : first_slot;
}

static struct ruling check_init(const struct agent_view *a, const void *state,
                                enum gate_stage stage)
{
    const struct init_gate *gate = state;
    bool done;
    const int64_t slot = stage == STAGE_START && a->run == 0 ? find_first(a, gate, &done) : 0;
    if (slot == 0)
        return RULING_GO;
    return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DEPENDENCY,
                     "waits for %s.%" PRId64 " to run pre_start", str_or_empty(a->task.service),
                     slot);
}

bool init_gate_skips_shared(const struct agent_view *a)
{
    bool done;
    find_first(a, gate_state(a, &init_gate), &done);
    return done;
}

static struct ruling note_shared_steps(const struct agent_view *a, void *state)
{
    struct init_gate *gate = state;
    gate->skips_shared = init_gate_skips_shared(a);
    return RULING_GO;
}

const struct gate init_gate = {
    .state_bytes = sizeof(struct init_gate),
    .ask = check_init,
    .on[ON_START] = note_shared_steps,
};
