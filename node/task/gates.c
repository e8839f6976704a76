/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gate.h"

#include "base/base.h"
#include "base/shorten.h"
#include "node/task/agent.h"

#include <stdarg.h>

/* The first closed gate is the one that is reported, and that works to open. */
static const struct gate *const gates[] = {
    &docker_run_gate, /* a container of 'docker run' is created, stopped or restarted */
    &stopped_gate,    /* 'docker stop' of a service's task */
    &turn_gate,       /* a successor waits until the old task is over */
    &init_gate,       /* init containers that another replica runs for all */
    &sleep_gate,      &partner_gate,             /* the task whose namespaces it joins */
    &depends_gate,    &lease_gate,   &hold_gate, /* a backup or restore on this node */
    &restore_gate,    &volume_gate,              /* a replicated volume is mounted */
    &slot_gate,                                  /* anonymous and per-replica volumes are here */
    &quota_gate,      &disk_gate,
};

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

void gates_step(struct agent *a)
{
    for (size_t i = 0; i < ARRAY_SIZE(gates) && !a->busy; i++)
        if (gates[i]->step)
            gates[i]->step(a);
}

struct ruling gates_find_closed(const struct agent *a, enum gate_stage stage,
                                const struct gate **ret_gate)
{
    for (size_t i = 0; i < ARRAY_SIZE(gates); i++) {
        const struct ruling ruling = gates[i]->ask(a, stage);
        check(ruling.verdict <= GATE_WAIT);
        if (ruling.verdict == GATE_WAIT) {
            *ret_gate = gates[i];
            return ruling;
        }
    }
    *ret_gate = NULL;
    return RULING_GO;
}

struct ruling gates_judge_run(const struct agent *a)
{
    struct ruling strongest = RULING_GO;
    for (size_t i = 0; i < ARRAY_SIZE(gates); i++) {
        const struct ruling ruling = gates[i]->ask(a, STAGE_RUN);
        check(ruling.verdict != GATE_WAIT);
        if (ruling_overrules(&ruling, &strongest))
            strongest = ruling;
    }
    return strongest;
}

void gates_on_start(struct agent *a)
{
    for (size_t i = 0; i < ARRAY_SIZE(gates); i++)
        if (gates[i]->on_start)
            gates[i]->on_start(a);
}
