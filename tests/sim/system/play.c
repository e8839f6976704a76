/* SPDX-License-Identifier: Apache-2.0 */
#include "coordinator.h"

#include "base/fs/file.h"
#include "guarantees.h"
#include "intent.h"
#include "outage.h"
#include "themes.h"

#include <inttypes.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    BOOT_MS = 500,
    COMMANDS_END_MS = 600000,
    REST_MS = 4000, /* before the first look at a cluster that settles; it doubles */
    REST_MAX_MS = 32000,
    SETTLE_MAX_MS = 400000,
    STOP_MS = 20000,
    LONG_MS = 60000,
    CRASH_POINT_MAX_MS = 15000,
    ROUNDS = 2, /* of wrong calls; sanitizers see more, so real daemons get more */
    REPLAYED_ROUNDS = 12,
};

const struct action settling = {.group = INSPECTING, .text = "", .begin = settle};

static FILE *script;
static bool is_story, is_remote;
static char *tenant_token, *admin_token;

/* The faults that go on. */
static struct lasting {
    const struct step *step;
    int64_t begin_ms, end_ms;
} lasting[STEPS_MAX];
static size_t lasting_n;

void tell(const char *fmt, ...)
{
    va_list args;
    if (!script)
        return;
    va_start(args, fmt);
    vfprintf(script, fmt, args);
    va_end(args);
    fprintf(script, "\n");
    fflush(script);
}

/* --- the cluster ------------------------------------------------------------------------------ */

struct user_command *play_command(int machine, const char *fmt, ...)
{
    char arguments[400];
    va_list args;
    va_start(args, fmt);
    vsnprintf(arguments, sizeof(arguments), fmt, args);
    va_end(args);
    struct user_command *c = user_command_run(machine, "%s", arguments);
    tell("%s", c->line);
    return c;
}

[[noreturn]] static void end_run(void)
{
    outcome->counts.lossy_cuts = world->lossy_cuts;
    outcome->trace = world->trace;
    outcome->counts.simulated_ms = world->now_ms;
    _exit(0);
}

char *must_succeed(struct user_command *c)
{
    if (c->status != 0) {
        violation("manual-fails", "%s: %.200s", c->line, c->output);
        if (!is_story) /* a staged run goes by its exit status */
            _exit(1);
        end_run();
    }
    char *line = str_printf("%.*s", (int)strcspn(c->output, "\n"), c->output);
    user_command_free(c);
    return line;
}

void admit_node(int machine, int via)
{
    cleanup_free char *token = must_succeed(user_command_run(via, "token -q"));
    free(
        must_succeed(play_command(machine, "join 10.0.0.%d --token %s --replace", via + 1, token)));
}

void create_tokens(void)
{
    free(admin_token);
    admin_token = must_succeed(user_command_run(0, "token create -q --role admin"));
    free(tenant_token);
    tenant_token = must_succeed(user_command_run(
        0, "token create -q --role deployer --stack tenant --domain tenant.test tenant"));
}

/* A deploy would take a path that does not exist for a directory of its project. */
static void create_host_paths(void)
{
    FOR_EACH_SERVICE (stack, role)
        for (int machine = 0; machine < NODES; machine++) {
            cleanup_free char *path = placeholders_text(
                "/srv/<volume>", &(struct placeholders){.stack = stack, .service = role});
            cleanup_free char *outside = machine_path(machine, path);
            check(file_mkdirs(outside, 0755, NULL) == 0);
        }
}

static void form_cluster(void)
{
    for (int machine = 0; machine < NODES; machine++) {
        world->machines[machine].has_volumes_disk = true;
        machine_start(machine);
    }
    pass_time(BOOT_MS);
    free(must_succeed(user_command_run(0, "init --encrypt off")));
    for (int machine = 1; machine < NODES; machine++) {
        admit_node(machine, 0);
        free(must_succeed(user_command_run(0, "node label n%d zone=z1", machine + 1)));
    }
    create_tokens();
    pass_time(1000);
}

/* They may do anything, so all that counts afterwards is that no daemon crashes or hangs. */
static void make_wrong_calls(uint64_t seed)
{
    guarantees_end();
    replay("stop_comparing");
    user_command_free(play_command((int)world_below(NODES), "wrong-calls %" PRIu64 " %d", seed,
                                   replay_script ? REPLAYED_ROUNDS : ROUNDS));
    pass_time(REST_MS);
}

static void stop_cluster(void)
{
    guarantees_end();
    for (int machine = 0; machine < NODES; machine++)
        daemon_signal(machine, SIGTERM);
    pass_time(STOP_MS);
    for (int machine = 0; machine < NODES; machine++)
        if (world->processes[machine].pid)
            violation("daemon-never-stops", "n%d runs 20 s after SIGTERM", machine + 1);
}

/* --- time ------------------------------------------------------------------------------------- */

/* End the faults that are due by @by_ms, and return when the next one is. */
static int64_t end_faults(int64_t by_ms)
{
    int64_t next_ms = NEVER;
    for (size_t i = lasting_n; i-- > 0;) {
        if (lasting[i].end_ms > by_ms) {
            next_ms = MIN(next_ms, lasting[i].end_ms);
            continue;
        }
        lasting[i].step->action->end(lasting[i].step);
        outage_end(lasting[i].step);
        outcome->counts.faults++;
        outcome->counts.long_faults += world->now_ms - lasting[i].begin_ms > LONG_MS;
        lasting[i] = lasting[--lasting_n];
    }
    return next_ms;
}

bool faults_are_on(void)
{
    return lasting_n > 0;
}

/* As world_run(), while faults end. The command of a step is freed when it ends. */
static void run_until(int64_t until_ms, const struct user_command *command)
{
    const int64_t life = command ? command->process->life : 0;
    while (world->now_ms < until_ms &&
           (!command || (command->process && command->process->life == life))) {
        const int64_t fault_ms = end_faults(world->now_ms);
        world_run(MIN(until_ms, fault_ms), command);
        for (size_t i = 0; i < outcome->findings_n && is_story; i++)
            if (str_equal(outcome->findings[i].kind, "daemon-crashes")) /* it may do so for ever */
                end_run();
    }
}

void pass_time(int64_t ms)
{
    run_until(world->now_ms + ms, NULL);
}

void settle(const struct step *step)
{
    int64_t begin_ms = world->now_ms;
    (void)step;
    for (size_t i = 0; i < lasting_n; i++)
        begin_ms = MAX(begin_ms, lasting[i].step->endures ? lasting[i].end_ms : 0);
    if (begin_ms > world->now_ms)
        tell("# %g s pass", (double)(begin_ms - world->now_ms) / 1000);
    run_until(begin_ms, NULL);
    tell("# all faults end, and the cluster settles");
    end_faults(NEVER);
    while ((commands_are_running() || daemons_are_stopping()) &&
           world->now_ms < begin_ms + COMMANDS_END_MS)
        pass_time(500);
    if (commands_are_running()) {
        violation("command-never-ends", "a command still runs ten minutes after all faults ended");
        end_run();
    }
    const int64_t end_ms = world->now_ms + SETTLE_MAX_MS;
    for (int64_t rest_ms = REST_MS;; rest_ms = MIN(2 * rest_ms, REST_MAX_MS)) {
        for (int64_t left_ms = rest_ms; left_ms > 0; left_ms -= REST_MS) {
            programs_visit();
            pass_time(REST_MS);
        }
        if (guarantees_hold_at_rest(world->now_ms >= end_ms))
            return;
    }
}

/* --- steps ------------------------------------------------------------------------------------ */

static void put_file(const char *directory, const char *name, const struct buf *text)
{
    cleanup_free char *path = str_printf("%s/%s", directory, name);
    check(file_mkdirs(directory, 0755, NULL) == 0);
    check(file_write_fast(path, text->data, text->len, 0644, NULL) == 0);
}

char *git_push(const char *repository, const char *branch, const char *text)
{
    static int commits;
    cleanup_free char *directory = str_printf(ROOTS "/server/git/%s", repository);
    cleanup_buf struct buf file = BUF_INIT, ref = BUF_INIT;
    char *commit = str_printf("%04d%036d", ++commits, 0);
    buf_puts(&file, str_or_empty(text));
    put_file(directory, commit, &file);
    if (text)
        buf_printf(&ref, "%s%s%s%s", commit, branch ? "\trefs/heads/" : "", str_or_empty(branch),
                   branch ? "\n" : "");
    put_file(directory, branch ? "BRANCHES" : "HEAD", &ref);
    return commit;
}

/* A second branch comes and goes. */
static void push_file(const struct step *s, const struct buf *text)
{
    const char *stack = stack_names[s->about.stack];
    const bool has_branch = s->file.release % 4 != 0;
    cleanup_free char *files =
        str_printf("%s--- .env\nFOR=production\n--- .env.preview\nFOR=preview\n"
                   "--- own.env\nOWNER=production\n--- own.env.preview\nOWNER=preview\n",
                   text->data);
    cleanup_free char *commit = git_push(stack, NULL, files);
    guarantees_on_push(&s->file, commit);
    free(git_push(stack, "try/it", has_branch ? files : NULL));
    tell("n%d$ git commit -a -m 'Release %d' && git push origin main %s:try/it", s->machine + 1,
         s->file.release, has_branch ? "main" : "");
}

/* Each release of a service changes a file in its directory, which its program also edits. */
static void write_notes(const struct stack_file *file, const char *project)
{
    for (int role = 0; role < SERVICES; role++) {
        const struct service_file *s = &file->services[role];
        cleanup_free char *directory = str_printf("%s/%s", project, service_names[role]);
        cleanup_buf struct buf text = BUF_INIT;
        buf_printf(&text, "release %d\n", s->release);
        if (s->present && s->storage == PROJECT)
            put_file(directory, NOTES, &text);
    }
}

/* Returns its directory, which the caller frees. */
static char *write_file(const struct step *s)
{
    char *directory = str_printf("/root/%s", stack_names[s->about.stack]);
    cleanup_free char *outside = machine_path(s->machine, directory);
    cleanup_buf struct buf text = BUF_INIT;
    stack_write(&s->file, &text);
    put_file(outside, "compose.yaml", &text);
    tell("n%d$ cat >compose.yaml <<END\n%sEND", s->machine + 1, text.data);
    replay("write_file %d %s <<'END'\n%sEND", s->machine + 1, directory, text.data);
    if (is_remote)
        write_notes(&s->file, outside);
    if (s->action->group == GIT)
        push_file(s, &text);
    return directory;
}

static struct user_command *start(const struct step *s, const char *directory, const char *text)
{
    cleanup_buf struct buf arguments = BUF_INIT;
    const bool is_tenant = s->trespasses || s->action->group == TRESPASSING ||
                           (s->about.stack == TENANT && s->action->effects & TENANTS);
    if (str_starts(text, "browser ") || s->action->group == TRESPASSING) {
        const int len = (int)strcspn(text, " ");
        buf_printf(&arguments, "%.*s %s", len, text, is_tenant ? tenant_token : admin_token);
        text += len;
    } else if (is_tenant || (is_remote && s->action->effects & WITH_FILE)) {
        buf_printf(&arguments, "-H 10.0.0.%d --token %s ", s->machine + 1,
                   is_tenant ? tenant_token : admin_token);
    }
    placeholders_fill(text, &s->about, &arguments);
    struct user_command *c = user_command_start(s->machine, directory, arguments.data);
    tell("%s", c->line);
    return c;
}

static struct user_command *run_plan(const struct step *s, const char *directory)
{
    struct user_command *plan =
        start(s, directory,
              s->file.is_partial                   ? PLAN_ARGUMENTS " --service <name>"
              : strstr(s->action->text, "--prune") ? PLAN_ARGUMENTS " --prune"
                                                   : PLAN_ARGUMENTS);
    run_until(NEVER, plan);
    return plan;
}

struct user_command *play_plan_again(const struct step *deploy)
{
    cleanup_free char *directory = write_file(deploy);
    return run_plan(deploy, directory);
}

static void run_command(const struct step *s)
{
    cleanup_free char *directory = s->action->effects & WITH_FILE ? write_file(s) : str_copy("/");
    if (s->plans) {
        struct user_command *plan = run_plan(s, directory);
        guarantees_on_plan(s, plan);
        user_command_free(plan);
    }
    struct user_command *c = start(s, directory, s->action->text);
    c->step = s;
    if (s->dies_ms) {
        c->dies_ms = world->now_ms + s->dies_ms;
        tell("# that command is killed after %d ms", s->dies_ms);
    }
    if (!s->waits) {
        tell("# nobody waits for that command");
        return;
    }
    run_until(world->now_ms + COMMANDS_END_MS, c);
    guarantees_after_command(s);
}

static void begin_fault(const struct step *s)
{
    cleanup_buf struct buf text = BUF_INIT;
    placeholders_fill(s->action->text, &s->about, &text);
    if (s->action->end)
        tell("# %s for %g s", text.data, s->lasts_ms / 1000.0);
    else if (text.len > 0)
        tell("# %s", text.data);
    if (s->action->end)
        outage_begin(s);
    s->action->begin(s);
    if (s->action->end)
        lasting[lasting_n++] = (struct lasting){s, world->now_ms, world->now_ms + s->lasts_ms};
    else
        permit_end(s, world->now_ms);
}

/* Returns false if all commands have ended before the daemons have reached @n crash points. */
static bool await_crash_point(int n)
{
    const int64_t end_ms = world->now_ms + CRASH_POINT_MAX_MS;
    world->crash_points_left = n;
    while (world->crash_points_left > 0 && commands_are_running() && world->now_ms < end_ms)
        pass_time(CRASH_POINT_MS);
    const bool is_reached = world->crash_points_left == 0;
    world->crash_points_left = 0;
    outcome->counts.crash_points += is_reached;
    return is_reached;
}

void play_step(const struct step *drawn)
{
    static struct step played[2 * STEPS_MAX];
    struct step *s = &played[outcome->counts.operations];
    *s = *drawn;
    const bool is_at_point = s->crash_point && await_crash_point(s->crash_point);
    s->is_blind |= is_at_point;
    if (s->action->group != INSPECTING && !is_at_point)
        guarantees_look(false);
    if (!intent_choose(s) || (!s->action->begin && !world->machines[s->machine].powered))
        return;
    s->about.node = is_at_point ? world->crash_machine : s->about.node;
    outcome->counts.operations++;
    if (s->action->group != DISASTERS)
        guarantees_on_step(s);
    if (s->action->begin)
        begin_fault(s);
    else
        run_command(s);
    if (s->pause_ms)
        tell("# %g s pass", s->pause_ms / 1000.0);
    pass_time(s->pause_ms);
}

void play(const struct story *story, FILE *to, bool verbose)
{
    world_create(story->seed);
    world->verbose = verbose;
    is_story = true;
    is_remote = story->is_remote;
    programs_have_trees = story->has_trees;
    machines_create(NODES);
    if (story->has_host_paths)
        create_host_paths();
    form_cluster();
    world->has_reflinks = story->has_reflinks;
    for (int machine = 0; machine < NODES; machine++)
        world->machines[machine].sync_ms = story->sync_ms;
    script = to;
    tell("# the theme is %s", theme_of(story->seed)->name);
    for (size_t i = 0; i < story->n; i++)
        play_step(&story->steps[i]);
    settle(NULL);
    if (story->ends_with_wrong_calls)
        make_wrong_calls(story->seed);
    stop_cluster();
    end_run();
}
