/* SPDX-License-Identifier: Apache-2.0 */
#include "coordinator.h"

#include "base/fs/file.h"
#include "census.h"
#include "guarantees.h"

#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/param.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    PATIENCE_MS = 50,  /* real time, after which we look whether a process has died */
    STUCK_MS = 120000, /* real time, after which its turn is a loop without end */
    RESTART_MS = 1000, /* of a daemon that has ended by itself, as under systemd */
    OUTPUT_MAX = 1 << 20,
    ARGUMENTS_MAX = 24,
    ID_MIN = 32,
    GIVEN_FILES_MAX = 6,
    COMMAND_MAX_MS = 600000,
};

static struct user_command typed[2 * PROCESSES];
static struct user_command *command_of[PROCESSES];
static int64_t restart_ms[MACHINES]; /* 0: its daemon does not start by itself */
static bool signalled[MACHINES];
static int64_t lives;

/* The commands that are not wherry's. */
static const struct pseudo_command {
    const char *prefix;
    int (*main)(int argc, char **argv);
    bool is_replayed;
} pseudo_commands[] = {
    {"docker ", docker_main, true},
    {"wrong-calls ", wrong_calls_main, true},
    {"browser ", browser_main, false},
    {"census", census_main, false},
    {"tenant-calls ", tenant_calls_main, false},
};

static const struct pseudo_command *pseudo_command_of(const char *arguments)
{
    for (size_t i = 0; i < ARRAY_SIZE(pseudo_commands); i++)
        if (str_starts(arguments, pseudo_commands[i].prefix))
            return &pseudo_commands[i];
    return NULL;
}

/* --- processes -------------------------------------------------------------------------------- */

static void on_exit_called(int status, void *arg)
{
    (void)arg;
    process_exit(status);
}

static bool is_child_directory(const char *directory)
{
    return str_starts(directory, "/tmp/child-");
}

/* Those that a daemon has put into the directory of its child (spawn.c). */
static void open_given_files(void)
{
    for (int wanted = 0; wanted < GIVEN_FILES_MAX; wanted++) {
        cleanup_free char *name = str_printf("fd%d", wanted);
        const int fd = open(name, O_RDWR | O_APPEND);
        if (fd >= 0 && fd != wanted)
            check(dup2(fd, wanted) == wanted && close(fd) == 0);
    }
}

[[noreturn]] static void be_process(struct sim_process *p, const char *directory,
                                    const char *output, const char *arguments)
{
    cleanup_free char *root = machine_path(p->machine, "");
    char *words[ARGUMENTS_MAX + 2] = {"wherry"};
    int n = 1;
    dup2(open("/dev/null", O_RDONLY), STDIN_FILENO);
    if (output) {
        dup2(open(output, O_WRONLY | O_CREAT | O_TRUNC | O_APPEND, 0600), STDOUT_FILENO);
        dup2(STDOUT_FILENO, STDERR_FILENO);
    }
    close_range(STDERR_FILENO + 1, ~0U, 0);
    check(chroot(root) == 0 && chdir(directory) == 0);
    clearenv();
    setenv("HOME", "/root", 1);
    if (is_child_directory(directory))
        open_given_files();
    for (char *rest = str_copy(arguments); rest && *rest; n++) {
        const bool quoted = *rest == '\'';
        check(n <= ARGUMENTS_MAX);
        rest += quoted;
        words[n] = strsep(&rest, quoted ? "'" : " ");
        rest += quoted && *rest == ' ';
    }
    me = p;
    turn_take(&me->turn, 0);
    on_exit(on_exit_called, NULL);
    libc_begin();
    const struct pseudo_command *pseudo = pseudo_command_of(arguments);
    process_exit(pseudo ? pseudo->main(n - 1, words + 1) : wherry_main(n, words));
}

static void spawn(struct sim_process *p, int machine, const char *directory, const char *output,
                  const char *arguments)
{
    queue_clear(&p->inbox);
    *p = (struct sim_process){.life = ++lives, .machine = machine, .wake_ms = world->now_ms};
    fflush(NULL);
    const pid_t coordinator = getpid(), pid = fork();
    check(pid >= 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (getppid() != coordinator) /* the run has ended already */
            _exit(1);
        be_process(p, directory, output, arguments);
    }
    p->pid = pid;
}

static char *output_path(const struct sim_process *p)
{
    return str_printf(ROOTS "/output-%d", (int)(p - world->processes));
}

/* A long word may be a token or an id that a later command uses. */
static void replay_end(const struct user_command *c, int status)
{
    const size_t len = strspn(c->output, "abcdefghijklmnopqrstuvwxyz0123456789-");
    const bool is_word = len >= ID_MIN && str_equal(c->output + len, "\n");
    const int place = (int)(c->process - world->processes);
    if (!c->is_replayed)
        return;
    if (status == 128 + SIGKILL)
        replay("kill_command %d", place);
    replay("command_has_ended %d %d %.*s", place, status, is_word ? (int)len : 0, c->output);
}

static void on_command_ended(struct user_command *c, int status)
{
    cleanup_free char *path = output_path(c->process);
    struct buf output = BUF_INIT;
    file_read(path, OUTPUT_MAX, &output, NULL);
    c->output = buf_take(&output);
    replay_end(c, status);
    c->process = NULL;
    c->status = status;
    world->trace =
        hash_bytes(world->trace, &world->now_ms, sizeof(world->now_ms)) + (unsigned)status;
    if (world->verbose)
        fprintf(stderr, "%9.3f %s: exit status %d\n%s", (double)world->now_ms / 1000, c->line,
                status, c->output);
    if (status > 128 && status != 128 + SIGKILL)
        violation("command-crashes", "'%s' ended with signal %d", c->line, status - 128);
    world->children_changed = true;
    if (c->step) {
        guarantees_on_command(c);
        user_command_free(c);
    }
}

static void on_daemon_ended(int machine, int status)
{
    world->machines[machine].takes_calls = world->machines[machine].takes_remote_calls = false;
    world->children_changed = true;
    for (struct box *b = world->boxes; b < world->boxes + world->boxes_n; b++)
        if (b->machine == machine && b->guard) {
            b->guard = 0;
            b->paused = false;
        }
    wires_on_down(machine, !world->machines[machine].powered);
    for (int i = MACHINES; i < PROCESSES; i++)
        world->processes[i].poked = true;
    if (status != EXIT_AGAIN && status != 0 && status != 128 + SIGKILL)
        violation("daemon-crashes", "the daemon of n%d ended with status %d", machine + 1, status);
    if (status == EXIT_AGAIN && signalled[machine])
        violation("daemon-never-stops", "n%d restarts itself after SIGTERM", machine + 1);
    if (signalled[machine])
        replay("daemon_has_ended %d", machine + 1);
    restart_ms[machine] = signalled[machine] ? 0 : world->now_ms + RESTART_MS;
}

/* @p has exited, or is about to. */
static void reap(struct sim_process *p)
{
    const int index = (int)(p - world->processes);
    int status;
    check(waitpid(p->pid, &status, 0) == p->pid);
    p->pid = 0;
    status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    if (index < MACHINES)
        on_daemon_ended(index, status);
    else
        on_command_ended(command_of[index], status);
}

static void kill_now(struct sim_process *p)
{
    kill(p->pid, SIGKILL);
    reap(p);
}

static bool has_died(const struct sim_process *p)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)p->pid, &info, WEXITED | WNOHANG | WNOWAIT) == 0 && info.si_pid != 0;
}

/* The processes pass it on among themselves. */
static void give_turn(struct sim_process *first)
{
    int64_t stuck_ms = 0, then_ms = -1;
    turn_give(&first->turn);
    while (!turn_take(&world->turn, PATIENCE_MS)) {
        struct sim_process *p = world->running;
        if (has_died(p)) {
            p->exited = true;
            turn_give(&world->turn);
        }
        stuck_ms = world->now_ms == then_ms ? stuck_ms + PATIENCE_MS : 0;
        then_ms = world->now_ms;
        if (stuck_ms == STUCK_MS)
            kill(p->pid, SIGABRT);
        if (stuck_ms == INT64_C(2) * STUCK_MS) { /* that signal may be blocked */
            violation("daemon-hangs", "a process on n%d never ends its turn", p->machine + 1);
            kill(p->pid, SIGKILL);
        }
    }
    if (world->running->exited)
        reap(world->running);
}

/* --- daemons ---------------------------------------------------------------------------------- */

void daemon_start(int machine)
{
    cleanup_free char *arguments = str_printf(
        "node --name n%d --address 10.0.0.%d --no-discovery --http unix:" HTTP_SOCKET " %s",
        machine + 1, machine + 1, str_or_empty(world->machines[machine].options));
    signalled[machine] = false;
    restart_ms[machine] = 0;
    if (world->processes[machine].pid)
        return;
    replay("start_daemon %d", machine + 1);
    spawn(&world->processes[machine], machine, "/", NULL, arguments);
}

static int64_t signalled_life[MACHINES];

bool daemons_are_stopping(void)
{
    for (int machine = 0; machine < MACHINES; machine++)
        if (world->processes[machine].pid &&
            world->processes[machine].life == signalled_life[machine])
            return true;
    return false;
}

/* A daemon opens its socket a moment before it sets its handlers. */
static bool has_handler(const struct sim_process *p, int signal)
{
    static const char mark[] = "\nSigCgt:";
    cleanup_free char *path = str_printf("/proc/%d/status", (int)p->pid);
    cleanup_buf struct buf status = BUF_INIT;
    check(file_read(path, OUTPUT_MAX, &status, NULL) == 0);
    const char *caught = strstr(status.data, mark);
    check(caught);
    return strtoull(caught + strlen(mark), NULL, 16) >> (signal - 1) & 1;
}

void daemon_signal(int machine, int signal)
{
    struct sim_process *p = &world->processes[machine];
    signalled[machine] = true;
    restart_ms[machine] = 0;
    if (!p->pid)
        return;
    replay("signal_daemon %d %d", machine + 1, signal);
    /* Without a handler the signal kills it, which is no crash. */
    if (signal == SIGKILL || !world->machines[machine].takes_calls || !has_handler(p, signal)) {
        kill_now(p);
        return;
    }
    signalled_life[machine] = p->life;
    kill(p->pid, signal);
    p->poked = true;
}

void processes_on_power_cut(int machine)
{
    daemon_signal(machine, SIGKILL);
    for (struct sim_process *p = world->processes + MACHINES; p < world->processes + PROCESSES; p++)
        if (p->pid && p->machine == machine)
            kill_now(p);
}

/* --- commands --------------------------------------------------------------------------------- */

static struct sim_process *free_place(void)
{
    for (struct sim_process *p = world->processes + MACHINES; p < world->processes + PROCESSES; p++)
        if (!p->pid)
            return p;
    return NULL;
}

bool user_command_has_room(void)
{
    return free_place();
}

static void describe(struct user_command *c, int machine, const char *arguments)
{
    const char *token = strstr(arguments, "wherry1-");
    snprintf(c->line, sizeof(c->line), "n%d$ %s%.*s%s%s", machine + 1,
             pseudo_command_of(arguments) ? "" : "wherry ",
             token ? (int)(token - arguments) : (int)strlen(arguments), arguments,
             token ? "$TOKEN" : "", token ? token + strcspn(token, " ") : "");
}

struct user_command *user_command_start(int machine, const char *directory, const char *arguments)
{
    while (!user_command_has_room())
        world_run(world->now_ms + 1000, NULL);
    struct user_command *c = typed;
    while (c->in_use)
        check(++c < typed + ARRAY_SIZE(typed));
    *c = (struct user_command){.process = free_place(), .dies_ms = NEVER, .in_use = true};
    c->is_child = is_child_directory(directory) || str_starts(arguments, "census");
    describe(c, machine, arguments);
    cleanup_free char *output = output_path(c->process);
    command_of[c->process - world->processes] = c;
    outcome->counts.commands += !c->is_child;
    const struct pseudo_command *pseudo = pseudo_command_of(arguments);
    c->is_replayed = pseudo ? pseudo->is_replayed : !c->is_child;
    if (c->is_replayed)
        replay("begin_command %d %d %s '%s'", (int)(c->process - world->processes), machine + 1,
               directory, arguments);
    spawn(c->process, machine, directory, output, arguments);
    return c;
}

void user_command_free(struct user_command *command)
{
    check(!command->process);
    free(steal(&command->output));
    command->in_use = false;
}

bool commands_are_running(void)
{
    for (size_t i = 0; i < ARRAY_SIZE(typed); i++)
        if (typed[i].process && !typed[i].is_child)
            return true;
    return false;
}

struct user_command *user_command_run(int machine, const char *fmt, ...)
{
    char arguments[400];
    va_list args;
    va_start(args, fmt);
    vsnprintf(arguments, sizeof(arguments), fmt, args);
    va_end(args);
    struct user_command *c = user_command_start(machine, "/", arguments);
    c->dies_ms = world->now_ms + COMMAND_MAX_MS;
    world_run(NEVER, c);
    return c;
}

/* --- the clock -------------------------------------------------------------------------------- */

/* Returns when the next daemon starts or the next command is killed. */
static int64_t step_fates(void)
{
    int64_t next_ms = NEVER;
    for (int machine = 0; machine < MACHINES; machine++) {
        if (restart_ms[machine] && restart_ms[machine] <= world->now_ms)
            daemon_start(machine);
        else if (restart_ms[machine])
            next_ms = MIN(next_ms, restart_ms[machine]);
    }
    for (struct user_command *c = typed; c < typed + ARRAY_SIZE(typed); c++) {
        if (c->process && c->dies_ms <= world->now_ms)
            kill_now(c->process);
        else if (c->process)
            next_ms = MIN(next_ms, c->dies_ms);
    }
    return next_ms;
}

/* Returns when the coordinator next has something to do. */
static int64_t step_all(void)
{
    int64_t (*const steps[])(void) = {step_fates, programs_step, mirrors_step, wires_step};
    int64_t next_ms = NEVER;
    children_step();
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        const int64_t due_ms = steps[i]();
        next_ms = MIN(next_ms, due_ms);
    }
    return next_ms;
}

void world_run(int64_t until_ms, const struct user_command *command)
{
    const int64_t life = command && command->process ? command->process->life : 0;
    for (;;) {
        const int64_t next_ms = step_all();
        if (command && (!command->process || command->process->life != life))
            return;
        world->coordinator_ms = MIN(next_ms, until_ms);
        struct sim_process *next = world_next();
        if (next)
            give_turn(next);
        else if (!world_has_changed() && world->now_ms >= until_ms)
            return;
        else if (!world_has_changed())
            world->now_ms = MAX(world->now_ms, world->coordinator_ms);
    }
}
