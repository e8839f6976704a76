/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/acceptor.h"

#include "base/cleanup.h"

#include <errno.h>

enum {
    ROUND_ACCEPTS = 32,
    PAUSE_MS = 200,
};

static void on_paused(uv_timer_t *timer);

static void on_readable(uv_poll_t *poll, int status, int events)
{
    struct acceptor *acceptor = poll->data;
    bool failed = status < 0;
    (void)events;
    for (int i = 0; i < ROUND_ACCEPTS && !failed && acceptor->fd >= 0; i++) {
        struct sockaddr_storage peer;
        socklen_t len = sizeof(peer);
        int fd =
            accept4(acceptor->fd, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0)
            acceptor->on_accept(acceptor->arg, fd, (struct sockaddr *)&peer);
        else if (errno == EAGAIN)
            return;
        else
            failed = errno != ECONNABORTED && errno != EINTR;
    }
    if (failed) { /* the socket stays readable, so the loop would spin */
        uv_poll_stop(poll);
        uv_timer_start(&acceptor->pause, on_paused, PAUSE_MS, 0);
    }
}

static void on_paused(uv_timer_t *timer)
{
    struct acceptor *acceptor = timer->data;
    uv_poll_start(&acceptor->poll, UV_READABLE, on_readable);
}

void acceptor_init(struct acceptor *acceptor, uv_loop_t *loop, acceptor_cb on_accept, void *arg)
{
    *acceptor = (struct acceptor){.fd = -1, .handles = 1, .on_accept = on_accept, .arg = arg};
    check(uv_timer_init(loop, &acceptor->pause) == 0);
    acceptor->pause.data = acceptor;
}

void acceptor_start(struct acceptor *acceptor, int fd)
{
    check(acceptor->fd < 0 && uv_poll_init(acceptor->pause.loop, &acceptor->poll, fd) == 0);
    acceptor->fd = fd;
    acceptor->poll.data = acceptor;
    acceptor->handles++;
    uv_poll_start(&acceptor->poll, UV_READABLE, on_readable);
}

int acceptor_listen(struct acceptor *acceptor, const struct sockaddr *address, int backlog,
                    bool absent_ok)
{
    const bool six = address->sa_family == AF_INET6;
    cleanup_close int fd =
        socket(address->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (six)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){0}, sizeof(int));
    if (absent_ok)
        setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &(int){1}, sizeof(int)); /* for both families */
    if (bind(fd, address, six ? sizeof(struct sockaddr_in6) : sizeof(struct sockaddr_in)) < 0 ||
        listen(fd, backlog) < 0)
        return -errno;
    acceptor_start(acceptor, steal_fd(&fd));
    return 0;
}

static void on_handle_closed(uv_handle_t *handle)
{
    struct acceptor *acceptor = handle->data;
    if (--acceptor->handles == 0)
        acceptor->on_closed(acceptor->arg);
}

void acceptor_close(struct acceptor *acceptor, void (*on_closed)(void *arg))
{
    acceptor->on_closed = on_closed;
    uv_close((uv_handle_t *)&acceptor->pause, on_handle_closed);
    if (acceptor->fd >= 0)
        uv_close((uv_handle_t *)&acceptor->poll, on_handle_closed);
    cleanup_close_fn(&acceptor->fd);
    acceptor->fd = -1;
}
