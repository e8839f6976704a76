/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/lease_gate.h"

#include "base/container/vm_options.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/task/agent/agent.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/lease.h"

enum {
    LEASE_LAST_PART = 3, /* of a lease, which is left for stopping */
};

/* The boot time until which @a may run. 0: no lease was confirmed since the daemon started. */
static int64_t lease_until_ms(const struct agent *a)
{
    const int64_t from = lease_from_ms(a->daemon->task->lease);
    return from > 0 ? from + spec_lease_ms(&a->spec) : 0;
}

static struct ruling check_lease(const struct agent *a, enum gate_stage stage)
{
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

static void set_deadline(struct agent *a)
{
    a->deadline_ms = a->spec.single ? lease_until_ms(a) : 0;
}

const struct gate lease_gate = {.ask = check_lease, .on_start = set_deadline};

void lease_gate_on_lease(struct agent *a)
{
    const int64_t until = lease_until_ms(a);
    /* A boot can take longer than a lease. */
    const bool boots = a->phase == AGENT_START && a->busy && options_have_vm(&a->spec.options);
    struct err err;
    if ((agent_is_running(a) || boots) && until > a->deadline_ms) {
        if (container_set_deadline(a->daemon->runtime, a->id, until, &err) < 0)
            log_warn("node", "extend the deadline of %s: %s", a->id, err.msg);
        else
            a->deadline_ms = until;
    }
    if (a->phase == AGENT_START || check_lease(a, STAGE_RUN).verdict != GATE_GO)
        agent_step(a);
}
