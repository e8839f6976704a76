/* SPDX-License-Identifier: Apache-2.0 */
#include "guarantees.h"

#include "census.h"
#include "intent.h"
#include "outage.h"
#include "releases.h"
#include "runtime/container/container.h"

#include <stdarg.h>

enum {
    LATE_MS = 5000, /* for which a request without an answer may still be applied */
};

#define X(name) &(name),
static const struct watcher *const watchers[] = {WATCHERS(X)};
#undef X

#define TELL(function, ...)                                                                        \
    for (size_t w = 0; w < ARRAY_SIZE(watchers); w++)                                              \
    watchers[w]->function ? watchers[w]->function(__VA_ARGS__) : (void)0

struct outcome *outcome;

static bool ended, checks_rows, is_census_new;
static int64_t census_ms;
static struct user_command last_ended;

static struct git_head {
    const struct stack_file *file;
    char commit[41];
} heads[STACKS];

/* --- for checks ------------------------------------------------------------------------------- */

bool violates(enum check_kind kind, bool holds, const struct permit *permit)
{
    if (!ended)
        (permit ? outcome->counts.excused : outcome->counts.judged)[kind]++;
    if (!ended && permit && !holds)
        outcome->counts.permits_needed[permit->kind]++;
    return !holds && !permit;
}

void violation(const char *kind, const char *fmt, ...)
{
    struct finding found = {.at_ms = world->now_ms};
    va_list args;
    const bool is_about_rows =
        str_starts(kind, "loses-writes-") || str_starts(kind, "two-writers-");
    if (ended && !str_starts(kind, "daemon-") && !(checks_rows && is_about_rows))
        return;
    va_start(args, fmt);
    vsnprintf(found.text, sizeof(found.text), fmt, args);
    va_end(args);
    str_fill(found.kind, sizeof(found.kind), kind);
    for (size_t i = 0; i < outcome->findings_n; i++)
        if (str_equal(outcome->findings[i].kind, kind))
            return;
    if (world->verbose)
        fprintf(stderr, "%9.3f VIOLATION %s: %s\n", (double)world->now_ms / 1000, kind, found.text);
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

const struct box *next_running(const char *service, const struct box *after)
{
    for (const struct box *b = after ? after + 1 : world->boxes; b < world->boxes + world->boxes_n;
         b++)
        if (*b->id && b->status == CONTAINER_RUNNING && str_equal(b->does.service, service))
            return b;
    return NULL;
}

int count_serving(const char *service)
{
    int n = 0;
    for (const struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        n += *b->id && str_equal(b->does.service, service) &&
             (b->serves || (b->asleep_run == b->run && world->machines[b->machine].powered));
    return n;
}

bool guarantees_know_service(int stack, int role)
{
    /* No machine has that number, so a drain does not count. */
    return is_census_new && !permit_find(PERMIT(ASKED_RETRY), OF_SERVICE(stack, role)) &&
           !permit_find(PERMIT(ASKED_STOP), ON_MACHINE(stack, role, MACHINES));
}

bool guarantees_may_convert(const struct stack_file *file, int role)
{
    const struct service_file *wanted = &file->services[role];
    const struct volume_info *volume = census_volume(file->stack, role);
    return wanted->present && wanted->copies && volume && !file->guess &&
           wanted->copies != (*str_or_empty(volume->copies.state) ? 2 : 1);
}

bool guarantees_may_change(const struct stack_file *file, int role)
{
    const struct service_file *wanted = &file->services[role];
    const struct service_info *now = census_service(file->stack, role);
    if (!guarantees_know_service(file->stack, role) || guarantees_may_convert(file, role))
        return true;
    if (!now || !wanted->present || file->guess)
        return now || wanted->present;
    bool is_pushed = false;
    for (size_t i = 0; i < now->spec.environment_n; i++)
        is_pushed |= str_equal(now->spec.environment[i], "FOR=production");
    return census_release(file->stack, role) != wanted->release || is_pushed != file->is_pushed ||
           now->replicas != wanted->replicas || service_file_has(wanted, "secrets:");
}

/* --- git -------------------------------------------------------------------------------------- */

void guarantees_on_push(const struct stack_file *file, const char *commit)
{
    heads[file->stack].file = file;
    str_fill(heads[file->stack].commit, sizeof(heads[0].commit), commit);
}

/* A commit that has failed before it was applied may be tried again, unless it is held. */
static bool may_git_deploy(int stack)
{
    const struct git_source_info *source = census_git(stack);
    return source && heads[stack].file &&
           (source->polling || !str_equal(source->stack.commit, heads[stack].commit) ||
            source->stack.awaits_image ||
            (!source->stack.held && !str_equal(source->stack.deployed, source->stack.commit)) ||
            (source->stack.state != GIT_DEPLOYED && source->stack.state != GIT_FAILED));
}

bool guarantees_are_alone(int stack)
{
    return is_census_new && !commands_are_running() && !may_git_deploy(stack);
}

/* --- what happens ----------------------------------------------------------------------------- */

bool guarantees_look(bool with_health)
{
    const int64_t begun_ms = world->now_ms;
    if (is_census_new && census_ms == begun_ms && !with_health)
        return true;
    is_census_new = census_take(outage_avoid((int)world_below(NODES)), with_health);
    census_ms = world->now_ms;
    if (!is_census_new)
        return false;
    programs_read();
    permit_expire(begun_ms);
    for (int stack = 0; stack < STACKS; stack++)
        if (may_git_deploy(stack))
            TELL(on_deploy, heads[stack].file, NULL);
    TELL(on_census);
    return true;
}

void guarantees_on_step(const struct step *step)
{
    const unsigned effects = step->action->effects;
    const struct stack_file *head = heads[step->about.stack].file;
    if (step->trespasses)
        return;
    if (effects & WITH_FILE)
        releases_add(&step->file);
    /* A push is deployed even if the command that follows it is refused. */
    if (effects & DEPLOYS && effects & WITH_FILE)
        TELL(on_deploy, &step->file, step->action->group == GIT ? NULL : step);
    if (effects & DEPLOYS && step->action->group == GIT && head)
        TELL(on_deploy, head, step);
    TELL(on_step, step);
    outage_renew_permits();
    is_census_new = false;
}

static enum result result_of(const struct user_command *c)
{
    if (c->status == 0)
        return SUCCEEDED;
    /* While a command waits for its result, another may remove its object. */
    const bool is_prompt = !strstr(c->line, "--timeout") &&
                           !(c->step->action->effects & (RESTORES | MOVES)) && !outage_is_on(ANY);
    if (c->status == EXIT_NOT_FOUND && (is_prompt || c->step->waits))
        return commands_are_running() ? UNCERTAIN : REFUSED;
    if (c->status == EXIT_INVALID || c->status == EXIT_EXISTS || c->status == EXIT_DENIED ||
        c->status == EXIT_UNCONFIRMED || c->status == EXIT_DANGEROUS)
        return REFUSED;
    return is_prompt && c->status < EXIT_TIMEOUT ? REFUSED : UNCERTAIN;
}

void guarantees_on_command(const struct user_command *c)
{
    const enum result result = result_of(c);
    const ptrdiff_t row = c->step->action - commands;
    if (c->step->trespasses) {
        tenant_watcher.on_command(c, result);
        return;
    }
    outcome->counts.tried[row]++;
    outcome->counts.succeeded[row] += result == SUCCEEDED;
    TELL(on_command, c, result);
    intent_on_command(c->step, c->status);
    if (result == REFUSED)
        permit_withdraw(c->step);
    permit_end(c->step,
               world->now_ms + (result == UNCERTAIN && c->status != EXIT_FAILURE ? LATE_MS : 0));
    free(last_ended.output);
    last_ended = *c;
    last_ended.output = str_copy(c->output);
}

void guarantees_after_command(const struct step *step)
{
    if (step->action->effects & (DEPLOYS | ROLLS_BACK) && !commands_are_running() &&
        last_ended.step == step && guarantees_look(false))
        TELL(after_command, &last_ended);
}

static void log_program(const struct box *b, const char *event)
{
    if (world->verbose && !checks_rows)
        fprintf(stderr, "%9.3f   n%d program %s of %s, release %d, %s\n",
                (double)world->now_ms / 1000, b->machine + 1, b->id, b->does.service,
                (int)b->does.release, event);
}

void guarantees_on_start(const struct box *b)
{
    int stack, role;
    world->trace = hash_bytes(world->trace + (uint64_t)world->now_ms, b->id, strlen(b->id));
    log_program(b, "starts");
    guarantees_on_any_start(b);
    if (b->does.only_once && violates(CHECK_RUNS_ONCE, b->starts == 1, NULL))
        violation("reruns-container", "container %s was started with --rm, and runs again", b->id);
    if (!ended && service_parse(b->does.service, &stack, &role))
        TELL(on_start, b, ON_MACHINE(stack, role, b->machine));
}

void guarantees_on_exit(const struct box *b, int exit_code)
{
    int stack, role;
    log_program(b, "ends");
    if (service_parse(b->does.service, &stack, &role))
        TELL(on_exit, b, ON_MACHINE(stack, role, b->machine), exit_code);
}

bool guarantees_hold_at_rest(bool last)
{
    const bool answers = guarantees_look(true);
    if (!answers && last)
        violation("cluster-stays-down", "no node lists the services");
    if (!answers || (!last && !guarantees_have_settled()))
        return last;
    TELL(at_rest);
    return true;
}
