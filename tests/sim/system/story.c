/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each seed leaves out most kinds of steps, features and storage. A run with few kinds repeats them
 * often, and so reaches states that a run with all of them would not.
 */
#include "story.h"

#include "world.h"

enum {
    STEPS = 60,
    ACTIONS_MAX = 40, /* of a group */
};

struct author {
    uint64_t random;
    struct story *story;
    const struct action *actions[GROUPS][ACTIONS_MAX]; /* those that this story uses */
    int actions_n[GROUPS];
    int stack, node; /* of the last step */
    bool prepared[GROUPS];
    bool uses_storage[STORAGE_KINDS];
    uint64_t uses_features;
    int defect_percent, dying_percent, hasty_percent, copies_percent;
    struct stack_file files[STACKS]; /* the latest; release 0: none yet */
    int stacks_n;
};

static int below(struct author *a, int n)
{
    return (int)(random_next(&a->random) % (uint64_t)n);
}

static bool chance(struct author *a, int percent)
{
    return below(a, 100) < percent;
}

/* --- files ------------------------------------------------------------------------------------ */

static enum storage_kind draw_storage(struct author *a, int stack)
{
    enum storage_kind kind;
    if (stack == TENANT) /* it may not reach the host or the file server */
        return NAMED;
    do
        kind = (enum storage_kind)below(a, STORAGE_KINDS);
    while (!a->uses_storage[kind]);
    return kind;
}

static void draw_feature(struct author *a, struct stack_file *file, int role, int feature)
{
    if (a->uses_features & FEATURE(feature) && chance(a, feature_percent(file, role, feature)))
        file->services[role].features |= FEATURE(feature);
}

static void draw_service(struct author *a, struct stack_file *file, int role)
{
    static const int present_percent[SERVICES] = {
        [DB] = 75, [MIGRATE] = 25, [APP] = 100, [WORKER] = 40, [JOB] = 20, [SIDECAR] = 10};
    static const int storage_percent[SERVICES] = {[DB] = 100, [APP] = 25, [WORKER] = 50};
    static const int starts_ms[] = {100, 100, 100, 1500, 1500, 8000};
    struct service_file *s = &file->services[role];
    *s = (struct service_file){.present = chance(a, present_percent[role]), .needs = -1};
    s->starts_ms = starts_ms[below(a, ARRAY_SIZE(starts_ms))];
    s->storage = chance(a, storage_percent[role]) ? draw_storage(a, file->stack) : NO_STORAGE;
    s->copies = s->storage == NAMED && chance(a, a->copies_percent) ? 2 : 0;
    s->replicas = 1;
    if (role != MIGRATE && role != SIDECAR && (!s->storage || storage_is_per_slot(s->storage)))
        s->replicas += chance(a, 30);
    for (int feature = 0; feature < features_n; feature++)
        draw_feature(a, file, role, feature);
}

static void draw_first_file(struct author *a, struct stack_file *file)
{
    const struct service_file *db = &file->services[DB];
    for (int role = 0; role < SERVICES; role++)
        draw_service(a, file, role);
    if (file->services[MIGRATE].present)
        file->services[APP].needs = MIGRATE;
    else if (db->present && db->features & FEATURE(HEALTH_CHECK))
        file->services[APP].needs = DB;
}

/* Most features come and go, and so do copies and the worker. */
static void draw_changes(struct author *a, struct stack_file *file)
{
    const int role = below(a, SERVICES), feature = GLOBAL + 1 + below(a, features_n - GLOBAL - 1);
    struct service_file *s = &file->services[role];
    draw_feature(a, file, role, PUBLISHES);
    if (s->features & FEATURE(feature))
        s->features &= ~FEATURE(feature);
    else
        draw_feature(a, file, role, feature);
    if (file->services[DB].storage == NAMED && chance(a, a->copies_percent / 4))
        file->services[DB].copies = file->services[DB].copies == 2 ? 1 : 2;
    file->services[WORKER].present ^= chance(a, 10);
    /* The volumes of a slot go by the name of their service. */
    file->services[WORKER].renamed ^=
        !storage_is_per_slot(file->services[WORKER].storage) && chance(a, 25);
}

static struct stack_file draw_next_file(struct author *a, int stack)
{
    struct stack_file *file = &a->files[stack];
    file->stack = stack;
    if (file->release++ == 0)
        draw_first_file(a, file);
    else
        draw_changes(a, file);
    file->guess = stack == TENANT && chance(a, 30) ? 1 + below(a, guesses_n - 1) : 0;
    for (int role = 0; role < SERVICES; role++)
        file->services[role].defect = WORKS;
    struct service_file *victim = &file->services[chance(a, 50) ? APP : below(a, SIDECAR)];
    if (file->release > 1 && chance(a, a->defect_percent))
        victim->defect =
            victim->features & FEATURE(HEALTH_CHECK) && chance(a, 40) ? HANGS : CRASHES;
    return *file;
}

/* --- steps ------------------------------------------------------------------------------------ */

/* One of @file that has @storage if there is one, and otherwise any that keeps running. */
static int draw_role(struct author *a, const struct stack_file *file, enum storage_kind storage)
{
    int role;
    for (role = 0; storage != NO_STORAGE && role < SERVICES; role++)
        if (file->services[role].present && file->services[role].storage == storage)
            return role;
    if (file->release == 0)
        return APP;
    do
        role = below(a, JOB);
    while (!file->services[role].present || role == MIGRATE);
    return role;
}

static bool names_a_stack(const char *text)
{
    return strstr(text, "<stack>") || strstr(text, "<service>") || strstr(text, "<volume>");
}

static void add_step(struct author *a, const struct action *action, int stack)
{
    static const int lasts_ms[] = {300, 2000, 6000, 6000, 15000, 45000};
    static const int pauses_ms[] = {0, 0, 50, 50, 500, 3000};
    static const int dies_ms[] = {5, 50, 300, 700, 1500, 4000};
    const struct stack_file *file = &a->files[stack];
    struct step *step = &a->story->steps[a->story->n++];
    *step = (struct step){.action = action, .machine = below(a, NODES), .about.stack = stack};
    if (action->effects & WITH_FILE)
        step->file = draw_next_file(a, stack);
    step->about.service = draw_role(a, file, action->needs);
    step->about.node = a->node = chance(a, 50) ? a->node : below(a, NODES);
    const enum storage_kind storage = file->services[step->about.service].storage;
    /* More replicas would share their storage, because they were asked to. */
    step->about.number = below(a, !storage || storage_is_per_slot(storage) ? REPLICAS_MAX + 1 : 2);
    step->lasts_ms = lasts_ms[below(a, ARRAY_SIZE(lasts_ms))];
    step->pause_ms = pauses_ms[below(a, ARRAY_SIZE(pauses_ms))];
    step->waits = !chance(a, a->hasty_percent) || action->effects & PREPARES;
    step->dies_ms = chance(a, a->dying_percent) && !(action->effects & PREPARES)
                        ? dies_ms[below(a, ARRAY_SIZE(dies_ms))]
                        : 0;
    step->plans = action->group == DEPLOYING && chance(a, 40);
    step->trespasses = stack != TENANT && !action->begin && !(action->effects & WITH_FILE) &&
                       names_a_stack(action->text) && chance(a, 4);
}

static const struct action *draw_action(struct author *a)
{
    static const int weights[GROUPS] = {
        [DEPLOYING] = 50,   [MANAGING] = 90, [INSPECTING] = 70, [NODE_CARE] = 70,
        [VOLUME_CARE] = 70, [BACKUPS] = 90,  [ONE_OFFS] = 70,   [SETTINGS] = 100,
        [GIT] = 70,         [FAULTS] = 70,   [DISASTERS] = 10};
    if (chance(a, 10))
        return &settling;
    if (chance(a, 4))
        return &taking_advice;
    for (;;) {
        const int group = below(a, GROUPS);
        if (a->actions_n[group] > 0 && chance(a, weights[group]))
            return a->actions[group][below(a, a->actions_n[group])];
    }
}

/* Like people, a story stays with one stack and one node for a while. */
static void add_random_step(struct author *a)
{
    const struct action *action = draw_action(a);
    a->stack = chance(a, 50) ? a->stack : below(a, a->stacks_n);
    if (a->files[a->stack].release == 0 && action->group != FAULTS && action->group != NODE_CARE)
        action = &commands[0];
    for (const struct action *first = commands; first->text && !a->prepared[action->group]; first++)
        if (first->group == action->group && first->effects & PREPARES)
            add_step(a, first, a->stack);
    a->prepared[action->group] = true;
    add_step(a, action, a->stack);
}

static void choose_actions(struct author *a, const struct action *table, const int *percent)
{
    for (const struct action *action = table; action->text; action++)
        if (!(action->effects & PREPARES) && chance(a, percent[action->group]))
            a->actions[action->group][a->actions_n[action->group]++] = action;
}

void story_draw(uint64_t seed, struct story *ret)
{
    static const int group_percent[GROUPS] = {
        [DEPLOYING] = 100,  [MANAGING] = 70, [INSPECTING] = 50, [NODE_CARE] = 60,
        [VOLUME_CARE] = 45, [BACKUPS] = 30,  [ONE_OFFS] = 25,   [SETTINGS] = 35,
        [GIT] = 25,         [FAULTS] = 65,   [DISASTERS] = 40};
    struct author a = {.random = seed, .story = ret};
    int percent[GROUPS];
    for (int group = 0; group < GROUPS; group++)
        percent[group] = !chance(&a, group_percent[group])                         ? 0
                         : group == DEPLOYING                                      ? 100
                         : group == GIT || group == NODE_CARE || group == ONE_OFFS ? 65
                                                                                   : 35;
    choose_actions(&a, commands, percent);
    choose_actions(&a, faults, percent);
    choose_actions(&a, disasters, percent);
    for (int kind = NAMED; kind < STORAGE_KINDS; kind++)
        a.uses_storage[kind] = chance(&a, 35);
    a.uses_storage[chance(&a, 50) ? NAMED : ANONYMOUS] = true;
    a.uses_features = FEATURE(HEALTH_CHECK) | FEATURE(PUBLISHES);
    for (int feature = 0; feature < features_n; feature++)
        a.uses_features |= chance(&a, feature <= GLOBAL ? 60 : 25) ? FEATURE(feature) : 0;
    a.defect_percent = 35 * below(&a, 3);
    a.dying_percent = chance(&a, 35) ? 35 : 0;
    a.hasty_percent = 40 * below(&a, 2);
    a.copies_percent = chance(&a, 35) ? 80 : 0;
    a.stacks_n = 1 + below(&a, STACKS);
    *ret = (struct story){.seed = seed};
    while (ret->n < STEPS)
        add_random_step(&a);
    ret->ends_with_wrong_calls = chance(&a, 25);
}

void story_fit_for_replay(struct story *story)
{
    size_t n = 0;
    for (struct step *s = story->steps; s < story->steps + story->n; s++) {
        for (int role = 0; role < SERVICES; role++) {
            struct service_file *service = &s->file.services[role];
            service->copies = 0;
            service->storage = service->storage == SHARED ? HOST_PATH : service->storage;
        }
        if (!(s->action->effects & ONLY_SIMULATED) && s->action->group != GIT)
            story->steps[n++] = *s;
    }
    story->n = n;
    story->ends_with_wrong_calls = true;
}
