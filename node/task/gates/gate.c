/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/gate.h"

#include "base/base.h"
#include "base/text/shorten_message.h"
#include "node/task/agent/agent.h"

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

static int weight_of(const struct ruling *ruling)
{
    return 4 * (int)ruling->verdict + 2 * ruling->by_person + ruling->is_urgent;
}

bool ruling_overrules(const struct ruling *a, const struct ruling *b)
{
    return weight_of(a) > weight_of(b);
}

static struct ruling ask_gate(const struct gate *gate, const struct agent *a, enum gate_stage stage)
{
    return gate->ask ? gate->ask(a, stage) : RULING_GO;
}

void gates_step(struct agent *a)
{
    for (const struct gate *const *g = a->owner->gates(); *g && !a->busy; g++)
        if ((*g)->step)
            (*g)->step(a);
}

struct ruling gates_find_closed(const struct agent *a, enum gate_stage stage,
                                const struct gate **ret_gate)
{
    for (const struct gate *const *g = a->owner->gates(); *g; g++) {
        const struct ruling ruling = ask_gate(*g, a, stage);
        check(ruling.verdict <= GATE_WAIT);
        if (ruling.verdict == GATE_WAIT) {
            *ret_gate = *g;
            return ruling;
        }
    }
    *ret_gate = NULL;
    return RULING_GO;
}

struct ruling gates_judge_run(const struct agent *a)
{
    struct ruling strongest = RULING_GO;
    for (const struct gate *const *g = a->owner->gates(); *g; g++) {
        const struct ruling ruling = ask_gate(*g, a, STAGE_RUN);
        check(ruling.verdict != GATE_WAIT);
        const bool skips_hooks = strongest.skips_hooks || ruling.skips_hooks;
        if (ruling_overrules(&ruling, &strongest))
            strongest = ruling;
        strongest.skips_hooks = skips_hooks;
    }
    return strongest;
}

void gates_on_start(struct agent *a)
{
    for (const struct gate *const *g = a->owner->gates(); *g; g++)
        if ((*g)->on_start)
            (*g)->on_start(a);
}

void gates_on_running(struct agent *a)
{
    for (const struct gate *const *g = a->owner->gates(); *g; g++)
        if ((*g)->on_running)
            (*g)->on_running(a);
}
