/* SPDX-License-Identifier: Apache-2.0 */
/* In the guest: the container's usage, its processes, and connections to its ports. */
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/net/dial_local_port.h"
#include "runtime/vm/vm.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    TEXT_MAX = 4096,
    PIDS_TEXT_MAX = 8 << 20,
    CONNECT_MS = 10000,
};

/* Append the beginning of a file of the kernel. */
static void append_file(struct buf *out, const char *dir, const char *name)
{
    char text[TEXT_MAX];
    cleanup_free char *path = str_printf("%s/%s", dir, name);
    cleanup_close int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, text, sizeof(text)) : 0;
    buf_append(out, text, n > 0 ? (size_t)n : 0);
}

static uint64_t number_after(const char *group, const char *file, const char *key)
{
    cleanup_buf struct buf text = BUF_INIT;
    append_file(&text, group, file);
    const char *at = strstr(str_or_empty(text.data), key);
    return at ? strtoull(at + strlen(key), NULL, 10) : 0;
}

struct vm_usage vm_agent_usage(const char *id)
{
    cleanup_free char *group = str_printf(GUEST_CGROUPS "%s", id);
    return (struct vm_usage){
        .memory = number_after(group, "memory.current", ""),
        .inactive_file = number_after(group, "memory.stat", "\ninactive_file "),
        .active_file = number_after(group, "memory.stat", "\nactive_file "),
        .peak = number_after(group, "memory.peak", ""),
        .oom_kills = number_after(group, "memory.events", "\noom_kill "),
        .pids = number_after(group, "pids.current", ""),
        .cpu_us = str_equal(id, GUEST_FIRST) ? 0 : number_after(group, "cpu.stat", "usage_usec "),
    };
}

void vm_agent_list(int stream, uint32_t max)
{
    cleanup_buf struct buf pids = BUF_INIT, text = BUF_INIT;
    file_read(GUEST_CGROUPS GUEST_FIRST "/cgroup.procs", PIDS_TEXT_MAX, &pids, NULL);
    for (char *rest = pids.data, *pid; max > 0 && (pid = strsep(&rest, "\n")) && *pid; max--) {
        cleanup_free char *dir = str_printf("/proc/%s", pid);
        buf_reset(&text);
        append_file(&text, dir, "stat");
        buf_putc(&text, '\0');
        append_file(&text, dir, "status");
        buf_putc(&text, '\0');
        append_file(&text, dir, "cmdline");
        if (!vm_frame_send(stream, VM_PROCESS, (uint32_t)(clock_boot_ms() / 1000), text.data,
                           text.len))
            return;
    }
    vm_frame_send(stream, VM_EXITED, 0, NULL, 0);
}

/* One direction of a connection. */
struct flow {
    int from, to;
    char data[VM_FRAME_MAX];
    size_t at, len;
    bool ended;
};

static void advance(struct flow *f)
{
    bool reads = f->at == f->len;
    ssize_t n = reads ? recv(f->from, f->data, sizeof(f->data), MSG_DONTWAIT)
                      : send(f->to, f->data + f->at, f->len - f->at, MSG_DONTWAIT | MSG_NOSIGNAL);
    if (n > 0 && reads) {
        f->at = 0;
        f->len = (size_t)n;
    } else if (n > 0) {
        f->at += (size_t)n;
    } else if (n == 0 || errno != EAGAIN) {
        shutdown(f->to, SHUT_WR);
        f->ended = true;
    }
}

static struct pollfd awaited(const struct flow *f)
{
    bool reads = f->at == f->len;
    return (struct pollfd){f->ended ? -1 : reads ? f->from : f->to, reads ? POLLIN : POLLOUT, 0};
}

int vm_agent_dial(int stream, uint16_t port, struct err *err)
{
    cleanup_close int fd = -1;
    int rv = netdial(port, &fd);
    struct pollfd connected = {fd, POLLOUT, 0};
    if (rv < 0 || poll(&connected, 1, CONNECT_MS) <= 0 || (connected.revents & POLLERR))
        return err_set(err, ERR_FAILED, "nothing is listening on port %d", port);
    vm_frame_send(stream, VM_STARTED, 0, NULL, 0);
    struct flow in = {.from = stream, .to = fd}, out = {.from = fd, .to = stream};
    while (!in.ended || !out.ended) {
        struct pollfd fds[] = {awaited(&in), awaited(&out), {.fd = in.ended ? stream : -1}};
        poll(fds, ARRAY_SIZE(fds), -1);
        if (fds[2].revents)
            break; /* the host has hung up */
        if (fds[0].revents)
            advance(&in);
        if (fds[1].revents)
            advance(&out);
    }
    return 0;
}
