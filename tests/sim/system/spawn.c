/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of fork() and exec(). A daemon's only children are commands of wherry, which deploy from
 * git or from the web UI. The coordinator starts them (children.c).
 */
#include "world.h"

#include "base/fs/file.h"
#include "base/os/process.h"
#include "base/sandbox/sandbox.h"

#include <sched.h>
#include <signal.h>
#include <sys/mount.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    OUTPUT_MAX = 1 << 20,
    POLL_MS = 50,
    FIRST_PID = 1 << 24, /* beyond those of the kernel, so that kill() reaches nobody */
};

static struct child *prepare_child(const struct process *p, struct err *err)
{
    if (!str_equal(p->argv[0], "wherry") && !str_equal(p->argv[0], "/proc/self/exe")) {
        err_set(err, ERR_NOTFOUND, "%s is not installed", p->argv[0]);
        return NULL;
    }
    /* It forks, which a modelled process cannot. */
    if (str_equal(p->argv[1], "template-job")) {
        err_set(err, ERR_UNSUPPORTED, "the simulation has no template catalog");
        return NULL;
    }
    struct child *c = world->children;
    while (c->state != CHILD_NONE)
        if (++c == world->children + CHILDREN) {
            c = world->children;
            fiber_sleep(POLL_MS);
        }
    *c = (struct child){.state = CHILD_WANTED, .machine = me->machine, .life = me->life};
    snprintf(c->directory, sizeof(c->directory), "/tmp/child-%d", (int)(c - world->children));
    check(str_fill(c->command, sizeof(c->command), p->argv[1]));
    check(file_remove_tree(c->directory, err) == 0 && file_mkdirs(c->directory, 0755, err) == 0);
    world->children_changed = true;
    return c;
}

static void cancel_child(struct child *c)
{
    if (c->state != CHILD_RUNNING)
        return;
    c->state = CHILD_CANCELED;
    world->children_changed = true;
}

static bool alarm_has_rung(const struct child *c)
{
    return c->alarm_ms && world->now_ms >= c->alarm_ms;
}

int process_communicate(const struct process *p, const struct process_io *io,
                        const struct process_limits *limits, struct err *err)
{
    struct child *c = prepare_child(p, err);
    if (!c)
        return ERR_NOTFOUND;
    cleanup_free char *input = str_printf("%s/fd0", c->directory);
    cleanup_free char *output = str_printf("%s/fd1", c->directory);
    check(file_write_fast(input, io->input->data, io->input->len, 0600, err) == 0);
    check(file_write_fast(output, "", 0, 0600, err) == 0);
    const int64_t end_ms = limits->timeout_ms ? world->now_ms + limits->timeout_ms : INT64_MAX;
    for (; c->state != CHILD_ENDED; fiber_sleep(POLL_MS))
        if (atomic_load(limits->cancel) || world->now_ms >= end_ms || alarm_has_rung(c))
            cancel_child(c);
    file_read(output, OUTPUT_MAX, io->out, NULL);
    c->state = CHILD_NONE;
    if (atomic_load(limits->cancel))
        return err_set(err, ERR_CANCELED, "canceled");
    if (world->now_ms >= end_ms)
        return err_set(err, ERR_TIMEOUT, "%s did not exit in time", p->argv[0]);
    return alarm_has_rung(c) ? 128 + SIGALRM : c->status;
}

pid_t process_start(const struct process *p, int detached, struct err *err)
{
    const int first_kept = STDERR_FILENO + 1;
    const struct child *c = prepare_child(p, err);
    if (!c)
        return ERR_NOTFOUND;
    check(!detached);
    for (int i = STDOUT_FILENO; i < first_kept + (int)p->keep_n; i++) {
        const int fd = i < first_kept ? p->stdio[i] : p->keep_fds[i - first_kept];
        cleanup_free char *file = str_printf("/.proc/%d/fd/%d", (int)getpid(), fd);
        cleanup_free char *name = str_printf("%s/fd%d", c->directory, i);
        check(symlink(file, name) == 0);
    }
    return FIRST_PID + (pid_t)(c - world->children);
}

/* A daemon blocks here only for a child that it has killed. */
pid_t waitpid(pid_t pid, int *ret_status, int options)
{
    if (pid < FIRST_PID)
        return (pid_t)syscall(SYS_wait4, pid, ret_status, options, NULL);
    struct child *c = &world->children[pid - FIRST_PID];
    for (; c->state != CHILD_ENDED; fiber_sleep(1)) {
        if (alarm_has_rung(c))
            cancel_child(c);
        if (options & WNOHANG)
            return 0;
        cancel_child(c);
    }
    c->state = CHILD_NONE;
    if (ret_status)
        *ret_status = W_EXITCODE(c->status, 0);
    return pid;
}

/* --- in the child ----------------------------------------------------------------------------- */

/* By the simulated clock. Commands that a user types set none. */
unsigned alarm(unsigned seconds)
{
    for (struct child *c = world->children; c < world->children + CHILDREN; c++) {
        if (c->state != CHILD_RUNNING || c->process != me)
            continue;
        const int64_t left_ms = c->alarm_ms ? c->alarm_ms - world->now_ms : 0;
        c->alarm_ms = seconds ? world->now_ms + INT64_C(1000) * seconds : 0;
        return left_ms > 0 ? (unsigned)((left_ms + 999) / 1000) : 0;
    }
    return 0;
}

int sandbox_enter(const struct sandbox *box, struct err *err)
{
    check(file_mkdirs("/tmp/sandbox", 0755, err) == 0 && unshare(CLONE_NEWNS) == 0);
    check(mount("tmpfs", "/tmp/sandbox", "tmpfs", 0, NULL) == 0 && chdir("/tmp/sandbox") == 0);
    (void)box;
    return 0;
}

int sandbox_set_limits(const struct sandbox_limits *limits, struct err *err)
{
    (void)limits, (void)err;
    return 0;
}

int sandbox_drop_rights(const struct sandbox_rights *rights, struct err *err)
{
    (void)rights, (void)err;
    return 0;
}
