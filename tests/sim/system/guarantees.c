/* SPDX-License-Identifier: Apache-2.0 */
/* The guarantees about services and commands. Those about data are in data.c. */
#include "guarantees.h"
#include "shutdown.h"

#include "runtime/container/container.h"

#include <stdarg.h>
#include <sys/param.h>

enum {
    SETTLING_MAX_MS = 5000,
    RELEASES_MAX = STEPS_MAX + 1,
    EXIT_TIMEOUT = 8,
    START_PERIOD_MS = 15000, /* of the health checks in stacks.c */
    LASTING = OLD_DISK | NEW_MACHINE | RESTORED_FROM_FILE | RESTORED_ON_OLD_DISKS |
              RESTORED_ON_NEW_DISKS | FOLLOWS_GIT,
};

struct outcome *outcome;

struct service_state {
    bool stopped;         /* a person may have stopped it */
    bool said_mixed;      /* the last rollback said that it is at another release than the rest */
    bool has_backup_stop; /* in its file */
    bool may_stop_for_backup; /* once, because a new volume's first backup comes unasked */
    int64_t serving_release;  /* when the last round ended; 0: it did not serve */
    uint64_t with_storage[RELEASES_MAX]; /* for each release, the slots that ran it on writable
                                            storage */
    bool started[RELEASES_MAX];          /* a program of each release has */
};

static struct stack_state {
    struct service_state services[SERVICES];
    unsigned effects;        /* of this round's steps about it */
    const struct step *last; /* the latest step that may have changed it */
    bool rolled_back;        /* that was a rollback, and it has succeeded */
    bool overlapped;         /* in this round, it was changed while another command ran */
    bool busy;               /* at the last look, a change was still under way or waiting */
    bool migrated[RELEASES_MAX];
    int64_t schema, settled_schema;
    int64_t quota; /* of tasks; 0: it has none for sure */
    int64_t tasks,
        tasks_max; /* that it wants; and may have, or 0 until it is calm with its quota */
} stacks[STACKS];

static unsigned effects;
static bool ended, checks_rows, has_backups;
static const struct step *last_step;
static int last_status; /* of the command that has ended last */
static bool last_was_settling;

/* The plan that came just before the deploy of @step. */
static struct {
    const struct step *step;
    char *output;
} planned;

void violation(const char *kind, const char *fmt, ...)
{
    struct finding found = {.circumstances = effects & CIRCUMSTANCES, .at_ms = world->now_ms};
    va_list args;
    const bool is_about_rows =
        str_starts(kind, "loses-writes-") || str_starts(kind, "two-writers-");
    if (ended && !str_starts(kind, "daemon-") && !(checks_rows && is_about_rows))
        return;
    va_start(args, fmt);
    vsnprintf(found.text, sizeof(found.text), fmt, args);
    va_end(args);
    str_fill(found.kind, sizeof(found.kind), kind);
    if (world->verbose)
        fprintf(stderr, "%9.3f VIOLATION %s: %s\n", (double)world->now_ms / 1000, kind, found.text);
    /* What follows from an earlier finding of this kind may come in any circumstances. */
    for (size_t i = 0; i < outcome->findings_n; i++)
        if (str_equal(outcome->findings[i].kind, kind))
            return;
    if (outcome->findings_n < FINDINGS_MAX)
        outcome->findings[outcome->findings_n++] = found;
}

void guarantees_end(void)
{
    ended = true;
}

void guarantees_check_rows(void)
{
    checks_rows = true;
}

unsigned guarantees_effects(void)
{
    return effects;
}

const struct box *next_running(const char *service, const struct box *after)
{
    for (const struct box *b = after ? after + 1 : world->boxes; b < world->boxes + world->boxes_n;
         b++)
        if (*b->id && b->status == CONTAINER_RUNNING && str_equal(b->does.service, service))
            return b;
    return NULL;
}

/* A container of @service other than @except that serves, or NULL. */
static const struct box *find_serving(const char *service, const struct box *except)
{
    const struct box *b = NULL;
    while ((b = next_running(service, b)) && (!b->serves || b == except))
        continue;
    return b;
}

static bool is_asked(const struct stack_state *stack)
{
    return stack->effects & (CHANGES | FOLLOWS_GIT) || effects & CHANGES_ALL;
}

/* --- what people do --------------------------------------------------------------------------- */

void guarantees_on_step(const struct step *step)
{
    struct stack_state *stack = &stacks[step->about.stack];
    const unsigned its = step->action->effects;
    last_step = step;
    if (step->trespasses)
        return;
    effects |= its;
    stack->effects |= its;
    stack->services[step->about.service].stopped |=
        its & STOPS ||
        (str_starts(str_or_empty(step->action->text), "scale <") && step->about.number == 0);
    has_backups |= step->action->group == BACKUPS;
    for (int role = 0; role < SERVICES && its & WITH_FILE; role++)
        stack->services[role].may_stop_for_backup = stack->services[role].has_backup_stop =
            service_file_has(&step->file.services[role], "backup: {stop: true}");
    /* A restored cluster has a target, and backs everything up for the first time. */
    for (int i = 0; i < STACKS * SERVICES && its & (RESTORED_ON_NEW_DISKS | RESTORED_ON_OLD_DISKS);
         i++) {
        struct service_state *service = &stacks[i / SERVICES].services[i % SERVICES];
        service->may_stop_for_backup = service->has_backup_stop;
        has_backups = true;
    }
    if (its & SETS_QUOTA)
        stack->quota = stack->tasks_max = 0;
    if (its & CHANGES) {
        stack->last = step;
        stack->overlapped |= commands_are_running();
        stack->rolled_back = false;
    }
    data_on_step(step);
}

void guarantees_on_plan(const struct step *step, const struct user_command *plan)
{
    free(planned.output);
    /* A deployer may plan what only an admin can deploy, and is told so. */
    const bool has_passed = plan->status == 0 && !strstr(plan->output, "would be refused");
    planned.step = has_passed && !commands_are_running() ? step : NULL;
    planned.output = str_copy(plan->output);
}

/* Whether @output has the line "@action @name ...". */
static bool announces(const char *output, const char *action, const char *name)
{
    for (const char *line = output; line; line = strchr(line + 1, '\n')) {
        const char *word = line + strspn(line, "\n");
        const char *object = word + strcspn(word, " ");
        object += strspn(object, " ");
        if (str_starts(word, action) && str_starts(object, name) &&
            strchr(" \n", object[strlen(name)]))
            return true;
    }
    return false;
}

static void judge_plan(const struct user_command *c)
{
    static const char *const actions[] = {"create", "update", "remove"};
    /* Invalid, exists, conflict and denied. */
    if (c->status == 2 || (c->status >= 4 && c->status <= 6))
        violation("plan-misses-refusal", "the plan passed, but not the deploy: %.200s",
                  str_or_empty(strstr(c->output, "wherry: ")));
    for (int i = 0; c->status == 0 && i < SERVICES * (int)ARRAY_SIZE(actions); i++) {
        const char *action = actions[i / SERVICES];
        cleanup_free char *name =
            str_printf("%s.%s", stack_names[c->step->about.stack], service_names[i % SERVICES]);
        if (announces(planned.output, action, name) != announces(c->output, action, name))
            violation("deploy-differs-from-plan", "only one of them says '%s %s'", action, name);
    }
}

/* Nothing else tells a running migration from a server. */
static bool awaits_migration(const struct stack_file *file)
{
    for (int role = 0; role < SERVICES; role++)
        if (file->services[role].present && file->services[role].needs == MIGRATE)
            return true;
    return false;
}

static void judge_deploy(const struct user_command *c)
{
    const struct step *step = c->step;
    const struct stack_state *stack = &stacks[step->about.stack];
    if (planned.step == step && last_step == step && !(stack->effects & FOLLOWS_GIT))
        judge_plan(c);
    /* A command that nobody waits for may read the file of a later step. */
    if (step->file.guess && c->status == 0 && strstr(c->output, "tenant.guess"))
        violation("token-takes-name", "the tenant has deployed its guess %d", step->file.guess);
    if (step->about.stack != TENANT && c->status != 0 && strstr(c->output, "stack tenant"))
        violation("token-blocks-another-stack", "%.200s",
                  str_or_empty(strstr(c->output, "wherry: ")));
    for (int role = 0; role < JOB && c->status == 0; role++) {
        const struct service_state *s = &stack->services[role];
        if (step->file.services[role].defect != WORKS && s->started[step->file.release] &&
            !s->stopped && (role != MIGRATE || awaits_migration(&step->file)))
            violation(stack->overlapped ? "replaced-deploy-succeeds" : "deploy-hides-failure",
                      "a deploy succeeded, but release %d of %s.%s never worked",
                      step->file.release, stack_names[step->about.stack], service_names[role]);
    }
}

static void judge_trespass(const struct user_command *c)
{
    if (c->status == 0 && c->step->action->effects & (CHANGES | GIVES_UP))
        violation("token-changes-another-stack", "'%s' succeeded", c->line);
    if (strstr(c->output, "example/"))
        violation("token-reads-another-stack", "'%s' printed an image", c->line);
}

static void note_rollback(const struct user_command *c)
{
    const int index = c->step->about.stack;
    stacks[index].rolled_back = c->status == 0;
    for (int role = 0; role < SERVICES; role++) {
        cleanup_free char *warning =
            str_printf("the result is mixed: %s.%s", stack_names[index], service_names[role]);
        stacks[index].services[role].said_mixed = strstr(c->output, warning);
    }
}

void guarantees_on_command(const struct user_command *c)
{
    const struct step *step = c->step;
    struct stack_state *stack = &stacks[step->about.stack];
    last_status = c->status;
    last_was_settling = strstr(c->output, "(settling)\nwherry: timed out");
    if (step->trespasses) {
        judge_trespass(c);
        return;
    }
    if (step->action->group == DEPLOYING)
        judge_deploy(c);
    if (step->action->effects & ROLLS_BACK && stack->last == step)
        note_rollback(c);
    if (step->action->effects & SETS_QUOTA && c->status == 0 && stack->last == step &&
        !stack->overlapped && strstr(c->line, "tasks="))
        stack->quota = step->about.number;
    data_on_command(step, c->status);
}

/* A long rollout may reach the timeout while its last task has only just become ready. */
static bool is_settling(int stack)
{
    cleanup_free char *prefix = str_printf("%s.", stack_names[stack]);
    for (const struct box *b = world->boxes; last_was_settling && b < world->boxes + world->boxes_n;
         b++)
        if (*b->id && b->status == CONTAINER_RUNNING && str_starts(b->does.service, prefix) &&
            world->now_ms - b->started_ms < b->does.starts_ms + SETTLING_MAX_MS)
            return true;
    return false;
}

void guarantees_after_command(const struct step *step)
{
    if (step->action->group != DEPLOYING || last_status != EXIT_TIMEOUT || effects & FAULT ||
        commands_are_running() || is_settling(step->about.stack))
        return;
    struct user_command *why =
        user_command_run(step->machine, "why %s", stack_names[step->about.stack]);
    if (strstr(why->output, "No problems found"))
        violation("deploy-waits-for-nothing",
                  "a deploy timed out, and 'wherry why' finds no cause");
    user_command_free(why);
}

/* --- starts and stops ------------------------------------------------------------------------- */

int64_t guarantees_schema(int stack)
{
    return stacks[stack].schema;
}

/* A start does not wait for a dependency that is failing. */
static bool is_unhealthy(const struct box *b)
{
    return b->does.never_ready && world->now_ms - b->started_ms >= START_PERIOD_MS;
}

static void judge_dependency(const struct box *b, const struct stack_state *stack)
{
    if (str_ends(b->does.needs, ".migrate") && !stack->migrated[b->does.release])
        violation("starts-without-migration",
                  "release %lld of %s starts, but its migration has not succeeded",
                  (long long)b->does.release, b->does.service);
    const struct box *needed = next_running(b->does.needs, NULL);
    if (b->lost_run + 1 == b->run && b->lost_run > 0 && needed && needed->machine == b->machine &&
        !needed->does.runs_once && !is_unhealthy(needed) && !find_serving(b->does.needs, NULL))
        violation("starts-before-dependency", "after a reboot, %s starts before %s is healthy",
                  b->does.service, b->does.needs);
}

static void judge_preview(const struct box *b)
{
    const bool is_preview = strstr(b->does.service, "-try-it");
    /* A preview gets names of its own instead. After a restore, an admin may have adopted it. */
    if (str_equal(b->does.service, "tenant.guess") &&
        !(effects & (RESTORED_FROM_FILE | RESTORED_ON_OLD_DISKS | RESTORED_ON_NEW_DISKS)))
        violation("token-takes-name", "the tenant's guess runs");
    if (is_preview && b->has_production_data)
        violation("preview-has-production-data", "%s mounts it", b->does.service);
    if (str_equal(b->does.meant_for, is_preview ? "production" : "preview"))
        violation("variables-of-another", "%s has those of %s", b->does.service, b->does.meant_for);
}

void guarantees_on_start(const struct box *b)
{
    int index, role;
    world->trace = hash_bytes(world->trace + (uint64_t)world->now_ms, b->id, strlen(b->id));
    if (b->does.only_once && b->starts > 1)
        violation("reruns-container", "container %s was started with --rm, and runs again", b->id);
    judge_preview(b);
    if (!service_parse(b->does.service, &index, &role))
        return;
    struct stack_state *stack = &stacks[index];
    struct service_state *service = &stack->services[role];
    if (b->does.migrates && !(stack->effects & (DEPLOYS | FOLLOWS_GIT)) &&
        stack->migrated[b->does.release] && b->does.release <= stack->settled_schema &&
        (!(stack->effects & CHANGES) || stack->effects & ROLLS_BACK))
        violation("reruns-migration", "release %lld of %s runs again", (long long)b->does.release,
                  b->does.service);
    const uint64_t slot = *b->mount.source ? UINT64_C(1) << b->slot % 64 : 0;
    const bool keeps_release = service->with_storage[b->does.release] & slot;
    service->with_storage[b->does.release] |= slot;
    if ((b->does.fails || b->does.never_ready) && b->run == 1 && !keeps_release &&
        service->started[b->does.release] && service->serving_release && !is_asked(stack))
        violation("failed-release-starts-again", "%s gets a new task of release %lld, not of %lld",
                  b->does.service, (long long)b->does.release, (long long)service->serving_release);
    service->started[b->does.release] = true;
    if (*b->does.needs)
        judge_dependency(b, stack);
}

/* A stopped sleeper takes requests too: the first one starts it. */
static bool has_stopped_sleeper(const char *service)
{
    for (const struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (*b->id && b->asleep_run == b->run && str_equal(b->does.service, service))
            return true;
    return false;
}

static bool takes_backup_stop(struct service_state *service)
{
    const bool may = has_backups && service->may_stop_for_backup;
    service->may_stop_for_backup = false;
    return may;
}

void guarantees_on_exit(const struct box *b, int exit_code)
{
    int index, role;
    if (!service_parse(b->does.service, &index, &role))
        return;
    struct stack_state *stack = &stacks[index];
    if (b->does.migrates && exit_code == 0) {
        stack->migrated[b->does.release] = true;
        stack->schema = MAX(stack->schema, b->does.release);
    }
    if (b->does.migrates && b->signal && !(stack->effects & REMOVES) &&
        !machine_is_in_shutdown(b->machine))
        violation("cuts-off-migration", "release %lld of %s is stopped halfway",
                  (long long)b->does.release, b->does.service);
    if (b->signal && b->serves && b->does.port && !b->asleep_run && !is_asked(stack) &&
        !(effects & (FAULT | DRAINS)) && !find_serving(b->does.service, b) &&
        !has_stopped_sleeper(b->does.service) && !takes_backup_stop(&stack->services[role]))
        violation("stops-last-task-unasked", "%s on n%d is stopped, and no other task serves",
                  b->does.service, b->machine + 1);
}

/* --- at rest ---------------------------------------------------------------------------------- */

static bool is_starting(const char *service)
{
    for (const struct box *b = NULL; (b = next_running(service, b));)
        if (!b->serves && !b->does.fails && !b->does.never_ready)
            return true;
    return false;
}

static int64_t count_running(const char *service)
{
    int64_t n = 0;
    for (const struct box *b = NULL; (b = next_running(service, b));)
        n++;
    return n;
}

static bool is_stopping(const char *service)
{
    for (const struct box *b = NULL; (b = next_running(service, b));)
        if (b->stop_due_ms > world->now_ms)
            return true;
    return false;
}

/* True while more than its @replicas serve, as when a task is moving or has its grace period. */
static bool has_surplus(const char *service, int64_t replicas)
{
    for (const struct box *b = NULL; (b = next_running(service, b));)
        replicas -= b->serves;
    return replicas < 0;
}

/* Whether @status has the stop of @service as a problem, and not among its notes. */
static bool is_left_stopped(const char *status, const char *service)
{
    cleanup_free char *advice = str_printf("'wherry start %s'", service);
    const char *notes = strstr(status, "Notes:"), *found = strstr(status, advice);
    return found && (!notes || found < notes);
}

/* A paused rollout does not take back the stop of an old task. Until that has ended, @status notes
 * the service as starting. */
static bool is_noted_as_starting(const char *status, const char *service)
{
    cleanup_free char *start = str_printf("\n  %s  ", service);
    for (const char *at = status; (at = strstr(at, start));) {
        at += strlen(start);
        if (str_starts(at + strspn(at, " "), "starting\n"))
            return true;
    }
    return false;
}

/* @line is "NAME:STATE:REPLICAS". Returns false if it neither serves nor is explained by @status.
 */
static bool judge_service(char *line, const struct user_command *status, bool last)
{
    const char *listed = strsep(&line, ":"), *state = strsep(&line, ":");
    const size_t len = strlen(listed) - (str_ends(listed, RENAMED) ? strlen(RENAMED) : 0);
    cleanup_free char *name = str_printf("%.*s", (int)len, listed);
    int stack, role;
    if (!line || !service_parse(name, &stack, &role))
        return true;
    const bool stopped = str_equal(state, "stopped");
    const bool changes = strstr("starting updating rolling back removing", state);
    stacks[stack].busy |=
        changes || str_equal(state, "waiting") ||
        (str_equal(state, "paused") && is_noted_as_starting(status->output, listed));
    if (role == JOB)
        return true;
    stacks[stack].tasks += stopped ? 0 : MAX(strtoll(line, NULL, 10), count_running(name));
    if ((has_surplus(name, stopped ? 0 : strtoll(line, NULL, 10)) || is_stopping(name)) && !last)
        return false;
    if ((is_starting(name) || changes) && !last && status->status == 0)
        return false;
    if (role == MIGRATE || find_serving(name, NULL) || str_equal(line, "0") ||
        (stopped && stacks[stack].services[role == SIDECAR ? APP : role].stopped))
        return !is_starting(name) || last;
    if (status->status == 1 &&
        (stopped ? is_left_stopped(status->output, listed) : strstr(status->output, name) != NULL))
        return true;
    if (last || stopped)
        violation(stopped ? "stopped-unasked" : "down-unexplained",
                  "%s does not serve, and 'wherry status' exits with %d without a cause", name,
                  status->status);
    return last || stopped;
}

static void judge_releases(int index)
{
    struct stack_state *stack = &stacks[index];
    int64_t oldest = INT64_MAX;
    for (int role = 0; role < JOB; role++) {
        cleanup_free char *name = str_printf("%s.%s", stack_names[index], service_names[role]);
        const struct box *serving = find_serving(name, NULL);
        stack->services[role].serving_release = serving ? serving->does.release : 0;
        if (!serving)
            continue;
        stack->services[role].stopped = false;
        if (!stack->services[role].said_mixed)
            oldest = MIN(oldest, serving->does.release);
    }
    for (int role = 0; role < JOB && stack->rolled_back && !stack->busy; role++) {
        const struct service_state *s = &stack->services[role];
        if (s->serving_release > oldest && !s->said_mixed)
            violation("rollback-mixes-releases",
                      "a rollback succeeded, and %s runs releases %lld and %lld",
                      stack_names[index], (long long)oldest, (long long)s->serving_release);
    }
}

/* The second task of a start-first update does not count. */
static int64_t count_slots(const char *service)
{
    int64_t n = 0;
    for (const struct box *b = NULL; (b = next_running(service, b));) {
        const struct box *later = b;
        while ((later = next_running(service, later)) &&
               (later->slot != b->slot || later->does.release == b->does.release))
            continue;
        n += !later;
    }
    return n;
}

/* A quota does not take away what a stack has already, but it must not get more. */
static void judge_quota(int index)
{
    struct stack_state *stack = &stacks[index];
    int64_t tasks = 0;
    for (int role = 0; role < SERVICES; role++) {
        cleanup_free char *name = str_printf("%s.%s", stack_names[index], service_names[role]);
        tasks += role == JOB ? 0 : count_slots(name);
    }
    if (stack->tasks_max && tasks > stack->tasks_max)
        violation("grows-beyond-quota", "%s runs %lld tasks, and its quota is %lld",
                  stack_names[index], (long long)tasks, (long long)stack->quota);
    if (stack->quota && !stack->tasks_max)
        stack->tasks_max = MAX(stack->quota, stack->tasks);
}

static void end_round(void)
{
    data_at_rest();
    for (int stack = 0; stack < STACKS; stack++) {
        judge_releases(stack);
        stacks[stack].effects |= effects & (CHANGES_ALL | DRAINS) ? CHANGES : 0;
        if (!stacks[stack].busy) {
            stacks[stack].effects &= LASTING;
            data_on_calm(stack);
            judge_quota(stack);
        }
        stacks[stack].rolled_back = stacks[stack].overlapped = false;
        stacks[stack].settled_schema = stacks[stack].schema;
    }
    effects &= LASTING;
}

bool guarantees_hold_at_rest(bool last)
{
    const int machine = (int)world_below(NODES);
    struct user_command *list = user_command_run(machine, "ls --format {name}:{state}:{replicas}");
    struct user_command *status = user_command_run(machine, "status");
    bool holds = list->status == 0;
    const bool restores =
        strstr(status->output, "its restore ") && strstr(status->output, "gives it up");
    for (int stack = 0; stack < STACKS; stack++) {
        stacks[stack].busy = !holds || restores;
        stacks[stack].tasks = 0;
    }
    if (!holds && last)
        violation("cluster-stays-down", "%s: %.200s", list->line, list->output);
    for (char *rest = holds ? list->output : NULL; rest;)
        holds &= judge_service(strsep(&rest, "\n"), status, last);
    user_command_free(list);
    user_command_free(status);
    if (holds || last)
        end_round();
    return holds || last;
}
