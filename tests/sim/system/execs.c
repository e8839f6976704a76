/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of commands in containers. "dump" prints the program's rows, and "load" replaces them.
 * "stall" never ends. A check passes while the program serves, and any other command does nothing.
 * A thread plays the command's shim.
 */
#include "world.h"

#include "base/fs/file.h"
#include "runtime/container/container.h"
#include "runtime/container/exec/attach.h"
#include "runtime/container/exec/exec.h"
#include "runtime/container/inspect/processes.h"
#include "runtime/database/clone_container.h"
#include "runtime/shim/message.h"

#include <poll.h>
#include <pthread.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

struct exec {
    char command[16];
    char rows[200]; /* the path of that file */
    int fd;
};

static struct exec started; /* until its caller attaches, which it does at once */

int container_exec(struct runtime *rt, const char *id, const char *const *argv, int64_t timeout_ms,
                   struct buf *output, int *ret_exit_code, struct err *err)
{
    (void)rt, (void)argv, (void)timeout_ms, (void)output;
    const struct box *b = box_running(id, err);
    if (!b)
        return ERR_NOTFOUND;
    *ret_exit_code = !b->serves && !b->does.initializes;
    return 0;
}

int container_exec_as_user(struct runtime *rt, const char *id, const char *const *argv,
                           int64_t timeout_ms, struct buf *output, int *ret_exit_code,
                           struct err *err)
{
    return container_exec(rt, id, argv, timeout_ms, output, ret_exit_code, err);
}

int container_processes(struct runtime *rt, const char *id, struct container_process **ret,
                        size_t *ret_n, struct err *err)
{
    (void)rt;
    if (!box_running(id, err))
        return ERR_NOTFOUND;
    *ret = mem_copy(&(struct container_process){.pid = 1, .command = str_copy("program")},
                    sizeof(**ret));
    *ret_n = 1;
    return 0;
}

/* The guarantees would count a twin as another task of its service. */
int clone_container_start(const struct clone_container *scratch, struct err *err)
{
    (void)scratch;
    return err_set(err, ERR_UNSUPPORTED, "the simulation has no scratch containers");
}

int exec_start(struct runtime *rt, const char *id, const char *name, const struct exec_spec *spec,
               struct err *err)
{
    (void)rt, (void)name;
    fiber_sleep(world_below(50));
    struct box *b = box_running(id, err);
    if (!b || boundary_may_fail("exec", err) < 0) {
        if (b && str_equal(spec->argv[0], "hook") && world->now_ms < b->started_ms + 1000)
            b->unready_run = b->run;
        return err->code;
    }
    str_fill(started.command, sizeof(started.command), spec->argv[0]);
    snprintf(started.rows, sizeof(started.rows), "%s/rows", b->mount.source);
    return 0;
}

static void send_message(int fd, const struct shim_message *message)
{
    while (attach_send(fd, message) == 1)
        fiber_sleep(1);
}

/* It ends with a line that is no row, because an empty dump counts as failed. */
static void dump(const struct exec *e)
{
    cleanup_buf struct buf rows = BUF_INIT;
    unsigned char frame[SHIM_FRAME_HEADER + SHIM_FRAME_MAX] = {STDOUT_FILENO};
    file_read(e->rows, ROWS_MAX, &rows, NULL);
    buf_printf(&rows, "%*s", str_equal(e->command, "flood") ? 3 * ROWS_MAX : 1, ".");
    for (size_t at = 0, offset = 0; at < rows.len;) {
        const size_t len = MIN(rows.len - at, SHIM_FRAME_MAX);
        frame[1] = (unsigned char)len;
        frame[2] = (unsigned char)(len >> 8);
        memcpy(frame + SHIM_FRAME_HEADER, rows.data + at, len);
        send_message(e->fd, &(struct shim_message){.kind = SHIM_OUTPUT,
                                                   .offset = offset,
                                                   .data = frame,
                                                   .len = SHIM_FRAME_HEADER + len});
        at += len;
        offset += SHIM_FRAME_HEADER + len;
    }
}

/* Take input into @input until a message of @kind. Returns false if the client leaves first. */
static bool receive_until(const struct exec *e, enum shim_kind kind, struct buf *input)
{
    unsigned char packet[SHIM_MESSAGE_MAX + 1];
    for (struct shim_message m;;) {
        poll(&(struct pollfd){.fd = e->fd, .events = POLLIN}, 1, -1);
        if (attach_receive(e->fd, packet, &m) < 0)
            return false;
        if (m.kind == kind)
            return true;
        if (m.kind != SHIM_INPUT)
            continue;
        buf_append(input, m.data, m.len);
        send_message(e->fd, &(struct shim_message){.kind = SHIM_TAKEN, .offset = input->len});
    }
}

static void *be_shim(void *arg)
{
    cleanup_free struct exec *e = arg;
    cleanup_buf struct buf input = BUF_INIT;
    send_message(e->fd, &(struct shim_message){.kind = SHIM_WELCOME, .version = SHIM_VERSION});
    if (str_equal(e->command, "dump") || str_equal(e->command, "flood"))
        dump(e);
    const bool fails =
        str_equal(e->command, "refuse") ||
        (str_equal(e->command, "load") && receive_until(e, SHIM_CLOSE_INPUT, &input) &&
         file_write(e->rows, input.data, input.len - 1, 0644, NULL) == ERR_NOSPACE);
    if (!str_equal(e->command, "stall"))
        send_message(e->fd, &(struct shim_message){.kind = SHIM_EXITED, .code = fails});
    fiber_sleep(1);
    receive_until(e, SHIM_END, &input);
    close(e->fd);
    return NULL;
}

int exec_attach(struct runtime *rt, const char *id, const char *name, uint64_t from, int *ret_fd,
                struct err *err)
{
    int fds[2];
    pthread_t shim;
    (void)rt, (void)id, (void)name, (void)from, (void)err;
    check(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, fds) == 0);
    *ret_fd = fds[0];
    started.fd = fds[1];
    pthread_create(&shim, NULL, be_shim, mem_copy(&started, sizeof(started)));
    return 0;
}
