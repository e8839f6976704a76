/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each seed leaves out most kinds of steps, features and storage. A run with few kinds repeats them
 * often, and so reaches states that a run with all of them would not. Most of those that it keeps
 * are its theme's.
 */
#include "story.h"

#include "themes.h"
#include "world.h"

#include <sys/param.h>

enum {
    STEPS = 45,
    ACTIONS_MAX = 48, /* of a group */
    THEME_PERCENT = 85,
};

struct author {
    uint64_t random;
    struct story *story;
    const struct action *actions[GROUPS][ACTIONS_MAX]; /* those that this story uses */
    int actions_n[GROUPS];
    int stack;                  /* of the last step */
    const struct action *later; /* that is to come soon, or NULL */
    const struct theme *theme;
    bool has_heir[STACKS];
    bool uses_storage[STORAGE_KINDS];
    uint64_t uses_features, theme_features;
    int defect_percent, dying_percent, hasty_percent, copies_percent, heir_percent;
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

#define ONE_OF(a, array) ((array)[below(a, ARRAY_SIZE(array))])

/* The same for an array that ends at its first zero, and is not empty. */
#define ONE_LISTED(a, array)                                                                       \
    ({                                                                                             \
        int n_ = 1;                                                                                \
        while (n_ < (int)ARRAY_SIZE(array) && (array)[n_])                                         \
            n_++;                                                                                  \
        (array)[below(a, n_)];                                                                     \
    })

/* --- files ------------------------------------------------------------------------------------ */

static enum storage_kind draw_storage(struct author *a, int stack)
{
    enum storage_kind kind;
    if (stack == TENANT) /* it may not reach the host or the file server */
        return NAMED;
    if (a->theme->storage[0])
        return ONE_LISTED(a, a->theme->storage);
    do
        kind = (enum storage_kind)below(a, STORAGE_KINDS);
    while (!a->uses_storage[kind]);
    return kind;
}

static void draw_feature(struct author *a, struct stack_file *file, int role, int feature)
{
    const int percent = feature_percent(file, role, feature);
    if (a->theme_features & FEATURE(feature)
            ? percent > 0 && chance(a, 65)
            : a->uses_features & FEATURE(feature) && chance(a, percent))
        file->services[role].features |= FEATURE(feature);
}

static void draw_service(struct author *a, struct stack_file *file, int role)
{
    static const int present_percent[SERVICES] = {
        [DB] = 75, [MIGRATE] = 25, [APP] = 100, [WORKER] = 40, [JOB] = 5, [SIDECAR] = 10};
    static const int storage_percent[SERVICES] = {[DB] = 100, [APP] = 25, [WORKER] = 50};
    static const int starts_ms[] = {100, 100, 100, 1500, 1500, 8000};
    struct service_file *s = &file->services[role];
    *s = (struct service_file){.present = chance(a, present_percent[role]), .needs = -1};
    s->starts_ms = starts_ms[below(a, ARRAY_SIZE(starts_ms))];
    s->present |= a->theme->roles & 1U << role || (role == JOB && a->actions_n[JOBS] > 0);
    if ((role == JOB || role == MIGRATE) && chance(a, role == JOB ? 70 : 50))
        s->starts_ms = role == JOB ? 12000 : 8000;
    s->present |= role == SIDECAR && a->theme->sidecar_percent && chance(a, 50);
    s->release = file->release;
    s->names_volume = chance(a, 60);
    const bool needs_storage = role == WORKER && a->theme->roles & 1U << WORKER && chance(a, 70);
    s->storage = needs_storage || chance(a, storage_percent[role]) ? draw_storage(a, file->stack)
                                                                   : NO_STORAGE;
    s->copies = s->storage == NAMED && chance(a, a->copies_percent) ? 2 : 0;
    s->replicas = 1;
    if (role != MIGRATE && role != SIDECAR && (!s->storage || storage_is_per_slot(s->storage)))
        s->replicas += chance(a, MAX(30, a->theme->defect_percent));
    for (int feature = 0; feature < features_n; feature++)
        draw_feature(a, file, role, feature);
}

static void draw_first_file(struct author *a, struct stack_file *file)
{
    const struct service_file *db = &file->services[DB];
    for (int role = 0; role < SERVICES; role++)
        draw_service(a, file, role);
    const int database = db->present && db->features & FEATURE(HEALTH_CHECK) ? DB : -1;
    file->services[APP].needs = file->services[MIGRATE].present ? MIGRATE : database;
    file->services[MIGRATE].needs = chance(a, 70) ? database : -1;
}

/* Returns a feature that may come or go in a later release. */
static int draw_changing_feature(struct author *a)
{
    const uint64_t wanted = chance(a, 50) ? a->theme_features >> (GLOBAL + 1) : 0;
    int feature;
    do
        feature = below(a, features_n - GLOBAL - 1);
    while (wanted && !(wanted & FEATURE(feature)));
    return GLOBAL + 1 + feature;
}

/* Most features come and go, and so does the worker. */
static void draw_changes(struct author *a, struct stack_file *file)
{
    static const int roles[] = {DB, DB, APP, APP, APP, WORKER, JOB};
    const int role = ONE_OF(a, roles), feature = draw_changing_feature(a);
    struct service_file *s = &file->services[role], *worker = &file->services[WORKER];
    const enum storage_kind storage = file->services[DB].storage;
    draw_feature(a, file, role, PUBLISHES);
    if (s->features & FEATURE(feature))
        s->features &= ~FEATURE(feature);
    else
        draw_feature(a, file, role, feature);
    s->release = file->release;
    if (chance(a, MAX(35, a->heir_percent))) {
        worker->release = file->release;
        worker->present ^= chance(a, 40);
        /* The volumes of a slot go by the name of their service. Without storage, both names could
         * run at once. */
        worker->renamed ^=
            worker->storage && !storage_is_per_slot(worker->storage) && chance(a, 60);
    }
    if ((storage == NAMED || storage == HOST_PATH || storage == SHARED) &&
        chance(a, a->heir_percent)) {
        a->has_heir[file->stack] ^= true;
        file->services[DB].release = file->release;
    }
    if (a->theme->sidecar_percent && chance(a, a->theme->sidecar_percent)) {
        file->services[SIDECAR].present ^= true;
        file->services[SIDECAR].release = file->release;
    }
    for (s = file->services; s < file->services + SERVICES; s++)
        if (s->defect != WORKS || chance(a, 60))
            s->release = file->release;
}

/* These changes need no new image. */
static void draw_numbers(struct author *a, struct stack_file *file)
{
    struct service_file *db = &file->services[DB], *app = &file->services[APP];
    if (db->storage == NAMED && chance(a, a->copies_percent / 2))
        db->copies = db->copies == 2 ? 1 : 2;
    if (!app->storage && chance(a, 35))
        app->replicas = 1 + below(a, REPLICAS_MAX);
    if (a->theme->is_calm && a->theme->sidecar_percent && chance(a, 40))
        file->is_network_open ^= true;
}

static void draw_defect(struct author *a, struct stack_file *file)
{
    struct service_file *victim = &file->services[chance(a, 50) ? APP : below(a, SIDECAR)];
    if (file->services[JOB].present && chance(a, 25))
        victim = &file->services[JOB];
    if (a->theme->roles & (1U << JOB | 1U << MIGRATE) && chance(a, 40))
        victim = &file->services[a->theme->roles & 1U << JOB ? JOB : MIGRATE];
    if (a->theme->sidecar_percent && file->services[SIDECAR].present && chance(a, 30))
        victim = &file->services[SIDECAR];
    for (struct service_file *s = file->services; s < file->services + SERVICES; s++)
        s->defect = s->release == file->release ? WORKS : s->defect;
    if (victim->release == file->release &&
        chance(a, file->release > 1 ? a->defect_percent : a->defect_percent / 5))
        victim->defect =
            victim->features & FEATURE(HEALTH_CHECK) && chance(a, 30) ? HANGS : CRASHES;
}

static struct stack_file with_heir(struct stack_file file)
{
    struct service_file *db = &file.services[DB];
    file.services[HEIR] = *db;
    db->storage = NO_STORAGE;
    db->copies = 0;
    db->features &= FEATURE(HEALTH_CHECK) | FEATURE(PUBLISHES) | FEATURE(DEAF);
    return file;
}

static struct stack_file draw_next_file(struct author *a, int stack)
{
    struct stack_file *file = &a->files[stack];
    struct service_file *services = file->services;
    file->stack = stack;
    if (file->release++ == 0)
        draw_first_file(a, file);
    else if (chance(a, 88))
        draw_changes(a, file);
    if (file->release > 1)
        draw_numbers(a, file);
    for (int role = 0; role < SERVICES; role++)
        if (service_file_has(&services[role], "configs:")) /* its text has the file's release */
            services[role].release = file->release;
    services[APP].release = services[MIGRATE].release =
        MAX(services[APP].release, services[MIGRATE].present ? services[MIGRATE].release : 0);
    file->guess = stack == TENANT && chance(a, 30) ? 1 + below(a, guesses_n - 1) : 0;
    draw_defect(a, file);
    return a->has_heir[stack] ? with_heir(*file) : *file;
}

/* --- steps ------------------------------------------------------------------------------------ */

bool step_names_service(const struct step *step)
{
    const char *text = step->action->text;
    return strstr(text, "<service>") || strstr(text, "<volume>") || strstr(text, "<name>");
}

static bool names_stack(const struct step *step)
{
    return step_names_service(step) || strstr(step->action->text, "<stack>") ||
           step->action->effects & WITH_FILE;
}

bool step_concerns(const struct step *step, int stack, int role)
{
    if (!step_names_service(step))
        return !names_stack(step) || step->about.stack == stack;
    return step->about.stack == stack && (strstr(step->action->text, "<volume>")
                                              ? data_role(role) == data_role(step->about.service)
                                              : role == step->about.service);
}

/* Most faults strike where they matter, and one at a time. */
static void draw_fault(struct author *a, struct step *step)
{
    static const int lasts_ms[] = {300, 300, 2000, 2000, 6000, 6000, 6000, 12000, 12000, 23000};
    static const int long_ms[] = {35000, 35000, 70000, 70000, 70000, 70000, FAULT_MAX_MS};
    static const unsigned victims[] = {0, ITS_NODE, ITS_NODE, ITS_NODE, THE_LEADER};
    step->lasts_ms =
        chance(a, a->theme->long_percent ?: 7) ? ONE_OF(a, long_ms) : ONE_OF(a, lasts_ms);
    if (step->action->storage && step->action->effects & OUTAGE && chance(a, 50))
        step->lasts_ms = 23000; /* longer than a lease or a request */
    if (step->action->needs & A_JOB && chance(a, 50))
        step->lasts_ms = 70000;
    if (a->theme->is_calm && step->action->effects & OUTAGE)
        step->lasts_ms = lasts_ms[below(a, 4)];
    step->endures = chance(a, 70);
    /* Until another task serves, so that the first one is stopped afterwards. */
    if (step->action->needs & MOVABLE || str_equal(step->action->feature, "autoscale:")) {
        step->lasts_ms = 12000;
        step->endures = true;
    }
    if (step->action->group == FAULTS && strstr(step->action->text, "<node>") &&
        !step->action->needs)
        step->needs = ONE_OF(a, victims) | (chance(a, 70) ? NO_OUTAGE : 0);
}

static struct step *add_step(struct author *a, const struct action *action)
{
    static const int pauses_ms[] = {0, 0, 50, 50, 500, 3000};
    static const int dies_ms[] = {5, 25, 50, 300, 700, 1500, 4000};
    static const int roles[] = {DB, DB, APP, APP, WORKER};
    struct step *step = &a->story->steps[a->story->n++];
    check(a->story->n <= STEPS_MAX);
    *step = (struct step){.action = action, .machine = below(a, NODES), .about.stack = a->stack};
    if (action->effects & WITH_FILE)
        step->file = draw_next_file(a, a->stack);
    step->file.backs_up = a->theme->backs_up;
    step->file.is_pushed = action->group == GIT;
    step->about.service = action->needs & A_JOB ? JOB : ONE_OF(a, roles);
    const int once = step->file.services[MIGRATE].present ? MIGRATE : JOB;
    if (step->file.services[once].present && chance(a, 40))
        step->about.service = once;
    for (int role = 0; role < SERVICES; role++)
        if (step->file.services[role].present && step->file.services[role].defect != WORKS)
            step->about.service = role;
    step->file.is_partial = action->effects & WITH_FILE && step_names_service(step);
    if (step->file.is_partial && step->file.services[HEIR].present && chance(a, 50))
        step->about.service = HEIR;
    if (step->file.is_partial &&
        (step->about.service == MIGRATE || step->file.services[step->about.service].renamed))
        step->about.service = APP;
    step->file.selected = step->about.service;
    step->about.node = below(a, NODES);
    step->about.number = below(a, REPLICAS_MAX + 1) ?: below(a, REPLICAS_MAX + 1);
    step->is_blind = chance(a, 10) && !(action->effects & WITH_FILE);
    step->follows = chance(a, 40);
    draw_fault(a, step);
    step->pause_ms = ONE_OF(a, pauses_ms);
    step->waits = !chance(a, a->hasty_percent);
    if (action->effects & (DEPLOYS | ROLLS_BACK) && step->waits && chance(a, 65))
        step->pause_ms = 6000; /* until the rollout is done */
    step->dies_ms = chance(a, a->dying_percent) ? ONE_OF(a, dies_ms) : 0;
    step->dies_ms =
        action->effects & ROLLS_BACK && chance(a, 5) ? 20 + below(a, 30) : step->dies_ms;
    step->plans = str_starts(action->text, "deploy --") && chance(a, a->theme->is_calm ? 100 : 60);
    step->trespasses = a->stack != TENANT && !action->begin && !(action->effects & WITH_FILE) &&
                       names_stack(step) && chance(a, 4);
    return step;
}

static const struct action *draw_from(struct author *a, enum group group)
{
    return a->actions_n[group] > 0 ? a->actions[group][below(a, a->actions_n[group])] : NULL;
}

/* Returns one of the actions whose text begins with @start, or else that create @thing. */
static const struct action *find_action(struct author *a, const char *start, const char *thing)
{
    const struct action *const tables[] = {commands, faults, disasters}, *found = NULL;
    int n = 0;
    for (size_t i = 0; i < ARRAY_SIZE(tables); i++)
        for (const struct action *action = tables[i]; action->text; action++)
            if ((start ? str_starts(action->text, start)
                       : action->effects & CREATES && str_equal(action->thing, thing)) &&
                (!action->needs_deploy_backup || a->theme->backs_up) && below(a, ++n) == 0)
                found = action;
    check(found);
    return found;
}

static const struct action *draw_action(struct author *a)
{
    static const int weights[GROUPS] = {
        [DEPLOYING] = 35,    [MANAGING] = 100, [INSPECTING] = 40,  [NODE_CARE] = 50,
        [VOLUME_CARE] = 100, [BACKUPS] = 90,   [ONE_OFFS] = 70,    [SETTINGS] = 90,
        [GIT] = 50,          [JOBS] = 50,      [TRESPASSING] = 15, [FAULTS] = 70,
        [DISASTERS] = 10};
    if (chance(a, 14))
        return &settling;
    if (chance(a, 3))
        return &taking_advice;
    if (a->theme->actions[0] && chance(a, THEME_PERCENT))
        return find_action(a, ONE_LISTED(a, a->theme->actions), NULL);
    if (a->files[a->stack].services[APP].features & FEATURE(AUTOSCALES) && chance(a, 12))
        return find_action(a, "<service> is under load", NULL);
    for (;;) {
        const int group = below(a, GROUPS);
        if (a->actions_n[group] > 0 && chance(a, weights[group]))
            return draw_from(a, (enum group)group);
    }
}

static bool has_created(const struct story *story, const char *thing)
{
    for (size_t i = story->n; i-- > 0;) {
        const struct action *action = story->steps[i].action;
        if (action->effects & (CREATES | DESTROYS) && str_equal(action->thing, thing))
            return action->effects & CREATES;
    }
    return false;
}

/* A step that another one builds on is carried out with care. */
static void add_preparation(struct author *a, const struct action *action, bool follows)
{
    struct step *step = add_step(a, action);
    step->follows = follows;
    step->waits = true;
    step->dies_ms = 0;
    step->is_blind = step->trespasses = false;
    if (action->effects & (RUNS_JOB | RESTORES)) /* the next step is to find it under way */
        step->pause_ms = action->effects & RUNS_JOB ? 1000 : below(a, 300);
    if (action->begin) {
        step->needs = ITS_NODE;
        step->lasts_ms = 15000;
        step->pause_ms = chance(a, 50) ? 8000 : 21000;
    }
}

/* Adds the steps that give @action an object, and returns true if there are any. */
static bool prepare_for(struct author *a, const struct action *action)
{
    const size_t first = a->story->n;
    if (action->thing && !(action->effects & CREATES) && !has_created(a->story, action->thing))
        add_preparation(a, find_action(a, NULL, action->thing), false);
    const bool is_wanted = a->story->n > first || chance(a, 70);
    for (size_t i = 0; i < ARRAY_SIZE(action->after) && action->after[i] && is_wanted; i++)
        add_preparation(a, find_action(a, action->after[i], NULL), a->story->n > first);
    return a->story->n > first;
}

/* A node fails between two of the durable steps that the command of @step makes it take. */
static void add_crash(struct author *a, struct step *step)
{
    static const char *const crashes[] = {"<node> loses power",
                                          "<node> loses power",
                                          "the daemon of <node> is killed",
                                          "the daemon of <node> is killed",
                                          "<node> is cut off",
                                          "the disk of <node> is full"};
    step->waits = false;
    step->pause_ms = 0;
    struct step *crash = add_step(a, find_action(a, ONE_OF(a, crashes), NULL));
    crash->crash_point = 1 + below(a, chance(a, 50) ? 10 : 30);
    crash->follows = true;
    crash->needs = ITS_NODE;
    if (chance(a, 65)) /* a node notices a cut only when its requests time out */
        crash->lasts_ms = strstr(crash->action->text, "cut off") ? 12000 : 300;
    if (chance(a, 70))
        add_step(a, &settling);
}

/* What the command of @step has acknowledged must be on the disk. */
static void add_power_cut(struct author *a, struct step *step)
{
    step->waits = true;
    step->pause_ms = step->dies_ms = 0;
    struct step *cut = add_step(a, find_action(a, "<node> loses power", NULL));
    cut->follows = true;
    cut->is_blind = false;
    cut->needs = ITS_NODE;
    cut->lasts_ms = 300;
    cut->pause_ms = 3000;
}

/* Something strikes the service of @step while its command runs, or just afterwards. */
static void add_mishap(struct author *a, struct step *step)
{
    static const char *const usual[] = {"node drain --yes", "<node> is cut off",
                                        "<node> loses power"};
    const unsigned effects = step->action->effects;
    const struct action *action = draw_from(a, FAULTS);
    if (chance(a, effects & (MOVES | RESTORES) ? 70 : effects & RUNS_JOB ? 10 : 30)) {
        add_crash(a, step);
        return;
    }
    if (effects & (MOVES | RESTORES) && chance(a, 25)) {
        step->waits = false;
        step->pause_ms = below(a, 600);
        add_preparation(a, find_action(a, "volume cancel", NULL), true);
        return;
    }
    if (!action || chance(a, 60))
        action = find_action(
            a, effects & (MOVES | RESTORES) ? usual[1 + chance(a, 60)] : ONE_OF(a, usual), NULL);
    step->waits &= !(effects & RUNS_JOB) && chance(a, 60);
    step->pause_ms = effects & RUNS_JOB ? 1000 : step->waits ? step->pause_ms : below(a, 600);
    struct step *mishap = add_step(a, action);
    mishap->follows = true;
    mishap->needs = chance(a, effects & DEPLOYS ? 60 : 85) ? ITS_NODE : THE_LEADER;
    mishap->pause_ms = chance(a, 60) ? 5000 : mishap->pause_ms; /* until its node counts as down */
    a->later = action->then ? find_action(a, action->then, NULL) : a->later;
}

static int mishap_percent(const struct step *step)
{
    const unsigned effects = step->action->effects;
    if (effects & (MOVES | RESTORES | RUNS_JOB))
        return effects & RUNS_JOB ? 60 : 45;
    if (step->file.services[step->about.service].defect != WORKS)
        return 35;
    return effects & (DEPLOYS | BACKS_UP | DRAINS | GIVES_UP | SAVES) ? 15 : 0;
}

static bool has_storage(const struct author *a, enum storage_kind kind)
{
    for (int i = 0; i < STACKS * SERVICES; i++) {
        const struct service_file *s = &a->files[i / SERVICES].services[i % SERVICES];
        if (s->present && s->storage == kind)
            return true;
    }
    return false;
}

/* The tenant can have only named volumes, so most themes leave it out. */
static int draw_stack(struct author *a)
{
    const int nth = below(a, a->stacks_n);
    return a->theme->actions[0] && !a->theme->is_about_tenant ? nth : (STACKS - nth) % STACKS;
}

/* Like people, a story stays with one stack for a while. */
static void add_random_step(struct author *a)
{
    const struct action *action = a->later && chance(a, 40) ? steal(&a->later) : draw_action(a);
    a->stack = chance(a, 60) ? a->stack : draw_stack(a);
    a->stack = a->theme->is_about_tenant && chance(a, 30) ? TENANT : a->stack;
    if (a->files[a->stack].release == 0)
        add_step(a, &commands[0]);
    check(action);
    if (action->storage && !has_storage(a, action->storage))
        return;
    if (action->group == FAULTS && action->needs && chance(a, 50))
        add_step(a, &settling);
    const bool is_prepared = prepare_for(a, action);
    struct step *step = add_step(a, action);
    step->follows |= is_prepared;
    a->later = action->then ? find_action(a, action->then, NULL) : a->later;
    if (!action->begin && !a->theme->is_calm && chance(a, mishap_percent(step)))
        add_mishap(a, step);
    else if (action->effects & (MOVES | RESTORES) && !action->begin && chance(a, 35))
        add_power_cut(a, step);
    /* What was done to data must hold for the next task too. */
    if (action->effects & (MOVES | RESTORES | GIVES_UP) && chance(a, 35)) {
        add_step(a, &settling);
        add_preparation(a, find_action(a, "restart <service>", NULL), true);
    }
    /* A service whose update has failed gets a new task. */
    if (step->file.services[step->about.service].defect != WORKS && chance(a, 60))
        add_preparation(a, find_action(a, chance(a, 60) ? "scale -d" : "service move <", NULL),
                        true);
}

static void choose_actions(struct author *a, const struct action *table, const int *percent)
{
    for (const struct action *action = table; action->text; action++)
        if (!action->needs_deploy_backup &&
            chance(a, percent[action->group] *
                          (action->effects & (MOVES | RESTORES | GIVES_UP) ? 2 : 1)))
            a->actions[action->group][a->actions_n[action->group]++] = action;
}

static void follow_theme(struct author *a)
{
    const struct theme *theme = a->theme;
    for (int feature = 0; feature < features_n; feature++)
        for (size_t i = 0; i < ARRAY_SIZE(theme->features) && theme->features[i]; i++)
            if (service_file_has(&(struct service_file){.features = FEATURE(feature)},
                                 theme->features[i]))
                a->theme_features |= FEATURE(feature);
    a->defect_percent = theme->defect_percent ?: a->defect_percent / 5;
    a->hasty_percent = theme->hasty_percent ?: theme->is_calm ? 0 : a->hasty_percent / 3;
    a->dying_percent /= 2;
    a->copies_percent = theme->copies_percent;
    a->heir_percent = theme->heir_percent;
    a->stacks_n = theme->is_about_tenant || chance(a, 35) ? 2 : 1;
    a->actions_n[JOBS] = 0;
}

void story_draw(uint64_t seed, struct story *ret)
{
    static const int group_percent[GROUPS] = {
        [DEPLOYING] = 100,  [MANAGING] = 70, [INSPECTING] = 50,  [NODE_CARE] = 60,
        [VOLUME_CARE] = 55, [BACKUPS] = 35,  [ONE_OFFS] = 20,    [SETTINGS] = 35,
        [GIT] = 25,         [JOBS] = 25,     [TRESPASSING] = 50, [FAULTS] = 70,
        [DISASTERS] = 40};
    const struct theme *theme = theme_of(seed);
    struct author a = {.random = seed, .story = ret, .theme = theme};
    int percent[GROUPS];
    for (int group = 0; group < GROUPS; group++)
        percent[group] = !chance(&a, group_percent[group])                             ? 0
                         : group == DEPLOYING || group == JOBS || group == TRESPASSING ? 100
                         : group == GIT || group == NODE_CARE || group == ONE_OFFS     ? 65
                                                                                       : 35;
    choose_actions(&a, commands, percent);
    choose_actions(&a, faults, percent);
    choose_actions(&a, disasters, percent);
    for (int kind = NAMED; kind < STORAGE_KINDS; kind++)
        a.uses_storage[kind] = chance(&a, 22);
    static const enum storage_kind usual[] = {NAMED, NAMED, ANONYMOUS, SHARED};
    a.uses_storage[percent[BACKUPS] ? NAMED : ONE_OF(&a, usual)] = true;
    a.uses_features = FEATURE(HEALTH_CHECK) | FEATURE(PUBLISHES);
    for (int feature = 0; feature < features_n; feature++)
        a.uses_features |= chance(&a, feature <= GLOBAL ? 60 : 30) ? FEATURE(feature) : 0;
    a.defect_percent = 25 * below(&a, 3);
    a.dying_percent = chance(&a, 30) ? 20 : 0;
    a.hasty_percent = chance(&a, 35) ? 35 : 0;
    a.copies_percent = chance(&a, 40) ? 80 : 0;
    a.heir_percent = chance(&a, 25) ? 40 : 0;
    a.stacks_n = 1 + below(&a, STACKS);
    if (theme->actions[0])
        follow_theme(&a);
    *ret = (struct story){.seed = seed};
    if (theme->backs_up)
        add_preparation(&a, find_action(&a, NULL, "target"), false);
    while (ret->n < STEPS)
        add_random_step(&a);
    ret->has_reflinks = chance(&a, 50);
    ret->has_trees = chance(&a, 50);
    ret->is_remote = chance(&a, theme->storage[0] == PROJECT ? 70 : 25);
    ret->sync_ms = chance(&a, 35) ? 10 : 0;
    ret->ends_with_wrong_calls = chance(&a, 15);
    ret->has_host_paths = chance(&a, 60) || theme->storage[0] == HOST_PATH;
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
    story->has_reflinks = story->has_host_paths = story->is_remote = false;
    story->ends_with_wrong_calls = true;
}
