/* SPDX-License-Identifier: Apache-2.0 */
/* Lets a container of 'docker run' (store/spec/docker_run.h) run only when its client has asked for
 * a run that it has not had yet. Otherwise the container stays stopped. */
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/task/agent/agent.h"

enum {
    REMOVE_AGAIN_MS = 3000,
};

static struct ruling rest(const struct agent *a)
{
    if (*a->last_words)
        return ruling_of(GATE_WAIT, a->last_words_reason, "%s", a->last_words);
    return a->run ? ruling_of(GATE_WAIT, REASON_STOPPED, "stopped")
                  : ruling_of(GATE_WAIT, REASON_CREATED, "created");
}

static struct ruling check_docker_run(const struct agent *a, enum gate_stage stage)
{
    const struct solo_spec *solo = &a->spec.solo;
    struct ruling ruling = RULING_GO;
    if (!spec_is_standalone(&a->spec))
        return ruling;
    if (stage == STAGE_WANTED && (solo->run == 0 || (a->ready && a->run >= solo->run)))
        ruling = rest(a);
    else if (stage == STAGE_RUN && (solo->run == 0 || a->run < solo->run))
        ruling = ruling_of(solo->grace_ms < 0 ? GATE_KILL : GATE_SUSPEND, REASON_STOPPING,
                           "it is being stopped");
    ruling.by_person = ruling.verdict != GATE_GO;
    return ruling;
}

/* With --rm, its client has some time to read the exit code and to remove it. */
static void remove_when_due(struct agent *a)
{
    const struct solo_spec *solo = &a->spec.solo;
    const int64_t now = clock_boot_ms();
    if (solo->remove_ms <= 0 || a->run == 0 || solo->run != 0)
        return;
    if (a->due_ms == 0)
        a->due_ms = now + solo->remove_ms;
    if (now < a->due_ms)
        return;
    a->due_ms = now + REMOVE_AGAIN_MS;
    a->owner->request_end(a);
}

static void take_run_number(struct agent *a)
{
    if (!spec_is_standalone(&a->spec))
        return;
    a->first_run = a->spec.solo.run;
    if (a->run >= a->first_run)
        return;
    a->run = a->first_run - 1;
    a->attempts = 0; /* a person has asked for this run */
    agent_problem_on_new_spec(&a->problem, clock_boot_ms());
}

const struct gate docker_run_gate = {
    .ask = check_docker_run, .on_wait = remove_when_due, .on_start = take_run_number};
