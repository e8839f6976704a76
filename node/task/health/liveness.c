/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/health/liveness.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/task/agent/agent.h"
#include "node/task/health/check.h"

#include <sys/param.h>

void liveness_begin(struct health *h)
{
    const struct health_spec *health = &h->of->spec.liveness;
    const int64_t from_ms = MAX(clock_boot_ms(), h->of->started_ms + health->delay_ms);
    h->liveness_failures = 0;
    h->liveness_due_ms = health_is_checked(health) ? from_ms + check_interval_ms(health) : 0;
}

void liveness_restart(struct health *h, const char *message)
{
    agent_on_run_failed(h->agent, REASON_UNHEALTHY, message);
    h->view.status = HEALTH_UNHEALTHY;
    agent_on_checked(h->agent, REASON_UNHEALTHY, message);
}

static void on_checked(struct health *h, const struct check_result *result)
{
    const struct health_spec *health = &h->of->spec.liveness;
    h->liveness_due_ms = clock_boot_ms() + check_interval_ms(health);
    if (result->verdict == CHECK_FAILED && ++h->liveness_failures >= check_retries(health))
        liveness_restart(h, result->message);
    if (result->verdict != CHECK_PASSED)
        return;
    h->liveness_failures = 0;
    if (!h->check_known || health_is_checked(&h->view.check))
        return;
    /* Nothing else ends the problem that the last restart left. */
    agent_problem_on_health(h->problem, NULL);
    if (h->view.status ==
        HEALTH_UNHEALTHY) { /* the daemon stopped before it could restart the run */
        h->view.status = HEALTH_HEALTHY;
        agent_on_checked(h->agent, REASON_NONE, NULL);
    }
}

void liveness_check(struct health *h)
{
    check_run(h, &h->of->spec.liveness, "liveness check", on_checked);
}
