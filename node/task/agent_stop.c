/* SPDX-License-Identifier: Apache-2.0 */
/* A task that `docker stop` has stopped (task.stopped) keeps its container and waits in
 * AGENT_START. a->ready says that it does. */
#include "base/base.h"
#include "base/reason.h"
#include "node/task/agent.h"

enum {
    KILL_AGAIN_MS = 1100, /* a kill that failed keeps its delay */
};

void agent_stop_step(struct agent *a, int64_t now)
{
    if (!a->task.stopped) {
        a->ready &= a->phase != AGENT_RETRY || spec_is_solo(&a->spec);
        return;
    }
    if (a->phase == AGENT_DELAY) {
        a->due_ms = now;
    } else if (a->phase == AGENT_RETRY) {
        a->ready = true;
        agent_say(a, TASK_WAITING, a->reason, a->message);
    } else if (a->task.stop_grace_ms < 0 && (a->phase == AGENT_RUN || a->phase == AGENT_ANEW)) {
        a->stopping = true;
        a->phase = AGENT_ANEW;
        a->due_ms = a->due_ms && a->due_ms < now + KILL_AGAIN_MS ? a->due_ms : now;
    } else if (a->phase == AGENT_RUN) {
        a->stopping = a->ailing = true;
        a->ailment_reason = REASON_STOPPING;
        str_fill(a->ailment, sizeof(a->ailment), "it is being stopped");
    }
}

bool agent_stop_on_run_ended(struct agent *a)
{
    if (!a->task.stopped && !a->stopping)
        return false;
    a->stopping = false;
    a->phase = a->has_netns ? AGENT_START : AGENT_FETCH;
    a->due_ms = a->attempts = 0;
    agent_stop_waits(a);
    return true;
}

bool agent_stop_waits(struct agent *a)
{
    if (!a->task.stopped)
        return false;
    a->ready = true;
    a->attempts = a->failures = 0;
    agent_say(a, TASK_WAITING, REASON_STOPPED, "stopped through Docker's API");
    return true;
}
