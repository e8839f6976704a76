/* SPDX-License-Identifier: Apache-2.0 */
#include "intent.h"

#include "census.h"
#include "data.h"
#include "outage.h"
#include "releases.h"

enum {
    NUMBERS = REPLICAS_MAX + 1,
};

/* What the users remember having created. */
static char things[2 * STEPS_MAX][48];

static char *find_thing(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(things); i++)
        if (str_equal(things[i], name))
            return things[i];
    return NULL;
}

void intent_on_command(const struct step *step, int status)
{
    const struct action *action = step->action;
    cleanup_free char *name = placeholders_text(str_or_empty(action->thing), &step->about);
    char *known = find_thing(name);
    if (action->effects & CREATES && !known && (status == 0 || status == EXIT_EXISTS))
        str_fill(find_thing(""), sizeof(things[0]), name);
    if (action->effects & DESTROYS && known && (status == 0 || status == EXIT_NOT_FOUND))
        *known = '\0';
}

static bool has_backup(const char *stack, const struct volume_info *volume)
{
    for (size_t i = 0; i < census.backups.jobs_n; i++) {
        const struct offsite_job_info *job = &census.backups.jobs[i];
        if (job->at_ms &&
            (volume ? str_equal(job->name, volume->name) : str_equal(job->stack, stack)))
            return true;
    }
    return false;
}

/* Each of the following returns the needs that hold. */
#define IF(condition, need) ((condition) ? (unsigned)(need) : 0U)

static unsigned stack_offers(int stack)
{
    bool exists = false, can_go_back = false;
    for (int role = 0; role < SERVICES; role++) {
        const struct service_info *s = census_service(stack, role);
        exists |= s != NULL;
        can_go_back |= s && role != MIGRATE && role != JOB && guarantees_have_updated(stack, role);
    }
    return (exists ? A_STACK : NO_STACK) | IF(can_go_back, AN_UPDATED_STACK) |
           IF(has_backup(stack_names[stack], NULL), A_SAVED_STACK) |
           IF(census_has_operation(stack), AN_OPERATION);
}

static unsigned service_offers(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    const struct volume_info *volume = census_volume(stack, role);
    const struct service_file *file = releases_service(stack, role, census_release(stack, role));
    const bool is_free = volume && !census_has_operation(stack);
    const unsigned of_data =
        IF(is_free, A_VOLUME) | IF(is_free && !s, AN_UNUSED_VOLUME) |
        IF(is_free && has_backup(NULL, volume), A_SAVED_VOLUME) |
        IF(volume && *str_or_empty(volume->copies.second_node), TWO_COPIES) |
        IF(is_free && world->has_reflinks && !*str_or_empty(volume->copies.state), REFLINKS) |
        IF(volume && outage_is_on(census_machine(volume->node)), A_LOST_HOME) |
        IF(census_is_stopped(stack, role), STOPPED);
    if (!s || file->renamed || role == MIGRATE || role == SIDECAR)
        return of_data;
    if (role == JOB)
        return A_JOB | IF(s->running > 0, RUNNING);
    const bool is_global = file->features & FEATURE(GLOBAL);
    const bool is_tied = file->storage == NAMED || file->storage == HOST_PATH ||
                         file->storage == PROJECT || is_global;
    return of_data | A_SERVICE | IF(guarantees_have_updated(stack, role), AN_UPDATE) |
           IF(s->healthy > 0 && !s->stopped, RUNNING) | IF(!is_tied, MOVABLE) |
           IF(!is_global && !(file->features & FEATURE(AUTOSCALES)), SCALABLE) |
           IF(str_equal(s->rollout, "updating"), A_ROLLOUT) |
           IF(str_ends(str_or_empty(s->rollout), "paused"), A_PAUSED_ROLLOUT) |
           IF(data_has_failed_over(stack, role), A_FAILOVER);
}

static bool is_active(int machine)
{
    const struct node_info *node = census_node(machine);
    return node && str_equal(node->availability, "active");
}

static unsigned node_offers(const struct placeholders *at)
{
    const struct node_info *node = census_node(at->node);
    const struct volume_info *volume = census_volume(at->stack, at->service);
    const struct service_info *s = census_service(at->stack, at->service);
    const bool is_up = !outage_is_on(at->node);
    const bool is_allowed = !s || s->spec.constraints_n == 0 || at->node != 0;
    bool is_its = volume && census_machine(volume->node) == at->node, are_all_active = true;
    for (const struct task_info *t = NULL; (t = census_task(at->stack, at->service, t));)
        is_its |= census_machine(t->node) == at->node && !str_equal(t->state, "complete");
    for (int machine = 0; machine < NODES; machine++)
        are_all_active &= is_active(machine);
    return IF(is_up, A_NODE) | IF(is_its, ITS_NODE) | IF(are_all_active, ALL_ACTIVE) |
           IF(is_up && !is_its && is_allowed && is_active(at->node), ANOTHER_NODE) |
           IF(!is_active(at->node), AN_INACTIVE_NODE) | IF(node && node->leader, THE_LEADER) |
           IF(!outage_is_on(ANY), NO_OUTAGE) | IF(s && at->number > s->replicas, MORE_REPLICAS) |
           IF(s && at->number != s->replicas, OTHER_REPLICAS) |
           IF(volume && census_machine(volume->copies.second_node) == at->node, THE_SECOND_COPY);
}

/* More replicas would share their storage or repeat a run, because they were asked to. */
static bool is_allowed_number(const struct action *action, const struct placeholders *at)
{
    const enum storage_kind storage = releases_any(at->stack, data_role(at->service))->storage;
    if (action->needs & SCALABLE && (at->service == MIGRATE || at->service == JOB))
        return false;
    return !(action->needs & SCALABLE) || at->number <= 1 ||
           (at->service != HEIR && (!storage || storage_is_per_slot(storage)));
}

static bool suits(const struct action *action, const struct placeholders *at)
{
    cleanup_free char *thing = placeholders_text(str_or_empty(action->thing), at);
    const struct service_file *file =
        releases_service(at->stack, at->service, census_release(at->stack, at->service));
    return (!*thing || !find_thing(thing) == !!(action->effects & CREATES)) &&
           (!action->storage || releases_any(at->stack, at->service)->storage == action->storage) &&
           (!action->feature || service_file_has(file, action->feature)) &&
           is_allowed_number(action, at);
}

static bool find_object(struct step *step, unsigned needs)
{
    const struct placeholders first = step->about;
    const bool keeps_stack = step->action->effects & WITH_FILE || step->trespasses;
    for (int i = 0; i < (keeps_stack ? 1 : STACKS) * SERVICES; i++) {
        struct placeholders at = {.stack = (first.stack + i / SERVICES) % STACKS,
                                  .service = (first.service + i) % SERVICES};
        const unsigned offered = stack_offers(at.stack) | service_offers(at.stack, at.service);
        for (int k = 0; k < NODES * NUMBERS; k++) {
            at.node = (first.node + k / NUMBERS) % NODES;
            at.number = (first.number + NUMBERS - k % NUMBERS) % NUMBERS;
            if (needs & OTHER_REPLICAS && at.number == 0 && first.number != 0)
                continue; /* or else every database would be scaled to nothing */
            if ((needs & ~(offered | node_offers(&at))) == 0 && suits(step->action, &at)) {
                step->about = at;
                return true;
            }
        }
    }
    return false;
}

bool intent_choose(struct step *step)
{
    static struct placeholders last;
    if (step->follows && !(step->action->effects & WITH_FILE) && !step->trespasses)
        step->about =
            (struct placeholders){last.stack, last.service, last.node, step->about.number, false};
    if (step->is_blind ? !is_allowed_number(step->action, &step->about)
                       : !find_object(step, step->action->needs | step->needs))
        return false;
    if (step->action->effects & ON_NODE)
        step->machine = step->about.node;
    else if (!step->is_blind)
        step->machine = outage_avoid(step->machine);
    if (step->action != &settling)
        last = step->about;
    return true;
}
