/* SPDX-License-Identifier: Apache-2.0 */
#include "cli/container/port_listen.h"

#include "base/base.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    BACKLOG = 128,
};

/* A listening socket, or -errno. */
static int listen_on(const struct addrinfo *a)
{
    int on = 1;
    cleanup_close int fd =
        socket(a->ai_family, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, a->ai_protocol);
    if (fd < 0)
        return -errno;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
    if (a->ai_family == AF_INET6)
        setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on));
    if (bind(fd, a->ai_addr, a->ai_addrlen) < 0 || listen(fd, BACKLOG) < 0)
        return -errno;
    return steal_fd(&fd);
}

static void name_address(int fd, char *out, size_t size)
{
    struct sockaddr_storage at = {0};
    socklen_t len = sizeof(at);
    char host[64] = "", port[8] = "";
    if (getsockname(fd, (struct sockaddr *)&at, &len) == 0)
        getnameinfo((struct sockaddr *)&at, len, host, sizeof(host), port, sizeof(port),
                    NI_NUMERICHOST | NI_NUMERICSERV);
    snprintf(out, size, at.ss_family == AF_INET6 ? "[%s]:%s" : "%s:%s", host, port);
}

int port_listen(const char *address, const struct port_pair *pair, struct port_listener *ret,
                struct err *err)
{
    char port[8];
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE};
    struct addrinfo *found;
    snprintf(port, sizeof(port), "%d", pair->local);
    int rv = getaddrinfo(address, port, &hints, &found);
    if (rv != 0)
        return err_set(err, ERR_INVALID, "cannot resolve --address %.80s: %s", address,
                       gai_strerror(rv));
    int fd = listen_on(found);
    freeaddrinfo(found);
    if (fd == -EADDRINUSE)
        return err_set(err, ERR_BUSY,
                       "local port %d on %.80s is already in use; use ':%d' to pick a free port, "
                       "or choose one, as in '%d:%d'",
                       pair->local, address, pair->there,
                       pair->there < 50000 ? pair->there + 10000 : pair->there - 10000,
                       pair->there);
    if (fd == -EACCES)
        return err_set(err, ERR_DENIED,
                       "listening on local port %d requires root; use ':%d' to pick a free port",
                       pair->local, pair->there);
    if (fd < 0)
        return err_errno(err, -fd, "listen on port %d of %.80s", pair->local, address);
    *ret = (struct port_listener){.fd = fd, .there = pair->there};
    name_address(fd, ret->address, sizeof(ret->address));
    return 0;
}

int port_accept(const struct port_listener *listener)
{
    int on = 1;
    int fd = accept4(listener->fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd >= 0)
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    return fd;
}
