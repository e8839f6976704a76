/* SPDX-License-Identifier: Apache-2.0 */
/* The edges of the state machine that agent.h draws. */
#include "base/base.h"
#include "node/task/agent/agent_internal.h"

#define TO(phase) (1U << AGENT_##phase)

/* A suspended run waits in START, or begins with FETCH if its network namespace is gone. */
#define TO_AFTER_RUN (TO(START) | TO(FETCH) | TO(DELAY) | TO(DONE))

static const unsigned phase_edges[AGENT_GONE + 1] = {
    /* A new agent is in FETCH, so the last four are those of agent_adopt(). */
    [AGENT_FETCH] = TO(CREATE) | TO(RETRY) | TO(REMOVE) | TO(START) | TO(RUN) | TO(DONE) | TO(GONE),
    [AGENT_CREATE] = TO(NETWORK) | TO(START) | TO(RETRY) | TO(REMOVE),
    [AGENT_NETWORK] = TO(START) | TO(RETRY) | TO(REMOVE),
    /* NETWORK follows a rest, and CREATE the verdict GATE_RECREATE. */
    [AGENT_START] =
        TO(RUN) | TO(RETRY) | TO(DELAY) | TO(DONE) | TO(REMOVE) | TO(NETWORK) | TO(CREATE),
    /* STOP and CREATE continue the stop or the init containers that an earlier daemon began. */
    [AGENT_RUN] = TO(DRAIN) | TO_AFTER_RUN | TO(STOP) | TO(CREATE),
    [AGENT_DRAIN] = TO(STOP) | TO_AFTER_RUN | TO(REMOVE),
    [AGENT_STOP] = TO_AFTER_RUN | TO(REMOVE),
    [AGENT_DELAY] = TO(START) | TO(CREATE) | TO(REMOVE),
    [AGENT_RETRY] = TO(FETCH) | TO(REMOVE),
    [AGENT_DONE] = TO(REMOVE),
    [AGENT_REMOVE] = TO(GONE),
};

bool agent_phase_has_edge(enum agent_phase from, enum agent_phase to)
{
    return phase_edges[from] & 1U << to;
}

void agent_phase_enter(struct agent *a, enum agent_phase phase)
{
    check(phase == a->view.phase || agent_phase_has_edge(a->view.phase, phase));
    a->view.phase = phase;
}
