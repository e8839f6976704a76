/* SPDX-License-Identifier: Apache-2.0 */
/* What the agent of a single container does differently. a->ready says that it rests. */
#include "base/base.h"
#include "base/reason.h"
#include "node/common/daemon.h"
#include "node/member/daemon_parts.h"
#include "node/member/propose.h"
#include "node/task/agent.h"
#include "node/task/daemon_parts.h"
#include "node/task/netsync.h"

enum {
    REMOVE_AGAIN_MS = 3000,
    KILL_AGAIN_MS = 1100, /* a kill that failed keeps its delay */
};

bool agent_docker_run_is_over(const struct agent *a)
{
    return spec_is_solo(&a->spec) && (a->spec.solo.run == 0 || a->run < a->spec.solo.run);
}

void agent_docker_run_step(struct agent *a, int64_t now)
{
    if (!agent_docker_run_is_over(a))
        return;
    if (a->phase == AGENT_DELAY) {
        a->due_ms = now;
    } else if (a->phase == AGENT_RETRY && a->run > 0 && a->spec.solo.run == 0) {
        a->ready = true;
        agent_say(a, TASK_WAITING, a->reason, a->message);
    } else if (a->spec.solo.grace_ms < 0 && (a->phase == AGENT_RUN || a->phase == AGENT_ANEW)) {
        a->phase = AGENT_ANEW;
        a->due_ms = a->due_ms && a->due_ms < now + KILL_AGAIN_MS ? a->due_ms : now;
    } else if (a->phase == AGENT_RUN) {
        a->ailing = true;
        a->ailment_reason = REASON_STOPPING;
        str_fill(a->ailment, sizeof(a->ailment), "it is being stopped");
    }
}

void agent_docker_run_rest(struct agent *a, int reason, const char *message)
{
    a->last_words_reason = (unsigned short)reason;
    str_fill(a->last_words, sizeof(a->last_words), *message ? message : "exited with code 0");
    a->phase = a->has_netns ? AGENT_START : AGENT_FETCH;
    a->due_ms = a->attempts = 0;
    a->ready = true;
    agent_say(a, TASK_WAITING, a->last_words_reason, a->last_words);
}

/* If it failed, it is proposed again. */
static void on_proposed(void *arg, const struct change_result *result)
{
    (void)arg;
    (void)result;
}

static void remove_when_due(struct agent *a, int64_t now)
{
    struct change_solo_act change = {.action = SOLO_REMOVE, .service_id = a->task.service_id};
    if (a->due_ms == 0)
        a->due_ms = now + a->spec.solo.remove_ms;
    if (now < a->due_ms)
        return;
    a->due_ms = now + REMOVE_AGAIN_MS;
    propose_change(a->daemon->member->propose, CHANGE_SOLO_ACT, &change, NULL, REMOVE_AGAIN_MS,
                   on_proposed, NULL);
}

bool agent_docker_run_waits(struct agent *a, int64_t now)
{
    const struct solo_spec *solo = &a->spec.solo;
    if (solo->run == 0 || (a->ready && a->run >= solo->run)) {
        a->ready = true;
        a->attempts = a->failures = 0;
        agent_say(a, TASK_WAITING,
                  *a->last_words ? a->last_words_reason
                  : a->run       ? REASON_STOPPED
                                 : REASON_CREATED,
                  *a->last_words ? a->last_words
                  : a->run       ? "stopped"
                                 : "created");
        if (solo->remove_ms > 0 && a->run > 0 && solo->run == 0)
            remove_when_due(a, now);
        return true;
    }
    bool rested = a->ready;
    a->first_run = solo->run;
    a->ready = false;
    a->due_ms = 0;
    a->last_words[0] = '\0';
    if (rested && a->task.addresses_n > 0) { /* it may have joined a network just now */
        a->phase = AGENT_NETWORK;
        a->network_generation = netsync_request(a->daemon->task->netsync);
        return true;
    }
    if (a->run < solo->run)
        a->run = solo->run - 1;
    return false;
}
