/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the states of an agent's gates (gate.h), tells them of events, and runs their jobs. */
#include "base/base.h"
#include "node/task/agent/agent_internal.h"

void agent_gates_init(struct agent *a)
{
    const struct gate *const *list = a->owner->gates();
    size_t n = 0;
    while (list[n])
        n++;
    a->gates = mem_alloc(n + 1, sizeof(*a->gates));
    for (size_t i = 0; i < n; i++) {
        a->gates[i].gate = list[i];
        if (list[i]->state_bytes > 0)
            a->gates[i].state = mem_alloc(1, list[i]->state_bytes);
    }
    a->view.gates = a->gates;
    a->view.gates_n = n;
}

void agent_gates_release(struct agent *a)
{
    for (const struct task_gate *g = a->gates; g->gate; g++) {
        if (g->gate->release)
            g->gate->release(g->state);
        free(g->state);
    }
    free(a->gates);
}

/* Follow @ruling, and merge it into @strongest unless that is NULL. */
static void take_ruling(struct agent *a, const struct task_gate *g, struct ruling ruling,
                        struct ruling *strongest)
{
    const bool is_working = g->gate->is_working && g->gate->is_working(g->state);
    if (is_working != (a->working_gate == g->gate)) {
        check(a->view.busy != is_working);
        a->view.busy = is_working;
        a->working_gate = is_working ? g->gate : NULL;
    }
    agent_follow(a, g, &ruling);
    if (strongest)
        ruling_merge(strongest, &ruling);
}

void agent_gates_tell_one(struct agent *a, const struct task_gate *g, enum gate_event event)
{
    if (g->gate->on[event])
        take_ruling(a, g, g->gate->on[event](&a->view, g->state), NULL);
}

void agent_on_notified(struct agent *a, const struct gate *gate)
{
    for (const struct task_gate *g = a->gates; g->gate; g++)
        if (g->gate == gate)
            agent_gates_tell_one(a, g, ON_NOTIFY);
}

struct ruling agent_gates_tell(struct agent *a, enum gate_event event)
{
    struct ruling strongest = RULING_GO;
    for (const struct task_gate *g = a->gates; g->gate; g++)
        if (g->gate->on[event] && !(event == ON_STEP && a->view.busy))
            take_ruling(a, g, g->gate->on[event](&a->view, g->state), &strongest);
    return strongest;
}

struct ruling agent_gates_on_adopted(struct agent *a, const struct container_state *found)
{
    struct ruling strongest = RULING_GO;
    for (const struct task_gate *g = a->gates; g->gate; g++)
        if (g->gate->on_adopted)
            take_ruling(a, g, g->gate->on_adopted(&a->view, g->state, found), &strongest);
    return strongest;
}

struct ruling agent_gates_on_started(struct agent *a, const struct err *err)
{
    struct ruling strongest = RULING_GO;
    for (const struct task_gate *g = a->gates; g->gate; g++)
        if (g->gate->on_started)
            take_ruling(a, g, g->gate->on_started(&a->view, g->state, err), &strongest);
    return strongest;
}

void agent_gates_on_polled(struct agent *a, const struct container_state *found)
{
    for (const struct task_gate *g = a->gates; g->gate; g++)
        if (g->gate->on_polled)
            take_ruling(a, g, g->gate->on_polled(&a->view, g->state, found), NULL);
}

struct job_of_gate {
    struct agent *agent;
    const struct task_gate *gate;
    struct gate_job job;
};

static void work_for_gate(void *arg)
{
    const struct job_of_gate *j = arg;
    j->job.work(j->job.arg);
}

static void done_for_gate(void *arg)
{
    cleanup_free struct job_of_gate *j = arg;
    take_ruling(j->agent, j->gate, j->job.done(&j->agent->view, j->gate->state, j->job.arg), NULL);
}

void agent_gates_run_job(struct agent *a, const struct task_gate *g, const struct gate_job *job)
{
    const struct job_of_gate j = {.agent = a, .gate = g, .job = *job};
    agent_run_job(a, job->pool, work_for_gate, done_for_gate, mem_copy(&j, sizeof(j)));
}
