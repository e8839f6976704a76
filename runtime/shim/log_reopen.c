/* SPDX-License-Identifier: Apache-2.0 */
/* log_reopen - requests to open the log's path again, one at a time (protocol.h). */
#include "runtime/shim/shim.h"

#include "runtime/shim/protocol.h"

#include <errno.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    LINE_END_MS = 1000, /* a line that is written in parts may take so long to end */
    BACKLOG = 8,
};

static int listen_fd = -1;
static int request_fd = -1;
static int64_t due_ms;

int shim_reopen_listen(void)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = SHIM_SOCKET_REOPEN};
    unlink(SHIM_SOCKET_REOPEN);
    listen_fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    mode_t mask = umask(0177);
    bool ok = listen_fd >= 0 &&
              bind(listen_fd, (struct sockaddr *)&address, sizeof(address)) == 0 &&
              listen(listen_fd, BACKLOG) == 0;
    umask(mask);
    return ok ? 0 : -errno;
}

int shim_reopen_fd(void)
{
    return request_fd < 0 ? listen_fd : -1;
}

void shim_reopen_accept(void)
{
    request_fd = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    due_ms = shim_boot_ms() + LINE_END_MS;
}

int shim_reopen_serve(void)
{
    if (request_fd < 0)
        return -1;
    int64_t left = due_ms - shim_boot_ms();
    if (left > 0 && shim_log_is_mid_line())
        return (int)left;
    unsigned char answer = (unsigned char)-shim_log_reopen();
    send(request_fd, &answer, 1, MSG_NOSIGNAL);
    close(request_fd);
    request_fd = -1;
    return -1;
}
