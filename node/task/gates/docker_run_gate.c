/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/docker_run_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/task/agent/agent_view.h"
#include "store/spec/docker_run.h"

enum {
    REMOVE_AGAIN_MS = 3000,
};

struct docker_run_gate {
    int64_t first_run;
    int64_t remove_ms; /* boot time at which its removal is requested next; 0: not planned */
};

static struct ruling rest(const struct agent_view *a)
{
    if (*a->last_words)
        return ruling_of(GATE_WAIT, a->last_words_reason, "%s", a->last_words);
    return a->run ? ruling_of(GATE_WAIT, REASON_STOPPED, "stopped")
                  : ruling_of(GATE_WAIT, REASON_CREATED, "created");
}

static struct ruling check_docker_run(const struct agent_view *a, const void *state,
                                      enum gate_stage stage)
{
    (void)state;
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
static struct ruling remove_when_due(const struct agent_view *a, void *state)
{
    struct docker_run_gate *gate = state;
    const struct solo_spec *solo = &a->spec.solo;
    const int64_t now = clock_boot_ms();
    if (solo->remove_ms <= 0 || a->run == 0 || solo->run != 0)
        return RULING_GO;
    if (gate->remove_ms == 0)
        gate->remove_ms = now + solo->remove_ms;
    if (now < gate->remove_ms)
        return RULING_GO;
    gate->remove_ms = now + REMOVE_AGAIN_MS;
    return (struct ruling){.requests = REQUEST_END};
}

static struct ruling call_off_removal(const struct agent_view *a, void *state)
{
    struct docker_run_gate *gate = state;
    if (a->phase != AGENT_START || a->spec.solo.run != 0)
        gate->remove_ms = 0;
    return RULING_GO;
}

static int64_t removal_due_ms(const struct agent_view *a, const void *state)
{
    const struct docker_run_gate *gate = state;
    return a->phase == AGENT_START ? gate->remove_ms : 0;
}

static struct ruling note_first_run(const struct agent_view *a, void *state)
{
    struct docker_run_gate *gate = state;
    gate->first_run = a->spec.solo.run;
    return RULING_GO;
}

/* The client gets the error of its own start, and the restart policy does not apply. */
static struct ruling judge_start(const struct agent_view *a, void *state, const struct err *err)
{
    (void)state;
    if (err->code == 0 || !spec_is_standalone(&a->spec) || a->run != a->spec.solo.run)
        return RULING_GO;
    struct ruling ruling = {.verdict = GATE_SUSPEND};
    cleanup_free char *message = str_printf(SOLO_NOT_STARTED "%s", err->msg);
    str_fill(ruling.text, sizeof(ruling.text), message);
    return ruling;
}

const struct gate docker_run_gate = {
    .state_bytes = sizeof(struct docker_run_gate),
    .ask = check_docker_run,
    .due_ms = removal_due_ms,
    .on[ON_STEP] = call_off_removal,
    .on[ON_WAIT] = remove_when_due,
    .on[ON_START] = note_first_run,
    .on_started = judge_start,
};

int64_t docker_run_gate_first_run(const struct agent_view *a)
{
    const struct docker_run_gate *gate = gate_state(a, &docker_run_gate);
    return gate->first_run;
}

static int64_t run_of_client(const struct agent_view *a)
{
    return a->spec.solo.run;
}

const struct agent_policy docker_run_policy = {
    .edits_spec = true,
    .rests_between_runs = true,
    .reports_only_result = true,
    .requested_run = run_of_client,
};
