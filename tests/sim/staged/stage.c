/* SPDX-License-Identifier: Apache-2.0 */
#include "stage.h"

#include "base/fs/file.h"

#include <fcntl.h>
#include <regex.h>
#include <signal.h>
#include <stdarg.h>
#include <sys/param.h>
#include <unistd.h>

enum {
    BOOT_MS = 500,
    MOMENT_MS = 250,
    COMMAND_MAX_MS = 600000,
    VOTERS_MAX = 5,
    TRANSCRIPT_MAX = 16 << 20,
};

/* Declares @text, from the format and the arguments of the calling function. */
#define FORMAT_INTO(text, fmt)                                                                     \
    cleanup_free char *(text) = NULL;                                                              \
    va_list args;                                                                                  \
    va_start(args, fmt);                                                                           \
    check(vasprintf(&(text), fmt, args) >= 0);                                                     \
    va_end(args)

void stage_play(void (*run)(void), uint64_t seed, int fd)
{
    static struct outcome found;
    outcome = &found;
    check(fcntl(fd, F_SETFL, O_APPEND) == 0 && dup2(fd, STDERR_FILENO) >= 0);
    world_create(seed);
    world->verbose = true;
    machines_create(MACHINES);
    guarantees_end();
    guarantees_check_rows();
    run();
    if (found.findings_n > 0)
        stage_fail("%s", found.findings[0].text);
    _exit(0);
}

/* --- checks ----------------------------------------------------------------------------------- */

void stage_fail(const char *fmt, ...)
{
    FORMAT_INTO(text, fmt);
    fprintf(stderr, "%9.3f FAILED %s\n", (double)world->now_ms / 1000, text);
    _exit(1);
}

void stage_wait(int64_t end_ms, const char *file, int line, const char *condition)
{
    if (world->now_ms >= end_ms)
        stage_fail("%s:%d: waited in vain for %s", file, line, condition);
    pass_time(MOMENT_MS);
}

int lines(const char *text, const char *fmt, ...)
{
    FORMAT_INTO(pattern, fmt);
    cleanup_free char *copy = str_copy(text);
    regex_t regex;
    int n = 0;
    check(regcomp(&regex, pattern, REG_EXTENDED | REG_NOSUB) == 0);
    for (char *rest = copy; rest && *rest;)
        n += regexec(&regex, strsep(&rest, "\n"), 0, NULL, 0) == 0;
    regfree(&regex);
    return n;
}

const char *transcript(void)
{
    static struct buf text;
    buf_reset(&text);
    check(file_read("/proc/self/fd/2", TRANSCRIPT_MAX, &text, NULL) == 0);
    return str_or_empty(text.data);
}

void await_daemon_failure(int machine, int status)
{
    within(20, !world->processes[machine].pid);
    expect(outcome->findings_n == 1 &&
           lines(outcome->findings[0].text, "n%d ended with status %d$", machine + 1, status));
    outcome->findings_n = 0;
}

/* --- the cluster ------------------------------------------------------------------------------ */

void start_and_join(int machine, int via)
{
    machine_start(machine);
    pass_time(BOOT_MS);
    const char *token = succeeds(via, "token -q");
    succeeds(machine, "join 10.0.0.%d --token %.*s", via + 1, (int)strcspn(token, "\n"), token);
}

void form_cluster_of(int n)
{
    const int voters = MIN(n - (n + 1) % 2, VOTERS_MAX); /* an odd number */
    machine_start(N1);
    pass_time(BOOT_MS);
    succeeds(N1, "init --encrypt off");
    for (int machine = N2; machine < n; machine++)
        start_and_join(machine, N1);
    within(30, lines(succeeds(N1, "node ls --format {status}:{votes}"), "^up:true$") == voters);
}

int leading_machine(int asked)
{
    static const char mark[] = "true:n";
    const char *found;
    within(30, (found = strstr(wherry(asked, "node ls --format {leader}:{name}")->output, mark)));
    return found[sizeof(mark) - 1] - '1';
}

/* --- commands --------------------------------------------------------------------------------- */

void compose(const char *directory, const char *fmt, ...)
{
    FORMAT_INTO(text, fmt);
    cleanup_free char *inside = str_printf("/root/%s", directory);
    for (int machine = 0; machine < MACHINES; machine++) {
        cleanup_free char *outside = machine_path(machine, inside);
        cleanup_free char *path = str_printf("%s/compose.yaml", outside);
        check(file_mkdirs(outside, 0755, NULL) == 0);
        check(file_write_fast(path, text, strlen(text), 0644, NULL) == 0);
    }
}

struct user_command *wherry_start(int machine, const char *fmt, ...)
{
    FORMAT_INTO(arguments, fmt);
    if (!world->machines[machine].powered)
        stage_fail("n%d is off, and cannot run '%s'", machine + 1, arguments);
    struct user_command *command = user_command_start(machine, "/root", arguments);
    command->dies_ms = world->now_ms + COMMAND_MAX_MS;
    return command;
}

const struct user_command *wherry_await(struct user_command *command)
{
    if (command->process)
        world_run(NEVER, command);
    struct user_command *kept = mem_copy(command, sizeof(*command));
    command->output = NULL;
    user_command_free(command);
    if (kept->status > 128 && kept->status != 128 + SIGKILL)
        stage_fail("that command has crashed");
    return kept;
}

const struct user_command *wherry(int machine, const char *fmt, ...)
{
    FORMAT_INTO(arguments, fmt);
    return wherry_await(wherry_start(machine, "%s", arguments));
}

const char *exits(int status, int machine, const char *fmt, ...)
{
    FORMAT_INTO(arguments, fmt);
    const struct user_command *command = wherry(machine, "%s", arguments);
    if (command->status != status)
        stage_fail("that command must exit with %d", status);
    return command->output;
}

/* --- programs --------------------------------------------------------------------------------- */

int running(const char *service)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running(service, b));)
        n++;
    return n;
}

int serving(const char *service)
{
    int n = 0;
    for (const struct box *b = NULL; (b = next_running(service, b));)
        n += b->serves;
    return n;
}
