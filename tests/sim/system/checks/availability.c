/* SPDX-License-Identifier: Apache-2.0 */
/* Nothing that Wherry does unasked makes a healthy service unavailable. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/outage.h"
#include "tests/sim/system/releases.h"
#include "tests/sim/system/shutdown.h"

#include <sys/param.h>

enum {
    PAUSE_MAX_MS = 10000,
};

static int64_t last_trouble_ms; /* since when no fault has gone on; NEVER: one may still */

/* A sidecar stops with its host. */
static void permit_stop(enum permit_kind kind, struct permit_object who, const struct step *step)
{
    permit_grant(kind, who, step);
    if (who.role == APP)
        permit_grant(kind, ON_MACHINE(who.stack, SIDECAR, who.machine), step);
}

static bool stops_for_backup(int stack, int role)
{
    return service_file_has(releases_any(stack, role), "backup: {stop");
}

static void on_stopping_deploy(const struct stack_file *file, const struct step *step)
{
    for (int role = 0; role < SERVICES; role++) {
        const bool may_change = guarantees_may_change(file, role);
        if (may_change)
            permit_stop(PERMIT_ASKED_STOP, OF_SERVICE(file->stack, role == SIDECAR ? APP : role),
                        step);
        if ((may_change || file->backs_up) && stops_for_backup(file->stack, role))
            permit_stop(PERMIT_BACKUP_STOP, OF_SERVICE(file->stack, role), step);
    }
}

/* While a dump is loaded, the other services of its stack are stopped. */
static bool is_stopped_by(const struct step *step, int stack, int role)
{
    const bool loads_dump = step->action->effects & RESTORES && step->about.stack == stack &&
                            releases_any(stack, step->about.service)->features & FEATURE(DUMPS);
    return step->action->effects & CHANGES && (step_concerns(step, stack, role) || loads_dump);
}

static void on_stopping_step(const struct step *step)
{
    const unsigned effects = step->action->effects;
    if (step->action->group >= FAULTS)
        last_trouble_ms = NEVER;
    if (effects & DRAINS)
        outage_give_up(step->about.node);
    FOR_EACH_SERVICE (stack, role) {
        const struct service_file *s = releases_any(stack, role);
        if (is_stopped_by(step, stack, role))
            permit_stop(PERMIT_ASKED_STOP, OF_SERVICE(stack, role), step);
        if (effects & DRAINS || (effects & LABELS && service_file_has(s, "constraints: [node.lab")))
            permit_stop(PERMIT_ASKED_STOP, ON_MACHINE(stack, role, step->about.node), step);
        if (effects & BACKS_UP && step_concerns(step, stack, role) && stops_for_backup(stack, role))
            permit_stop(PERMIT_BACKUP_STOP, OF_SERVICE(stack, role), step);
    }
}

static bool is_backup_due(int stack)
{
    for (size_t i = 0; i < census.backups.jobs_n; i++) {
        const struct offsite_job_info *job = &census.backups.jobs[i];
        if (str_equal(job->stack, stack_names[stack]) &&
            (job->state != BACKUP_OK || job->requested ||
             job->due_ms < EPOCH_MS + world->now_ms + FAULT_MAX_MS))
            return true;
    }
    return false;
}

static bool is_in_zone(const struct node_info *node)
{
    for (size_t i = 0; i < node->labels_n; i++)
        if (str_equal(node->labels[i].key, "zone"))
            return str_equal(node->labels[i].value, "z1");
    return false;
}

/* A drain, a label and a schedule go on asking for as long as they are set. */
static void renew_standing_permits(void)
{
    FOR_EACH_SERVICE (stack, role) {
        const bool needs_zone =
            service_file_has(releases_any(stack, role), "constraints: [node.lab");
        if (stops_for_backup(stack, role) && is_backup_due(stack))
            permit_stop(PERMIT_BACKUP_STOP, OF_SERVICE(stack, role), NULL);
        for (int machine = 0; machine < NODES; machine++) {
            const struct node_info *node = census_node(machine);
            if (node &&
                (str_equal(node->availability, "drain") || (needs_zone && !is_in_zone(node))))
                permit_stop(PERMIT_ASKED_STOP, ON_MACHINE(stack, role, machine), NULL);
        }
    }
}

/* Without a port or a health check, nobody can tell when a program has finished starting. */
static bool is_left_available(const struct box *b, struct permit_object who)
{
    for (const struct box *other = NULL; (other = next_running(b->does.service, other));)
        if (other != b && !(releases_service(who.stack, who.role, other->does.release)->features &
                            (FEATURE(PUBLISHES) | FEATURE(HEALTH_CHECK))))
            return true;
    return count_serving(b->does.service) > 1;
}

static void judge_stop(const struct box *b, struct permit_object who, int exit_code)
{
    const unsigned exceptions = PERMIT(LOST_NODE) | PERMIT(NO_LEASE) | PERMIT(BACKUP_STOP);
    (void)exit_code;
    if (who.role == SIDECAR && count_serving(role_title(who.stack, APP)) == 0)
        return; /* it is of no use without its partner, whose stop is judged by itself */
    if (!b->serves || b->asleep_run == b->run || b->unready_run == b->run ||
        machine_is_in_shutdown(b->machine) || permit_find(PERMIT(ASKED_STOP), who))
        return;
    const struct permit *permit = permit_find(exceptions, who);
    const struct permit late_cut = {.kind = PERMIT_LATE_CUT, .object = who};
    if (!permit && b->relief && b->relief->lost_run == b->relief_run)
        permit = &late_cut; /* the signal came first, and then the power cut of the other task */
    if (violates(CHECK_UNASKED_STOP, is_left_available(b, who), permit))
        violation("stops-last-task-unasked", "%s of %s on n%d is stopped, and no other task serves",
                  b->id, b->does.service, b->machine + 1);
}

/* Judge the tasks that were paused after @since_ms, and before @until_ms. */
static void judge_pauses(int64_t since_ms, int64_t until_ms)
{
    FOR_EACH_SERVICE (stack, role)
        for (const struct box *b = NULL; (b = next_running(role_title(stack, role), b));)
            if (violates(CHECK_NOT_PAUSED,
                         !b->paused || b->paused_ms <= since_ms || b->paused_ms > until_ms, NULL))
                violation("stays-paused", "%s of %s does not go on", b->id, b->does.service);
}

static void on_availability_census(void)
{
    renew_standing_permits();
    if (faults_are_on() || outage_is_on(ANY))
        last_trouble_ms = NEVER;
    else
        last_trouble_ms = MIN(last_trouble_ms, world->now_ms);
    judge_pauses(last_trouble_ms, world->now_ms - PAUSE_MAX_MS);
}

static void judge_pauses_at_rest(void)
{
    judge_pauses(0, NEVER);
}

const struct watcher availability_watcher = {.on_step = on_stopping_step,
                                             .on_deploy = on_stopping_deploy,
                                             .on_census = on_availability_census,
                                             .on_exit = judge_stop,
                                             .at_rest = judge_pauses_at_rest};
