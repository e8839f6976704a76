/* SPDX-License-Identifier: Apache-2.0 */
/* A rollback of a stack returns all its services to one deploy: the last one that has worked. */
#include "tests/sim/system/census.h"
#include "tests/sim/system/guarantees.h"
#include "tests/sim/system/releases.h"

#include <sys/param.h>

enum {
    SHORT_RUN_MS = 300000,
};

/* A hash of the definition that each release has had when it was last deployed. */
static struct definition {
    int64_t service_id;
    uint64_t hash;
} definitions[STACKS][SERVICES][RELEASES_MAX];

/* The release of each service; 0: there is no such service. */
struct lineup {
    int releases[SERVICES];
    int64_t ids[SERVICES];
};

static struct undo_state {
    struct lineup worked;    /* the last that was seen to work, if no person has gone back since */
    struct lineup target;    /* what @worked was at the last deploy that changed something */
    int deploys;             /* that may have changed something since @worked */
    bool is_exact;           /* only one deploy lies between @target and now */
    struct lineup first;     /* that each service has been seen to run */
    struct lineup before;    /* the last rollback */
    bool is_apart[SERVICES]; /* it has been removed by hand, rolled back or paused by itself */
    bool is_alone;           /* nothing else was changing the stack's files then */
    int64_t worked_since_ms;
    int64_t crashing_until_ms; /* @worked counts as failed if it is replaced before then */
    bool has_target_crashed;   /* @target was replaced that early */
    struct lineup earlier;     /* the last before @worked that did not count as failed */
    struct lineup fallback;    /* what @earlier was when @target was set */
    bool was_spared[SERVICES][RELEASES_MAX]; /* it ran no task, or its failures were ignored */
} undo[STACKS];

static struct lineup lineup_now(int stack)
{
    struct lineup lineup;
    for (int role = 0; role < SERVICES; role++) {
        lineup.releases[role] = census_release(stack, role);
        lineup.ids[role] = lineup.releases[role] ? census_service(stack, role)->id : 0;
    }
    return lineup;
}

static bool goes_back(int role)
{
    return role != MIGRATE && role != JOB;
}

/* Whether one file has the releases of all services of @lineup but those in the set @except. A
 * deploy without --prune leaves the older services that its file lacks. */
static bool is_one_deploy(int stack, const struct lineup *lineup, unsigned except)
{
    for (int number = 1; number < RELEASES_MAX; number++) {
        const struct stack_file *file = releases_file(stack, number);
        bool fits = file != NULL;
        for (int role = 0; role < SERVICES && fits; role++)
            fits =
                !goes_back(role) || !lineup->releases[role] || except & 1U << role ||
                (file->is_partial && role != file->selected && lineup->releases[role] <= number) ||
                (file->services[role].present
                     ? file->services[role].release == lineup->releases[role]
                     : lineup->releases[role] < number);
        if (fits)
            return true;
    }
    return false;
}

/* It leaves out what a rollback keeps, and what depends on who has deployed from where. */
static uint64_t hash_definition(const struct service_info *s)
{
    cleanup_buf struct buf data = BUF_INIT;
    struct spec spec = s->spec; /* borrowed */
    const size_t counts[] = {spec.mounts_n, spec.secrets_n, spec.configs_n};
    spec.replicas = spec.restarts = 0;
    spec.environment_n = spec.mounts_n = spec.secrets_n = spec.configs_n = spec.depends_on_n = 0;
    spec.image_digest = spec.image_architectures = NULL;
    spec.lifecycle = (struct lifecycle){0};
    spec.restart.implicit = false;
    spec.update.prefers_start_first = spec.rollback.prefers_start_first = false;
    spec.update.failure = spec.rollback.failure = 0;
    record_encode(&spec_type, &spec, &data);
    return hash_bytes(hash_bytes(1, counts, sizeof(counts)), data.data, data.len);
}

/* This includes the rollbacks of single services, and automatic ones. */
static void judge_definitions(void)
{
    FOR_EACH_SERVICE (stack, role) {
        const struct service_info *s = census_service(stack, role);
        const int release = census_release(stack, role);
        struct definition *deployed = &definitions[stack][role][release];
        if (s && !cause_rollback_target(s->cause))
            *deployed = (struct definition){s->id, hash_definition(s)};
        else if (s && deployed->service_id == s->id &&
                 violates(CHECK_ROLLBACK_SPEC, deployed->hash == hash_definition(s), NULL))
            violation("rollback-keeps-settings", "%s is back at release %d, but not as it was",
                      s->name, release);
    }
}

static bool have_same_releases(const struct lineup *a, const struct lineup *b)
{
    return memcmp(a->releases, b->releases, sizeof(a->releases)) == 0;
}

static void note_working(struct undo_state *u, const struct lineup *now)
{
    if (!have_same_releases(&u->worked, now)) {
        if (!u->has_target_crashed || !have_same_releases(&u->worked, &u->target))
            u->earlier = u->worked;
        u->worked_since_ms = world->now_ms;
        u->crashing_until_ms = 0;
    }
    u->worked = *now;
    u->deploys = 0;
}

static void note_working_stacks(void)
{
    judge_definitions();
    for (int stack = 0; stack < STACKS; stack++) {
        const struct lineup now = lineup_now(stack);
        bool works = census_is_well(stack) && is_one_deploy(stack, &now, 0);
        for (int role = 0; role < SERVICES; role++) {
            const struct service_info *s = census_service(stack, role);
            if (s && s->id != undo[stack].first.ids[role] && str_equal(s->state, "running")) {
                undo[stack].first.ids[role] = s->id;
                undo[stack].first.releases[role] = now.releases[role];
            }
            works &= guarantees_know_service(stack, role) &&
                     releases_service(stack, role, now.releases[role])->defect == WORKS;
            undo[stack].is_apart[role] |= s && str_ends(str_or_empty(s->rollout), "paused");
            undo[stack].is_apart[role] |=
                s && cause_is_rollback(s->cause) && !is_one_deploy(stack, &now, 0);
            undo[stack].was_spared[role][now.releases[role]] |= s && (s->stopped || !s->replicas);
        }
        if (works)
            note_working(&undo[stack], &now);
    }
}

static void note_crash(const struct box *box, struct permit_object who, int exit_code)
{
    struct undo_state *u = &undo[who.stack];
    const int64_t until_ms =
        MIN(world->now_ms + SHORT_RUN_MS, u->worked_since_ms + (box->run + 1) * SHORT_RUN_MS);
    if (exit_code == 1 && box->run > 1 && box->does.release == u->worked.releases[who.role])
        u->crashing_until_ms = MAX(u->crashing_until_ms, until_ms);
}

bool guarantees_have_updated(int stack, int role)
{
    const struct service_info *s = census_service(stack, role);
    return s && s->id == undo[stack].first.ids[role] && !cause_rollback_target(s->cause) &&
           census_release(stack, role) > undo[stack].first.releases[role];
}

bool guarantees_have_spared(int stack, int role, int64_t release)
{
    return undo[stack].was_spared[role][release];
}

static void on_undo_deploy(const struct stack_file *file, const struct step *step)
{
    struct undo_state *u = &undo[file->stack];
    bool is_new = false;
    for (int role = 0; role < SERVICES; role++)
        is_new |= goes_back(role) && file->services[role].present && u->worked.releases[role] &&
                  file->services[role].release > u->worked.releases[role];
    u->target = is_new && !file->guess && !file->is_partial ? u->worked : (struct lineup){0};
    u->has_target_crashed = world->now_ms < u->crashing_until_ms;
    u->fallback = u->earlier;
    u->is_exact = u->deploys++ == 0 && step;
}

static void on_undo_step(const struct step *step)
{
    const unsigned effects = step->action->effects;
    FOR_EACH_SERVICE (stack, role) {
        struct undo_state *u = &undo[stack];
        if (!step_concerns(step, stack, role) || !(effects & (CHANGES | ROLLS_BACK)))
            continue;
        u->deploys++;
        u->is_apart[role] |= effects & (REMOVES | ROLLS_BACK) && step_names_service(step);
        if (effects & (ROLLS_BACK | REMOVES | RETRIES | UPDATES))
            u->worked = (struct lineup){0};
        if (effects & (REMOVES | UPDATES) || (effects & ROLLS_BACK && step_names_service(step)))
            u->target = (struct lineup){0};
    }
    undo[step->about.stack].before = lineup_now(step->about.stack);
    undo[step->about.stack].is_alone = guarantees_are_alone(step->about.stack);
}

/* A warning of the command names the service. */
static bool warns_of(const struct user_command *c, const char *service)
{
    for (const char *line = c->output; (line = strstr(line, "wherry: ")); line++)
        if (memmem(line, strcspn(line, "\n"), service, strlen(service)))
            return true;
    return false;
}

static void judge_target(int stack, int role, int release, int before)
{
    const struct undo_state *u = &undo[stack];
    const struct service_file *file = releases_service(stack, role, release);
    const int target = u->target.ids[role] == u->before.ids[role] ? u->target.releases[role] : 0;
    const bool is_defective = release != before && file->defect != WORKS && role != JOB;
    const bool is_scheduled = service_file_has(releases_any(stack, role), "schedule:");
    bool holds = release == before || goes_back(role) || is_scheduled;
    if (goes_back(role) && target && before > target)
        holds &= u->is_exact ? release == target : release >= target && release <= before;
    const struct permit *permit =
        holds && is_defective &&
                (u->was_spared[role][release] || service_file_has(file, "failure_action: continue"))
            ? permit_grant(PERMIT_UNJUDGED, OF_SERVICE(stack, role), NULL)
            : NULL;
    if (!holds && release == before)
        permit = permit_find(PERMIT(MIXED), OF_SERVICE(stack, role));
    if (!holds && u->has_target_crashed && release < target &&
        (u->fallback.ids[role] != u->before.ids[role] || release >= u->fallback.releases[role]))
        permit = permit_grant(PERMIT_CRASHED, OF_SERVICE(stack, role), NULL);
    if (violates(CHECK_ROLLBACK_TARGET, holds && !is_defective, permit))
        violation("rollback-misses-target", "%s goes from release %d to %d, and %d has worked",
                  role_title(stack, role), before, release, target);
}

static void judge_rollback(const struct user_command *c)
{
    const int stack = c->step->about.stack;
    struct undo_state *u = &undo[stack];
    const struct lineup now = lineup_now(stack);
    const bool has_changed = !have_same_releases(&now, &u->before);
    const struct permit *permit = NULL;
    unsigned mixed = 0;
    if (!(c->step->action->effects & ROLLS_BACK) || step_names_service(c->step) || !u->is_alone ||
        (c->status != 0 && !has_changed))
        return;
    for (int role = 0; role < SERVICES; role++)
        if (goes_back(role) && u->is_apart[role] && warns_of(c, role_title(stack, role))) {
            if (role == APP) /* a pod is rolled back as one */
                permit_grant(PERMIT_MIXED, OF_SERVICE(stack, SIDECAR), NULL);
            permit = permit_grant(PERMIT_MIXED, OF_SERVICE(stack, role), NULL);
            mixed |= 1U << role | (role == APP ? 1U << SIDECAR : 0);
        }
    if (!is_one_deploy(stack, &now, mixed))
        permit = NULL;
    if (violates(CHECK_ROLLBACK_WHOLE, is_one_deploy(stack, &now, 0), permit))
        violation(c->status == 0 ? "rollback-mixes-releases" : "rollback-stops-halfway",
                  "%s is at no one deploy after a rollback that exits with %d", stack_names[stack],
                  c->status);
    for (int role = 0; role < SERVICES && c->status <= 1; role++)
        if (now.releases[role])
            judge_target(stack, role, now.releases[role], u->before.releases[role]);
}

const struct watcher rollback_watcher = {.on_step = on_undo_step,
                                         .on_deploy = on_undo_deploy,
                                         .on_exit = note_crash,
                                         .after_command = judge_rollback,
                                         .on_census = note_working_stacks};
