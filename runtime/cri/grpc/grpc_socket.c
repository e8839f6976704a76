/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/grpc_socket.h"

#include "base/base.h"
#include "base/fs/file.h"

#include <errno.h>
#include <libgen.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

/* A child that a killed server was just starting has its lock and its socket until it calls exec.
 */
enum {
    BUSY_TRIES = 100,
    BUSY_PAUSE_US = 20000,
};

static int address_of(const char *path, struct sockaddr_un *ret_address, struct err *err)
{
    *ret_address = (struct sockaddr_un){.sun_family = AF_UNIX};
    if (path[0] != '/' || !str_fill(ret_address->sun_path, sizeof(ret_address->sun_path), path))
        return err_set(err, ERR_INVALID,
                       "invalid socket '%.120s': expected an absolute path of at most %zu bytes",
                       path, sizeof(ret_address->sun_path) - 1);
    return 0;
}

int grpc_socket_connect(const char *path, int *ret_fd, struct err *err)
{
    struct sockaddr_un address;
    int rv = address_of(path, &address, err);
    if (rv < 0)
        return rv;
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0 && connect(fd, (struct sockaddr *)&address, sizeof(address)) == 0) {
        *ret_fd = steal_fd(&fd);
        return 0;
    }
    if (errno == ENOENT || errno == ECONNREFUSED)
        return err_set(err, ERR_UNAVAILABLE, "no server listens on %s: is wherry-cri running?",
                       path);
    return err_errno(err, errno, "connect to %s", path);
}

static int remove_stale(const char *path, struct err *err)
{
    cleanup_close int fd = -1;
    struct stat st;
    if (lstat(path, &st) < 0)
        return 0;
    if (!S_ISSOCK(st.st_mode))
        return err_set(err, ERR_EXISTS, "%s exists and is not a socket", path);
    int rv = grpc_socket_connect(path, &fd, err);
    if (rv == 0)
        return err_set(err, ERR_BUSY, "another program listens on %s: stop it, or use --socket",
                       path);
    if (rv != ERR_UNAVAILABLE)
        return rv;
    return unlink(path) < 0 ? err_errno(err, errno, "remove %s", path) : 0;
}

/* Take the lock, unless *@lock_fd is open already, and clear the way for a new socket. */
static int claim(const char *path, int *lock_fd, struct err *err)
{
    cleanup_free char *lock = str_printf("%s.lock", path);
    int rv = *lock_fd >= 0 ? 0 : file_lock(lock, lock_fd, err);
    if (rv == ERR_BUSY)
        return err_set(err, ERR_BUSY, "wherry-cri is already running on %s", path);
    return rv < 0 ? rv : remove_stale(path, err);
}

int grpc_socket_bind(struct grpc_socket *listener, const char *path, struct err *err)
{
    struct sockaddr_un address;
    cleanup_free char *copy = str_copy(path);
    cleanup_close int lock_fd = -1;
    const char *directory = dirname(copy);
    int rv = address_of(path, &address, err);
    if (rv == 0 && !file_exists(directory))
        rv = file_mkdirs(directory, 0755, err);
    if (rv < 0)
        return rv;
    for (int tries = 1; (rv = claim(path, &lock_fd, err)) == ERR_BUSY && tries < BUSY_TRIES;
         tries++)
        usleep(BUSY_PAUSE_US);
    if (rv < 0)
        return rv;
    /* On Linux, the file gets the mode of the descriptor, so it is never more open. */
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || fchmod(fd, 0600) < 0 ||
        bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0)
        return err_errno(err, errno, "create socket %s", path);
    *listener =
        (struct grpc_socket){.path = path, .fd = steal_fd(&fd), .lock_fd = steal_fd(&lock_fd)};
    return 0;
}

void grpc_socket_release(struct grpc_socket *listener)
{
    unlink(listener->path);
    close(listener->fd);
    close(listener->lock_fd);
}
