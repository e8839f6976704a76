/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/import/import_command.h"

#include "base/base.h"
#include "base/os/process.h"
#include "base/os/system.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

enum {
    OUTPUT_MAX = 64 << 20,
};

static atomic_bool interrupted;
static const struct process_limits until_interrupted = {.cancel = &interrupted};

static void on_signal(int number)
{
    (void)number;
    interrupted = true;
}

void import_command_on_interrupt(bool cancel)
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE};
    struct sigaction action = {.sa_handler = cancel ? on_signal : SIG_IGN};
    for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
        sigaction(signals[i], &action, NULL);
    interrupted = false;
}

bool import_command_is_interrupted(void)
{
    return interrupted;
}

void import_command_print(const char *const *command)
{
    for (putchar(' '); *command; command++) {
        putchar(' ');
        for (const char *c = *command; *c; c++)
            printf(isalnum((unsigned char)*c) || strchr("-_=:./,", *c) ? "%c" : "\\%c",
                   iscntrl((unsigned char)*c) ? ' ' : *c);
    }
    putchar('\n');
}

void import_command_add(struct step *step, const char *const *words)
{
    for (; *words; words++) {
        step->words = mem_resize(step->words, step->n + 2, sizeof(*step->words));
        step->words[step->n++] = *words;
        step->words[step->n] = NULL;
    }
}

static struct process describe(const char *const *command, const int *stdio)
{
    static char *own;
    own = own ? own : system_own_binary();
    return (struct process){.argv = command,
                            .program = str_equal(command[0], "wherry") ? own : NULL,
                            .stdio = stdio,
                            .foreground = true};
}

/* Turn the exit status or error @rv of @command into 0 or an error. */
static int outcome(const char *const *command, int rv, struct err *err)
{
    if (interrupted)
        return err_set(err, ERR_CANCELED, "interrupted");
    if (rv == ERR_NOTFOUND)
        return err_set(err, ERR_NOTFOUND, "required program '%s' not found in PATH", command[0]);
    return rv > 0 ? err_set(err, ERR_FAILED, "'%s %s' failed", command[0], command[1]) : rv;
}

/* With @capture, the output goes there instead of to @out. */
static int run(const char *const *command, int in, int out, struct buf *capture, struct err *err)
{
    const int stdio[] = {in, out, PROCESS_INHERIT};
    struct process process = describe(command, stdio);
    struct process_io io = {.out = capture, .max_bytes = OUTPUT_MAX + 1, .close_when_full = true};
    fflush(stdout);
    int rv =
        interrupted ? ERR_CANCELED : process_communicate(&process, &io, &until_interrupted, err);
    return outcome(command, rv, err);
}

int import_command_run(const char *const *command, struct buf *out, struct err *err)
{
    int rv = run(command, PROCESS_INHERIT, PROCESS_INHERIT, out, err);
    if (out && out->len > OUTPUT_MAX)
        return err_set(err, ERR_TOOBIG, "the output of '%s %s' is too large (limit 64 MiB)",
                       command[0], command[1]);
    return rv;
}

int import_command_filter(const char *const *command, int in, int out, struct err *err)
{
    return run(command, in, out, NULL, err);
}

int import_command_run_quietly(const char *const *command, struct err *err)
{
    return run(command, PROCESS_INHERIT, PROCESS_NULL, NULL, err);
}

int import_command_pipe(const char *const *from, const char *const *to, struct err *err)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) < 0)
        return err_errno(err, errno, "create pipe");
    const int stdio[] = {PROCESS_INHERIT, ends[1], PROCESS_INHERIT};
    struct process source = describe(from, stdio);
    fflush(stdout);
    pid_t pid = interrupted ? ERR_CANCELED : process_start(&source, 0, err);
    close(ends[1]);
    int rv = pid < 0 ? outcome(from, pid, err) : run(to, ends[0], PROCESS_NULL, NULL, err);
    close(ends[0]);
    if (pid < 0)
        return rv;
    int status = process_wait(&source, pid, &until_interrupted, rv < 0 ? NULL : err);
    return rv < 0 ? rv : outcome(from, status, err);
}
