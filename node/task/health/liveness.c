/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/liveness.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/task/agent/agent.h"
#include "node/task/health/check.h"

#include <sys/param.h>

void liveness_begin(struct agent *a)
{
    const struct health_spec *health = &a->spec.liveness;
    const int64_t from_ms = MAX(clock_boot_ms(), a->started_ms + health->delay_ms);
    a->liveness_failures = 0;
    a->liveness_due_ms = health_is_checked(health) ? from_ms + check_interval_ms(health) : 0;
}

void liveness_restart(struct agent *a, const char *message)
{
    agent_on_run_failed(a, REASON_UNHEALTHY, message);
    a->health = HEALTH_UNHEALTHY;
    agent_say(a, TASK_RUNNING, REASON_UNHEALTHY, message);
}

static void on_checked(struct agent *a, const struct check_result *result)
{
    const struct health_spec *health = &a->spec.liveness;
    a->liveness_due_ms = clock_boot_ms() + check_interval_ms(health);
    if (result->verdict == CHECK_FAILED && ++a->liveness_failures >= check_retries(health))
        liveness_restart(a, result->message);
    if (result->verdict != CHECK_PASSED)
        return;
    a->liveness_failures = 0;
    if (!a->check_known || health_is_checked(&a->check))
        return;
    /* Nothing else ends the problem that the last restart left. */
    agent_problem_on_health(&a->problem, NULL);
    if (a->health == HEALTH_UNHEALTHY) { /* the daemon stopped before it could restart the run */
        a->health = HEALTH_HEALTHY;
        agent_say(a, TASK_RUNNING, a->note_reason, a->note);
    }
}

void liveness_check(struct agent *a)
{
    check_run(a, &a->spec.liveness, "liveness check", on_checked);
}
