/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/gates/sidecar_gate.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "node/common/daemon.h"
#include "node/common/job_pools.h"
#include "node/task/agent/agent_view.h"
#include "node/task/agent/task_pod.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/init_gate.h"
#include "node/task/reconcile.h"
#include "store/spec/lifecycle.h"
#include "store/spec/sidecars.h"
#include "store/task/task_serving.h"

struct sidecar_gate {
    int64_t next_step; /* in the phase START: the init container that comes next */
    bool knows_next_step;
    int place; /* the last sidecar_gate_place(), for when its host is gone */
};

static const struct sidecar_gate *state_of(const struct agent_view *a)
{
    return gate_state(a, &sidecar_gate);
}

int sidecar_gate_place(const struct agent_view *a)
{
    const struct agent_view *host =
        a->spec.sidecar && !agent_view_joins_processes(a) ? agent_view_host(a) : NULL;
    if (!host)
        return state_of(a)->place;
    const struct early_sidecar *early = spec_early_sidecar(&host->spec, a->task.service);
    return early ? (int)(early - host->spec.lifecycle.early_sidecars) + 1 : 0;
}

/* A program that exits at once is running for a moment too. */
static bool is_ready(const struct agent_view *a)
{
    return a->health->status == HEALTH_HEALTHY ||
           (a->health->status == HEALTH_NONE && clock_boot_ms() - a->started_ms >= TASK_STEADY_MS);
}

static bool has_started(const struct agent_view *a)
{
    return a->health->status != HEALTH_STARTING ||
           (!a->hooks && (a->health->startup_passed || !health_is_checked(&a->spec.startup)));
}

/* False if a user has stopped or removed the sidecar @name, or has taken it off the lists. */
static bool is_expected(const struct agent_view *host, const char *name)
{
    struct store *store = host->daemon->store;
    cleanup_of(service) struct service sidecar = {0};
    cleanup_of(spec) struct spec spec = {0};
    return store_find_service(store, host->task.stack, name, &sidecar) == 0 &&
           (!sidecar.removed || sidecar_is_leaving(store, &sidecar)) && !sidecar.stopped &&
           str_equal(sidecar.spec.network_of, host->task.service) &&
           store_task_spec(store, &host->task, &spec) == 0 && spec_needs_sidecar(&spec, name);
}

static bool awaits(const struct agent_view *host, const char *name,
                   bool (*is_there)(const struct agent_view *a))
{
    for (const struct agent_view *a = reconcile_agents(host->daemon->task->reconcile); a;
         a = a->next) {
        const bool runs = a->phase == AGENT_RUN && a->has_netns && a->step == 0;
        if (a->task.network_task == host->task_id && str_equal(a->task.service, name) &&
            (a->task.stopped || a->state == TASK_COMPLETE || (runs && is_there(a))))
            return false;
    }
    return is_expected(host, name);
}

const char *sidecar_gate_find_unready(const struct agent_view *a)
{
    for (size_t i = 0; i < a->spec.lifecycle.ready_with_n; i++)
        if (awaits(a, a->spec.lifecycle.ready_with[i], is_ready))
            return a->spec.lifecycle.ready_with[i];
    return NULL;
}

bool sidecar_gate_has_healthy(const struct agent_view *host)
{
    for (const struct agent_view *a = reconcile_agents(host->daemon->task->reconcile); a;
         a = a->next)
        if (a->task.network_task == host->task_id && a->health->status == HEALTH_HEALTHY &&
            spec_needs_sidecar(&host->spec, a->task.service))
            return true;
    return false;
}

/* --- the gate --------------------------------------------------------------------------------- */

static bool comes_before(const struct early_sidecar *early, int64_t step)
{
    return step == 0 || early->after_steps < step;
}

/* Wait for those of the first @n early sidecars of @host that come before its next step. */
static struct ruling wait_for_first(const struct agent_view *host, size_t n)
{
    const struct early_sidecar *list = host->spec.lifecycle.early_sidecars;
    for (size_t i = 0; i < n && comes_before(&list[i], state_of(host)->next_step); i++)
        if (awaits(host, list[i].service, has_started))
            return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DEPENDENCY,
                             "waits for the sidecar %s to start", list[i].service);
    return RULING_GO;
}

static struct ruling check_turn(const struct agent_view *host, size_t at)
{
    const struct early_sidecar *early = &host->spec.lifecycle.early_sidecars[at];
    const bool has_run = agent_view_is_running(host) || host->phase == AGENT_DELAY;
    if (host->has_netns && has_run && comes_before(early, host->step))
        return RULING_GO;
    if (host->phase == AGENT_START && state_of(host)->knows_next_step &&
        comes_before(early, state_of(host)->next_step))
        return wait_for_first(host, at);
    return ruling_of(GATE_WAIT, REASON_WAITING_FOR_DEPENDENCY,
                     "waits for its turn in the start of %s", host->task.service);
}

static struct ruling check_sidecars(const struct agent_view *a, const void *state,
                                    enum gate_stage stage)
{
    const struct sidecar_gate *gate = state;
    const int place = stage == STAGE_CREATE || stage == STAGE_START ? sidecar_gate_place(a) : 0;
    const size_t n = a->spec.lifecycle.early_sidecars_n;
    if (place > 0)
        return agent_view_host(a) ? check_turn(agent_view_host(a), (size_t)place - 1) : RULING_WAIT;
    if (stage != STAGE_START || n == 0)
        return RULING_GO;
    return gate->knows_next_step ? wait_for_first(a, n) : RULING_WAIT;
}

/* Only the runtime knows which init containers have run since the last boot. */
struct step_job {
    struct runtime *runtime;
    char *id;
    struct spec spec;
    bool skips_shared;
    int64_t step;
    struct err err;
};

static void work_read(void *arg)
{
    struct step_job *job = arg;
    task_pod_next_step(job->runtime, job->id, &job->spec, job->skips_shared, &job->step, &job->err);
}

static struct ruling done_read(const struct agent_view *a, void *state, void *arg)
{
    struct sidecar_gate *gate = state;
    cleanup_free struct step_job *job = arg;
    record_release(&spec_type, &job->spec);
    free(job->id);
    gate->next_step = job->step;
    gate->knows_next_step = job->err.code == 0;
    if (a->daemon->stopping)
        return RULING_GO;
    reconcile_wake(a->daemon->task->reconcile);
    return job->err.code == 0 ? RULING_GO : ruling_of_error(&job->err);
}

static struct ruling read_next_step(const struct agent_view *a, void *state)
{
    struct sidecar_gate *gate = state;
    if (a->phase != AGENT_START || gate->knows_next_step || a->spec.lifecycle.early_sidecars_n == 0)
        return RULING_GO;
    struct step_job *job = mem_alloc(1, sizeof(*job));
    *job = (struct step_job){.runtime = a->daemon->runtime,
                             .id = str_copy(a->id),
                             .skips_shared = init_gate_skips_shared(a)};
    record_copy(&spec_type, &a->spec, &job->spec);
    return (struct ruling){.job = {POOL_GENERAL, work_read, done_read, job}};
}

static struct ruling forget_next_step(const struct agent_view *a, void *state)
{
    struct sidecar_gate *gate = state;
    (void)a;
    gate->knows_next_step = false;
    return RULING_GO;
}

static struct ruling step_sidecars(const struct agent_view *a, void *state)
{
    struct sidecar_gate *gate = state;
    gate->place = sidecar_gate_place(a);
    if (a->phase != AGENT_START)
        gate->knows_next_step = false;
    return RULING_GO;
}

const struct gate sidecar_gate = {
    .state_bytes = sizeof(struct sidecar_gate),
    .ask = check_sidecars,
    .on[ON_STEP] = step_sidecars,
    .on[ON_WAIT] = read_next_step,
    .on[ON_START] = forget_next_step,
};
