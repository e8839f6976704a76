/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/text/str_shorten.h"
#include "node/task/agent/agent_view.h"

#include <stdarg.h>

struct ruling ruling_of(enum verdict verdict, int reason, const char *fmt, ...)
{
    struct ruling ruling = {.verdict = verdict, .reason = (unsigned short)reason};
    char text[2 * sizeof(ruling.text)];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    str_shorten(ruling.text, sizeof(ruling.text), text);
    return ruling;
}

struct ruling ruling_of_error(const struct err *err)
{
    return ruling_of(GATE_FAIL, reason_of_err(err), "%s", err->msg);
}

static int weight_of(const struct ruling *ruling)
{
    return 4 * (int)ruling->verdict + 2 * ruling->by_person + ruling->is_urgent;
}

bool ruling_overrules(const struct ruling *a, const struct ruling *b)
{
    return weight_of(a) > weight_of(b);
}

void ruling_merge(struct ruling *strongest, const struct ruling *other)
{
    const bool skips_hooks = strongest->skips_hooks || other->skips_hooks;
    if (ruling_overrules(other, strongest))
        *strongest = *other;
    strongest->skips_hooks = skips_hooks;
}

void *gate_state(const struct agent_view *a, const struct gate *gate)
{
    for (size_t i = 0; i < a->gates_n; i++)
        if (a->gates[i].gate == gate)
            return a->gates[i].state;
    return NULL;
}

static struct ruling ask_gate(const struct task_gate *g, const struct agent_view *a,
                              enum gate_stage stage)
{
    return g->gate->ask ? g->gate->ask(a, g->state, stage) : RULING_GO;
}

static bool is_only_verdict(const struct ruling *ruling)
{
    return ruling->verdict <= GATE_KILL && ruling->requests == 0 && !ruling->job.work;
}

struct ruling gates_find_closed(const struct agent_view *a, enum gate_stage stage,
                                const struct task_gate **ret_gate)
{
    for (size_t i = 0; i < a->gates_n; i++) {
        const struct ruling ruling = ask_gate(&a->gates[i], a, stage);
        check(ruling.verdict <= GATE_WAIT && is_only_verdict(&ruling));
        if (ruling.verdict == GATE_WAIT) {
            *ret_gate = &a->gates[i];
            return ruling;
        }
    }
    *ret_gate = NULL;
    return RULING_GO;
}

struct ruling gates_judge_run(const struct agent_view *a)
{
    struct ruling strongest = RULING_GO;
    for (size_t i = 0; i < a->gates_n; i++) {
        const struct ruling ruling = ask_gate(&a->gates[i], a, STAGE_RUN);
        check(ruling.verdict != GATE_WAIT && is_only_verdict(&ruling));
        ruling_merge(&strongest, &ruling);
    }
    return strongest;
}

bool gates_have_trait(const struct agent_view *a, enum gate_trait trait)
{
    for (size_t i = 0; i < a->gates_n; i++) {
        const struct task_gate *g = &a->gates[i];
        if (g->gate->has_trait && g->gate->has_trait(a, g->state, trait))
            return true;
    }
    return false;
}

int64_t gates_due_ms(const struct agent_view *a)
{
    int64_t first_ms = 0;
    for (size_t i = 0; i < a->gates_n; i++) {
        const struct task_gate *g = &a->gates[i];
        const int64_t due_ms = g->gate->due_ms ? g->gate->due_ms(a, g->state) : 0;
        if (due_ms != 0 && (first_ms == 0 || due_ms < first_ms))
            first_ms = due_ms;
    }
    return first_ms;
}
