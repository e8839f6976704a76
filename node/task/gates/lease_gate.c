/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/lease_gate.h"

#include "base/container/vm_options.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent_view.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/lease.h"

enum {
    LEASE_LAST_PART = 3, /* of a lease, which is left for stopping */
};

struct lease_gate {
    int64_t deadline_ms; /* of the run, as its shim has it */
};

/* The boot time until which @a may run. 0: no lease was confirmed since the daemon started. */
static int64_t lease_until_ms(const struct agent_view *a)
{
    const int64_t from = lease_from_ms(a->daemon->task->lease);
    return from > 0 ? from + spec_lease_ms(&a->spec) : 0;
}

static struct ruling check_lease(const struct agent_view *a, const void *state,
                                 enum gate_stage stage)
{
    (void)state;
    if (!a->spec.single)
        return RULING_GO;
    const int64_t until = lease_until_ms(a), left = until - clock_boot_ms();
    if (stage == STAGE_START && left <= spec_lease_ms(&a->spec) / 2)
        return ruling_of(GATE_WAIT, REASON_WAITING_FOR_LEASE,
                         "waits for its lease: a leader must confirm it");
    if (stage != STAGE_RUN || until == 0 || left > spec_lease_ms(&a->spec) / LEASE_LAST_PART)
        return RULING_GO;
    struct ruling ruling =
        ruling_of(GATE_RESTART, REASON_LEASE_EXPIRED, "its lease expired: no leader renewed it");
    ruling.is_urgent = ruling.skips_hooks = true;
    return ruling;
}

static struct ruling set_deadline(const struct agent_view *a, void *state)
{
    struct lease_gate *gate = state;
    gate->deadline_ms = a->spec.single ? lease_until_ms(a) : 0;
    return RULING_GO;
}

const struct gate lease_gate = {
    .state_bytes = sizeof(struct lease_gate),
    .ask = check_lease,
    .on[ON_START] = set_deadline,
};

int64_t lease_gate_deadline_ms(const struct agent_view *a)
{
    const struct lease_gate *gate = gate_state(a, &lease_gate);
    return gate ? gate->deadline_ms : 0;
}

bool lease_gate_on_lease(const struct agent_view *a)
{
    if (!a->spec.single)
        return false;
    struct lease_gate *gate = gate_state(a, &lease_gate);
    const int64_t until = lease_until_ms(a);
    /* A boot can take longer than a lease. */
    const bool boots = a->phase == AGENT_START && a->busy && vm_options_are_set(&a->spec.options);
    struct err err;
    if ((agent_view_is_running(a) || boots) && until > gate->deadline_ms) {
        if (container_set_deadline(a->daemon->runtime, a->id, until, &err) < 0)
            log_warn("node", "extend the deadline of %s: %s", a->id, err.msg);
        else
            gate->deadline_ms = until;
    }
    return a->phase == AGENT_START || check_lease(a, gate, STAGE_RUN).verdict != GATE_GO;
}
