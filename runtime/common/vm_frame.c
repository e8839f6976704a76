/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/common/vm_frame.h"

#include "base/base.h"
#include "base/time/clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

struct head {
    uint32_t kind, number, len;
};

bool vm_frame_send(int fd, enum vm_kind kind, uint32_t number, const void *data, size_t len)
{
    cleanup_buf struct buf all = BUF_INIT;
    buf_append(&all, &(struct head){kind, number, (uint32_t)len}, sizeof(struct head));
    if (len > 0)
        buf_append(&all, data, len);
    for (size_t sent = 0; sent < all.len;) {
        ssize_t n = send(fd, all.data + sent, all.len - sent, MSG_NOSIGNAL);
        if (n < 0 && errno != EINTR)
            return false;
        sent += n > 0 ? (size_t)n : 0;
    }
    return true;
}

static bool read_exactly(int fd, void *data, size_t len, int64_t until_ms)
{
    for (size_t got = 0; got < len;) {
        if (until_ms) {
            int64_t left = until_ms - clock_boot_ms();
            if (left <= 0)
                return false;
            if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, left < 60000 ? (int)left : 60000) <= 0)
                continue;
        }
        ssize_t n = read(fd, (char *)data + got, len - got);
        if (n == 0 || (n < 0 && errno != EINTR))
            return false;
        got += n > 0 ? (size_t)n : 0;
    }
    return true;
}

bool vm_frame_read(int fd, size_t max, int64_t until_ms, struct vm_frame *frame)
{
    struct head head;
    buf_reset(&frame->data);
    if (!read_exactly(fd, &head, sizeof(head), until_ms) || head.len > max)
        return false;
    char *data = buf_reserve(&frame->data, (size_t)head.len + 1);
    if (!read_exactly(fd, data, head.len, until_ms))
        return false;
    data[head.len] = '\0';
    frame->data.len = head.len;
    frame->kind = head.kind;
    frame->number = head.number;
    return true;
}

void vm_frame_release(struct vm_frame *frame)
{
    buf_release(&frame->data);
}

int vm_connect(const char *dir)
{
    /* Through a descriptor, because the path may be too long for a socket's address. */
    cleanup_close int dir_fd = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    cleanup_close int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    struct sockaddr_un to = {.sun_family = AF_UNIX};
    snprintf(to.sun_path, sizeof(to.sun_path), "/proc/self/fd/%d/" VM_SOCKET, dir_fd);
    if (dir_fd < 0 || fd < 0 || connect(fd, (struct sockaddr *)&to, sizeof(to)) < 0 ||
        fcntl(fd, F_SETFL, 0) < 0)
        return -1;
    return steal_fd(&fd);
}
