/* SPDX-License-Identifier: Apache-2.0 */
/* Once the faults stop, every service runs, or "wherry status" says why not. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/releases.h"

/* A person may have stopped it, now or at the time of a backup. */
static bool is_stopped[STACKS][SERVICES], was_stopped[STACKS][SERVICES];

/* A person or a fault has done something for which it may have to wait for good. */
static bool has_quota[STACKS], may_lack_data[STACKS][SERVICES], may_lack_secrets;

static void note_obstacles(const struct step *step)
{
    const unsigned effects = step->action->effects;
    const bool harms_data =
        effects & (GIVES_UP | DELETES | RESTORES | DAMAGES) || step->action->group == DISASTERS;
    may_lack_secrets |= step->action->group == DISASTERS && effects & UPDATES;
    FOR_EACH_SERVICE (stack, role) {
        has_quota[stack] |= effects & SETS_QUOTA && step_concerns(step, stack, role);
        may_lack_data[stack][data_role(role)] |= harms_data && step_concerns(step, stack, role);
    }
}

static void note_stops(const struct step *step)
{
    const unsigned effects = step->action->effects;
    note_obstacles(step);
    FOR_EACH_SERVICE (stack, role) {
        if (!step_concerns(step, stack, role == SIDECAR ? APP : role))
            continue;
        was_stopped[stack][role] |= effects & STOPS;
        is_stopped[stack][role] |= effects & (STOPS | RESTORES) && was_stopped[stack][role];
    }
}

/* True while a program does something that it finishes by itself. */
static bool has_busy_program(int stack, int role)
{
    for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));)
        if (b->paused || b->stop_due_ms || (!b->serves && !b->does.fails && !b->does.never_ready))
            return true;
    return false;
}

static bool is_explained(int stack, int role)
{
    cleanup_free char *volume =
        placeholders_text("<volume>", &(struct placeholders){.stack = stack, .service = role});
    return census_has_problem(stack, role, NULL) || census_has_volume_problem(volume);
}

/* Status reports only the cause, and notes the services that wait for it. */
static bool waits_for_problem(int stack, int role)
{
    const int needed = role == SIDECAR ? APP : releases_any(stack, role)->needs;
    for (int other = 0; other < SERVICES; other++)
        if (census_has_operation(stack) && census_has_note(stack, role, NULL) &&
            is_explained(stack, other))
            return true;
    return needed >= 0 && needed != role && census_service(stack, role) &&
           ((census_is_stopped(stack, needed) && census_has_note(stack, role, NULL)) ||
            is_explained(stack, needed) || waits_for_problem(stack, needed));
}

static bool has_defect(int stack, int role)
{
    for (const struct task_info *t = NULL; (t = census_task(stack, role, t));)
        if (releases_service(stack, role, strtol(strchr(t->image, ':') + 1, NULL, 10))->defect)
            return true;
    return releases_service(stack, role, census_release(stack, role))->defect != WORKS;
}

/* True if the files, a person or a disaster have given this service a reason not to run. */
static bool has_obstacle(int stack, int role)
{
    static const char *const demands[] = {"constraints:", "resources: {reservations",
                                          "max_replicas_per_node:", "restart_policy:"};
    const struct service_file *file = releases_any(stack, role);
    int needed = role == SIDECAR ? APP : file->needs;
    bool found = role == MIGRATE || role == JOB || has_defect(stack, role) || has_quota[stack] ||
                 (may_lack_secrets && service_file_has(file, "secrets:")) ||
                 (file->storage && may_lack_data[stack][data_role(role)]);
    for (size_t i = 0; i < ARRAY_SIZE(demands); i++)
        found |= service_file_has(file, demands[i]);
    for (int machine = 0; machine < NODES; machine++)
        found |= !census_node(machine) || !str_equal(census_node(machine)->availability, "active");
    /* A pod is updated as one, and its old tasks get no new sidecar. */
    found |= role == SIDECAR ? has_obstacle(stack, APP) : role == APP && has_defect(stack, SIDECAR);
    if (needed == MIGRATE) {
        found |= !census_has_completed(stack, MIGRATE);
        needed = releases_any(stack, MIGRATE)->needs;
    }
    return found || (needed >= 0 && count_serving(role_title(stack, needed)) == 0);
}

/* Replicas that must not all be away at once wait for each other. */
static bool stays_on_drained_node(int stack, int role)
{
    for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));)
        if (!b->does.runs_once && census_node(b->machine) &&
            str_equal(census_node(b->machine)->availability, "drain") &&
            !(releases_any(stack, role)->storage == PER_REPLICA && is_explained(stack, role)))
            return true;
    return false;
}

static bool is_unreachable(int stack, int role)
{
    const uint64_t port = UINT64_C(1) << (stack_port(stack, role) - FIRST_PORT);
    uint64_t served = port;
    for (int machine = 0; machine < NODES; machine++)
        served &= world->machines[machine].served_ports;
    for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));)
        if (b->serves && b->does.port && census_service(stack, role)->ports_n > 0 && !served)
            return true;
    return false;
}

/* Then its old tasks keep a sidecar that has been removed. */
static bool awaits_update(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    return s && !s->stopped && s->updated < s->running &&
           (is_explained(stack, role) || waits_for_problem(stack, role) ||
            census_has_note(stack, role, "rollout_paused"));
}

/* Returns the kind of violation that this service would be if it stayed as it is, or NULL. */
static const char *find_fault(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    const char *name = role_title(stack, role);
    if (s && !s->stopped && stays_on_drained_node(stack, role))
        return "drain-never-ends";
    if (is_explained(stack, role) || waits_for_problem(stack, role))
        return s && !s->stopped && count_serving(name) < s->replicas && !has_obstacle(stack, role)
                   ? "down-without-cause"
                   : NULL;
    if (role == SIDECAR && !s && awaits_update(stack, APP))
        return NULL;
    if (s && s->stopped && !is_stopped[stack][role])
        return "stopped-unasked";
    if (!s || s->stopped)
        return next_running(name, NULL)                   ? "runs-unwanted"
               : s && !census_has_note(stack, role, NULL) ? "down-unexplained"
                                                          : NULL;
    if (is_unreachable(stack, role))
        return "unreachable-unexplained";
    if (role == JOB || role == MIGRATE)
        return census_has_completed(stack, role) || s->withdrawn ||
                       str_equal(s->state, "canceled") || next_running(name, NULL)
                   ? NULL
                   : "waits-unexplained";
    if (count_serving(name) != s->replicas)
        return count_serving(name) < s->replicas ? "down-unexplained" : "runs-unwanted";
    for (const struct box *b = NULL; (b = next_running(name, b));)
        if (b->does.release != census_release(stack, role))
            return census_has_note(stack, role, "rollout_paused") ? NULL : "runs-other-release";
    return census_is_changing(stack, role) && !census_has_operation(stack) ? "never-settles" : NULL;
}

/* Returns a move or restore that goes on without a stated cause, or NULL. */
static const struct restore_info *find_silent_operation(void)
{
    for (size_t i = 0; i < census.operations.restores_n; i++) {
        const struct restore_info *r = &census.operations.restores[i];
        if (!str_equal(r->phase, "done") && !str_equal(r->phase, "failed") && !r->waits_for_user &&
            !*str_or_empty(r->error) && !*str_or_empty(r->service) && r->name &&
            !census_has_volume_problem(r->name))
            return r;
    }
    return NULL;
}

bool guarantees_have_settled(void)
{
    FOR_EACH_SERVICE (stack, role)
        if (find_fault(stack, role) || (role != JOB && has_busy_program(stack, role)))
            return false;
    return !find_silent_operation();
}

static void judge_recovery(void)
{
    const struct restore_info *operation = find_silent_operation();
    bool has_problem = false;
    if (operation)
        violation("operation-never-ends", "%s is still %s", operation->name, operation->status);
    FOR_EACH_SERVICE (stack, role) {
        const struct service_info *s = census_service(stack, role);
        const char *fault = find_fault(stack, role);
        if ((s || fault) && violates(CHECK_RECOVERED, !fault, NULL))
            violation(fault, "%s is %s with %d tasks that serve, and 'wherry status' has no cause",
                      role_title(stack, role), s ? s->state : "removed",
                      count_serving(role_title(stack, role)));
        is_stopped[stack][role] &= !s || s->stopped;
        has_problem |= census_has_problem(stack, role, NULL);
    }
    if (has_problem && violates(CHECK_RECOVERED, !str_equal(census.health.health, "well"), NULL))
        violation("status-hides-problem", "a service has a problem, and all is said to be well");
}

const struct watcher recovery_watcher = {.on_step = note_stops, .at_rest = judge_recovery};
