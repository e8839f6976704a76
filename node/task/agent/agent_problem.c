/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/agent/agent_problem.h"

#include "base/base.h"
#include "base/reason.h"

#include <sys/param.h>

enum {
    SAME_KILL_MS = 5000, /* a run that ends so soon after it lost a process has crashed once */
};

static bool is_set(const struct task_problem *problem)
{
    return *str_or_empty(problem->reason) != '\0';
}

static void clear(struct task_problem *problem)
{
    record_release(&task_problem_type, problem);
    *problem = (struct task_problem){0};
}

static void assign(struct task_problem *to, const struct task_problem *from)
{
    clear(to);
    record_copy(&task_problem_type, from, to);
}

static void describe(struct task_problem *problem, int reason, const char *message)
{
    free(problem->reason);
    free(problem->message);
    problem->reason = str_copy(reason_name(reason));
    problem->message = str_copy(message);
}

void agent_problem_init(struct agent_problem *p, const struct task *stored, int64_t now_ms)
{
    const struct task_problem *problem = &stored->problem;
    *p = (struct agent_problem){.calm_since_ms = now_ms, .ports_since_ms = now_ms};
    if (*str_or_empty(stored->last_failure))
        p->last_failure = str_copy(stored->last_failure);
    if (!is_set(problem))
        return;
    assign(&p->reported, problem);
    p->looping = problem->crashes > 0;
    assign(p->looping ? &p->crashes : problem->port > 0 ? &p->ports : &p->health, problem);
}

void agent_problem_release(struct agent_problem *p)
{
    clear(&p->crashes);
    clear(&p->health);
    clear(&p->ports);
    clear(&p->reported);
    free(steal(&p->last_failure));
}

void agent_problem_on_start(struct agent_problem *p, int64_t now_ms)
{
    p->calm_since_ms = now_ms;
    p->ports_since_ms = now_ms;
    p->ports_due_ms = is_set(&p->ports) ? now_ms : now_ms + WRONG_PORT_MS;
    p->ports_missed = false;
}

void agent_problem_on_crash(struct agent_problem *p, int reason, const char *message, bool survived,
                            int64_t now_ms)
{
    int64_t ran_ms = now_ms - p->calm_since_ms;
    if (ran_ms >= CRASH_MEMORY_MS)
        clear(&p->crashes);
    if (survived || !p->crashes.partial || ran_ms >= SAME_KILL_MS)
        p->crashes.crashes++;
    if (ran_ms < CRASH_MEMORY_MS)
        p->crashes.interval_ms = MAX(p->crashes.interval_ms, ran_ms);
    p->crashes.partial = survived;
    describe(&p->crashes, reason, message);
    p->looping = p->crashes.crashes > 1;
    p->calm_since_ms = now_ms;
    if (!survived) {
        free(p->last_failure);
        p->last_failure = str_copy(message);
    }
    if (reason == REASON_UNHEALTHY)
        agent_problem_on_health(p, message);
}

void agent_problem_on_health(struct agent_problem *p, const char *message)
{
    if (message)
        describe(&p->health, REASON_UNHEALTHY, message);
    else
        clear(&p->health);
}

void agent_problem_on_ports(struct agent_problem *p, const struct task_problem *found, bool listens,
                            int64_t now_ms)
{
    /* A server that has opened some of its ports may still be opening the others. */
    int64_t grace_ms = listens && !found->partial ? WRONG_PORT_MS : SILENT_PORT_MS;
    bool confirmed = p->ports_missed && now_ms - p->ports_since_ms >= grace_ms;
    if (!is_set(found) || confirmed || is_set(&p->ports))
        assign(&p->ports, found);
    p->ports_missed = is_set(found);
    p->ports_due_ms = p->ports_missed ? now_ms : now_ms + PORTS_AGAIN_MS;
}

void agent_problem_on_new_spec(struct agent_problem *p, int64_t now_ms)
{
    clear(&p->crashes);
    clear(&p->ports);
    p->looping = false;
    p->ports_due_ms = now_ms;
}

static int64_t quiet_ms(const struct task_problem *crashes)
{
    int64_t interval_ms = MIN(crashes->interval_ms, CRASH_MEMORY_MS);
    return MIN(MAX(CRASH_QUIET_FACTOR * interval_ms, CRASH_QUIET_MIN_MS), CRASH_MEMORY_MS);
}

static const struct task_problem *worst(const struct agent_problem *p)
{
    if (p->looping && !p->crashes.partial)
        return &p->crashes;
    if (is_set(&p->health))
        return &p->health;
    return p->looping && (!is_set(&p->ports) || p->ports.partial) ? &p->crashes : &p->ports;
}

bool agent_problem_update(struct agent_problem *p, bool running, int64_t now_ms)
{
    if (p->looping && running && now_ms - p->calm_since_ms >= quiet_ms(&p->crashes))
        p->looping = false;
    const struct task_problem *now = worst(p);
    if ((!is_set(now) && !is_set(&p->reported)) ||
        record_equal(&task_problem_type, now, &p->reported))
        return false;
    assign(&p->reported, now);
    return true;
}

bool agent_problem_on_serving(struct agent_problem *p, int64_t now_ms)
{
    if (!p->last_failure || p->looping || now_ms - p->calm_since_ms < CRASH_QUIET_MIN_MS)
        return false;
    free(steal(&p->last_failure));
    return true;
}
