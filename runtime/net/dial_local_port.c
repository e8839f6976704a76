/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/dial_local_port.h"

#include "base/base.h"
#include "base/net/netip.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    DECIDED_MS = 100, /* within a machine it is known at once, unless the program does not accept */
};

/* Connect to @to. 0 and *@ret_fd, or -errno. */
static int dial_address(const struct sockaddr *to, socklen_t len, int *ret_fd)
{
    cleanup_close int fd =
        socket(to->sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, IPPROTO_TCP);
    if (fd < 0)
        return -errno;
    if (connect(fd, to, len) < 0 && errno != EINPROGRESS)
        return -errno;
    struct pollfd p = {.fd = fd, .events = POLLOUT};
    if (poll(&p, 1, DECIDED_MS) > 0) {
        int failed = 0;
        socklen_t size = sizeof(failed);
        if (getsockopt(fd, SOL_SOCKET, SO_ERROR, &failed, &size) < 0 || failed)
            return -(failed ? failed : errno);
    }
    int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    *ret_fd = steal_fd(&fd);
    return 0;
}

/* The container's own addresses, one after the other. */
static int dial_own(uint16_t port, int *ret_fd)
{
    struct ifaddrs *all;
    int rv = -ECONNREFUSED;
    if (getifaddrs(&all) < 0)
        return rv;
    for (const struct ifaddrs *a = all; a && rv < 0; a = a->ifa_next) {
        if (!a->ifa_addr || (a->ifa_flags & IFF_LOOPBACK))
            continue;
        if (a->ifa_addr->sa_family == AF_INET) {
            struct sockaddr_in to = *(struct sockaddr_in *)(void *)a->ifa_addr;
            to.sin_port = htons(port);
            rv = dial_address((struct sockaddr *)&to, sizeof(to), ret_fd);
        } else if (a->ifa_addr->sa_family == AF_INET6) {
            struct sockaddr_in6 to = *(struct sockaddr_in6 *)(void *)a->ifa_addr;
            to.sin6_port = htons(port);
            rv = dial_address((struct sockaddr *)&to, sizeof(to), ret_fd);
        }
    }
    freeifaddrs(all);
    return rv;
}

int netdial_address(const struct in6_addr *address, uint16_t port, int *ret_fd)
{
    if (netip_is4(address)) {
        struct sockaddr_in four = {
            .sin_family = AF_INET, .sin_port = htons(port), .sin_addr = netip_to4(address)};
        return dial_address((struct sockaddr *)&four, sizeof(four), ret_fd);
    }
    struct sockaddr_in6 six = {
        .sin6_family = AF_INET6, .sin6_port = htons(port), .sin6_addr = *address};
    return dial_address((struct sockaddr *)&six, sizeof(six), ret_fd);
}

int netdial(uint16_t port, int *ret_fd)
{
    struct in6_addr four = netip_from4((struct in_addr){htonl(INADDR_LOOPBACK)});
    int rv = netdial_address(&four, port, ret_fd);
    if (rv == 0 || netdial_address(&in6addr_loopback, port, ret_fd) == 0 ||
        dial_own(port, ret_fd) == 0)
        return 0;
    return rv;
}
