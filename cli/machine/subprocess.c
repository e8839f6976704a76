/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/machine/subprocess.h"

#include "base/base.h"
#include "base/clock.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    OUTPUT_MAX = 1 << 20,
    RUN_MS = 30 * 60 * 1000,
    POLL_MS = 50,
    STREAMS = 3,
};

/* Its first @n standard streams are sockets, which can be written without a SIGPIPE. */
static int spawn(const char *const *argv, int n, int *ret_fds, pid_t *ret_pid, struct err *err)
{
    posix_spawn_file_actions_t actions;
    int pairs[STREAMS][2], made = 0;
    posix_spawn_file_actions_init(&actions);
    for (; made < n && socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pairs[made]) == 0; made++)
        posix_spawn_file_actions_adddup2(&actions, pairs[made][1], made);
    int failure =
        made < n ? EMFILE
                 : posix_spawnp(ret_pid, argv[0], &actions, NULL, (char *const *)argv, environ);
    posix_spawn_file_actions_destroy(&actions);
    for (int i = 0; i < made; i++) {
        close(pairs[i][1]);
        if (failure)
            close(pairs[i][0]);
        else
            ret_fds[i] = pairs[i][0];
    }
    if (failure == ENOENT)
        return err_set(err, ERR_NOTFOUND, "'%s' is not installed on this machine", argv[0]);
    return failure ? err_errno(err, failure, "run %s", argv[0]) : 0;
}

static void feed(int *fd, const struct buf *input, size_t *sent)
{
    if (*fd < 0)
        return;
    ssize_t n = send(*fd, str_or_empty(input->data) + *sent, input->len - *sent,
                     MSG_DONTWAIT | MSG_NOSIGNAL);
    *sent += n > 0 ? (size_t)n : 0;
    if (*sent == input->len || (n < 0 && errno != EAGAIN))
        close(steal_fd(fd));
}

static void collect(int *fd, struct buf *into)
{
    char piece[1 << 14];
    while (*fd >= 0) {
        ssize_t n = recv(*fd, piece, sizeof(piece), MSG_DONTWAIT);
        if (n < 0 && errno == EAGAIN)
            return;
        if (n <= 0 || into->len >= OUTPUT_MAX)
            close(steal_fd(fd));
        else
            buf_append(into, piece, (size_t)n);
    }
}

int subprocess_run(struct subprocess *child, struct err *err)
{
    int fds[STREAMS] = {-1, -1, -1}, status = 0;
    int64_t end_ms = clock_boot_ms() + RUN_MS;
    size_t sent = 0;
    pid_t pid = 0;
    if (spawn(child->argv, STREAMS, fds, &pid, err) < 0)
        return err->code;
    /* Not until the streams end: a jump host's ssh stays behind and keeps one open. */
    for (bool ended = false; !ended;) {
        struct pollfd wanted[] = {{fds[0], POLLOUT, 0}, {fds[1], POLLIN, 0}, {fds[2], POLLIN, 0}};
        poll(wanted, STREAMS, fds[1] < 0 ? 2 : POLL_MS);
        ended = waitpid(pid, &status, WNOHANG) != 0;
        feed(&fds[0], &child->input, &sent);
        collect(&fds[1], &child->out);
        collect(&fds[2], &child->errors);
        if (!ended && clock_boot_ms() > end_ms)
            kill(pid, SIGKILL);
    }
    for (int i = 0; i < STREAMS; i++)
        cleanup_close_fn(&fds[i]);
    if (WIFSIGNALED(status) && clock_boot_ms() > end_ms)
        return err_set(err, ERR_TIMEOUT, "%s was not done after half an hour", child->argv[0]);
    child->status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return 0;
}

void subprocess_release(struct subprocess *child)
{
    if (child->input.data)
        explicit_bzero(child->input.data, child->input.len);
    buf_release(&child->input);
    buf_release(&child->out);
    buf_release(&child->errors);
}

int scratch_init(struct scratch *scratch, struct err *err)
{
    static const char sweep[] =
        "trap '' HUP INT TERM; exec >/dev/null 2>&1; read -r _\n"
        "for s in \"$0\"/ssh.*; do [ -S \"$s\" ] && ssh -S \"$s\" -O exit machine; done\n"
        "chmod -R u+rwX \"$0\"; rm -rf \"$0\"";
    const char *parent = getenv("TMPDIR");
    cleanup_free char *path =
        str_printf("%s/wherry.XXXXXX", parent && *parent == '/' ? parent : "/var/tmp");
    if (!mkdtemp(path))
        return err_errno(err, errno, "make a folder like %.150s (TMPDIR says where)", path);
    if (spawn(LIST("/bin/sh", "-c", sweep, path), 1, &scratch->fd, &scratch->pid, err) < 0) {
        rmdir(path);
        return err->code;
    }
    scratch->path = steal(&path);
    return 0;
}

void scratch_release(struct scratch *scratch)
{
    if (!scratch->path)
        return;
    close(scratch->fd);
    waitpid(scratch->pid, NULL, 0);
    free(steal(&scratch->path));
}
