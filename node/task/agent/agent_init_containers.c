/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/agent_init_containers.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/shorten_message.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/sleep/sleep.h"
#include "store/spec/pre_start.h"

/* --- steps that run once for all -------------------------------------------------------------- */

static bool has_shared_step(const struct spec *spec)
{
    for (size_t step = 1; step <= spec->pre_start_n; step++)
        if (pre_start_is_shared(spec, (int64_t)step))
            return true;
    return false;
}

static bool is_peer(const struct agent *a, const struct task *task)
{
    return task->slot != a->task.slot && task->revision == a->task.revision &&
           task->job_id == a->task.job_id && task->desired == DESIRED_RUN;
}

/* True when @task has begun the steps, or is older than @a and about to. */
static bool goes_first(const struct agent *a, const struct task *task)
{
    cleanup_of(node) struct node node = {0};
    bool is_stuck = task->state == TASK_WAITING && reason_parse(task->reason) != REASON_READY;
    return !task_is_terminal(task->state) && !task->stopped &&
           (task->run > 0 || (task->id < a->task_id && !is_stuck)) &&
           store_get(a->daemon->store, TABLE_NODE, task->node_id, &node) == 0 &&
           node.status == NODE_UP;
}

/* The slot of the task that @a has to wait for, or 0. *@ret_done is true if one has run them. */
static int64_t find_first(const struct agent *a, bool *ret_done)
{
    struct task *tasks;
    size_t n;
    int64_t first_slot = 0;
    *ret_done = a->skips_shared;
    if (a->skips_shared || !has_shared_step(&a->spec))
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

static struct ruling check_init(const struct agent *a, enum gate_stage stage)
{
    bool done;
    const int64_t slot = stage == STAGE_START && a->run == 0 ? find_first(a, &done) : 0;
    if (slot == 0)
        return RULING_GO;
    return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DEPENDENCY,
                     "waits for %s.%" PRId64 " to run pre_start", str_or_empty(a->task.service),
                     slot);
}

bool agent_steps_skips_shared(const struct agent *a)
{
    bool done;
    find_first(a, &done);
    return done;
}

static void note_shared_steps(struct agent *a)
{
    a->skips_shared = agent_steps_skips_shared(a);
}

const struct gate init_gate = {.ask = check_init, .on_start = note_shared_steps};

/* --- one step --------------------------------------------------------------------------------- */

void agent_steps_describe(const struct agent *a, char *message, size_t size)
{
    char title[120];
    pre_start_title(&a->spec, a->step, title, sizeof(title));
    cleanup_free char *text = str_printf("%s: %s", title, *message ? message : "it was stopped");
    str_shorten(message, size, text);
}

void agent_steps_on_started(struct agent *a)
{
    sleep_give_up(a);
    a->health = HEALTH_STARTING; /* nothing puts it to sleep or takes a dump of it */
    a->check_due_ms = 0;
    a->note_reason = REASON_PRE_START_RUNNING;
    str_fill(a->note, sizeof(a->note), "running");
    agent_steps_describe(a, a->note, sizeof(a->note));
    if (a->stop.verdict != GATE_SUSPEND)
        agent_say(a, TASK_STARTING, a->note_reason, a->note);
}
