/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/container/exec/attach.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "runtime/common/internal.h"
#include "runtime/container/container.h"
#include "runtime/container/exec/exec.h"
#include "runtime/shim/protocol.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    ATTACH_TRIES = 500,
    ATTACH_AGAIN_US = 20000,
};

/* Connect to the socket in folder @dir. Returns the descriptor or -errno. */
static int connect_in(const char *dir)
{
    /* Through the folder's descriptor: its path may be longer than an address can be. */
    cleanup_close int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (dir_fd < 0)
        return -errno;
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d/" SHIM_SOCKET, dir_fd);
    cleanup_close int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || connect(fd, (struct sockaddr *)&address, sizeof(address)) < 0)
        return -errno;
    return steal_fd(&fd);
}

static int greet(int fd, uint64_t from, uint8_t flags, int *ret_fd)
{
    struct shim_message hello = {
        .kind = SHIM_HELLO, .version = SHIM_VERSION, .flags = flags, .offset = from};
    if (attach_send(fd, &hello) != 0) {
        close(fd);
        return ERR_UNAVAILABLE;
    }
    *ret_fd = fd;
    return 0;
}

/* A shim also hangs up when its run ends. */
static int explain_hangup(struct runtime *rt, const char *id, struct err *err)
{
    struct container_state state;
    if (container_state(rt, id, &state, err) < 0)
        return err->code;
    if (state.status != CONTAINER_RUNNING)
        return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
    return err_set(err, ERR_UNAVAILABLE, "the shim of container %s is not responding", id);
}

/* Connect to the shim of the container's run. One that begins has no socket yet, and one that ends
 * has none any more, so what is not there is looked for again. Returns the descriptor or an error.
 */
static int connect_run(struct runtime *rt, const char *id, struct err *err)
{
    cleanup_free char *dir = container_state_dir(rt, id);
    for (int i = 0; i < ATTACH_TRIES; i++) {
        struct container_state state;
        int rv = container_state(rt, id, &state, err);
        if (rv < 0)
            return rv;
        if (state.status != CONTAINER_RUNNING)
            return err_set(err, ERR_NOTFOUND, "container %s is not running", id);
        int fd = connect_in(dir);
        if (fd >= 0)
            return fd;
        if (fd != -ENOENT)
            return explain_hangup(rt, id, err);
        usleep(ATTACH_AGAIN_US);
    }
    return err_set(err, ERR_UNAVAILABLE, "container %s is still starting; try again", id);
}

int container_attach(struct runtime *rt, const char *id, uint64_t from, int *ret_fd,
                     struct err *err)
{
    int fd = connect_run(rt, id, err);
    if (fd < 0)
        return fd;
    if (greet(fd, from, 0, ret_fd) < 0)
        return explain_hangup(rt, id, err);
    return 0;
}

int attach_hand_over(struct runtime *rt, const char *id, const int *fds, size_t n, int *ret_fd,
                     struct err *err)
{
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(SHIM_GUARD_FDS_MAX * sizeof(int))] = {0};
    struct iovec part = {.iov_base = (char[]){0}, .iov_len = 1};
    struct msghdr message = {.msg_iov = &part,
                             .msg_iovlen = 1,
                             .msg_control = control,
                             .msg_controllen = (socklen_t)CMSG_SPACE(n * sizeof(int))};
    struct cmsghdr *rights = (struct cmsghdr *)(void *)control;
    check(n > 0 && n <= SHIM_GUARD_FDS_MAX);
    *rights = (struct cmsghdr){.cmsg_len = (socklen_t)CMSG_LEN(n * sizeof(int)),
                               .cmsg_level = SOL_SOCKET,
                               .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(rights), fds, n * sizeof(int));
    cleanup_close int fd = connect_run(rt, id, err);
    if (fd < 0)
        return fd;
    if (sendmsg(fd, &message, MSG_NOSIGNAL) < 0)
        return err_errno(err, errno, "send to the shim of container %s", id);
    *ret_fd = steal_fd(&fd);
    return 0;
}

static int await_run(const char *dir, const char *name, int *ret_fd, struct err *err)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    if (!file_exists(dir) && file_mkdirs(dir, 0700, err) < 0)
        return err->code;
    cleanup_close int dir_fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "/proc/self/fd/%d/" SHIM_AWAIT "%s",
             dir_fd, name);
    if (fd < 0 || fchmod(fd, 0600) < 0 ||
        bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 || listen(fd, 1) < 0)
        return err_errno(err, errno, "listen in %s", dir);
    *ret_fd = steal_fd(&fd);
    return 0;
}

int container_attach_lossless(struct runtime *rt, const char *id, const char *name, uint64_t from,
                              int *ret_fd, char **ret_path, struct err *err)
{
    struct container_state state;
    cleanup_close int listener = -1;
    cleanup_free char *dir = container_state_dir(rt, id);
    cleanup_free char *path = str_printf("%s/" SHIM_AWAIT "%s", dir, name);
    /* Listen first, so that a run which begins meanwhile is not missed. */
    if (container_state(rt, id, &state, err) < 0 || await_run(dir, name, &listener, err) < 0)
        return err->code;
    int fd = connect_run(rt, id, err);
    if (fd == ERR_NOTFOUND) {
        *ret_fd = steal_fd(&listener);
        *ret_path = steal(&path);
        return 0;
    }
    unlink(path);
    if (fd < 0)
        return fd;
    if (greet(fd, from, SHIM_LOSSLESS, ret_fd) < 0)
        return err_set(err, ERR_UNAVAILABLE, "lost the connection to the shim of container %s", id);
    *ret_path = NULL;
    return 0;
}

int exec_attach(struct runtime *rt, const char *id, const char *name, uint64_t from, int *ret_fd,
                struct err *err)
{
    if (!exec_name_ok(name))
        return err_set(err, ERR_INVALID, "invalid exec ID");
    cleanup_free char *dir = exec_dir(rt, id, name);
    int fd = connect_in(dir);
    if (fd < 0 || greet(fd, from, 0, ret_fd) < 0)
        return err_set(err, ERR_NOTFOUND, "the command in container %s has exited", id);
    return 0;
}

int attach_receive(int fd, unsigned char packet[SHIM_MESSAGE_MAX + 1], struct shim_message *ret)
{
    ssize_t n = recv(fd, packet, SHIM_MESSAGE_MAX + 1, MSG_DONTWAIT);
    if (n < 0 && errno == ECONNRESET) /* it left input unread; its last output is still here */
        n = recv(fd, packet, SHIM_MESSAGE_MAX + 1, MSG_DONTWAIT);
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return 0;
    return n > 0 && shim_message_read(packet, (size_t)n, ret) ? 1 : -1;
}

int attach_send(int fd, const struct shim_message *m)
{
    unsigned char header[SHIM_MESSAGE_HEADER];
    shim_message_header(m, header);
    check(m->len <= SHIM_BULK_MAX);
    struct iovec parts[2] = {{.iov_base = header, .iov_len = sizeof(header)},
                             {.iov_base = (void *)(uintptr_t)m->data, .iov_len = m->len}};
    struct msghdr message = {.msg_iov = parts, .msg_iovlen = m->len ? 2 : 1};
    if (sendmsg(fd, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0)
        return 0;
    return errno == EAGAIN || errno == EINTR || errno == ENOBUFS ? 1 : -1;
}
