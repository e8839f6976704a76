/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/net/traffic_watch.h"

#include "base/base.h"
#include "runtime/net/netdev.h"
#include "runtime/net/netlink.h"
#include "runtime/net/netns.h"
#include "runtime/net/probe/syn.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <linux/if_packet.h>
#include <linux/netlink.h>
#include <netinet/ip.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    CODE_MAX = 72,
    LOOPBACK_INDEX = 1,
    PORT_DNS = 53,
    PORT_FIRST_CLIENT = 32768,
    QUEUED_MAX = 16, /* more than the smallest receive buffer holds */
};

bool traffic_filter_ignores(const struct traffic_filter *filter, uint16_t port)
{
    for (size_t i = 0; i < filter->ignored_n; i++)
        if (filter->ignored[i] == port)
            return true;
    return false;
}

/* --- the filter, in classic BPF (Documentation/networking/filter.rst) ------------------------- */

/* Where a jump leads. */
enum label {
    NEXT,
    IPV6,
    TRANSPORT,
    PORTS,
    TCP,
    COUNTS,
    IGNORED,
    LABELS,
};

/* Scratch memory. */
enum {
    M_PROTOCOL,
    M_PACKET_BYTES,
};

struct code {
    struct sock_filter list[CODE_MAX];
    uint8_t places[LABELS];
    unsigned short n;
};

static void emit(struct code *c, unsigned op, uint32_t k)
{
    check(c->n < CODE_MAX);
    c->list[c->n++] = (struct sock_filter){.code = (uint16_t)op, .k = k};
}

/* Until resolve(), its targets are labels. */
static void jump(struct code *c, unsigned op, uint32_t k, enum label yes, enum label no)
{
    emit(c, BPF_JMP | op, k);
    c->list[c->n - 1].jt = (uint8_t)yes;
    c->list[c->n - 1].jf = (uint8_t)no;
}

static void mark(struct code *c, enum label label)
{
    c->places[label] = (uint8_t)c->n;
}

/* In one pass at the end: GCC 12 at -O2 drops the calls of a mark() that patches earlier jumps. */
static void resolve(struct code *c)
{
    for (unsigned i = 0; i < c->n; i++) {
        struct sock_filter *insn = &c->list[i];
        insn->jt = (uint8_t)(insn->jt == NEXT ? 0 : c->places[insn->jt] - i - 1);
        insn->jf = (uint8_t)(insn->jf == NEXT ? 0 : c->places[insn->jf] - i - 1);
    }
}

/* Fills the scratch memory, and X with the offset of the transport header. */
static void emit_network(struct code *c)
{
    emit(c, BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PKTTYPE));
    jump(c, BPF_JEQ, PACKET_HOST, NEXT, IGNORED);
    emit(c, BPF_LD | BPF_W | BPF_ABS, (uint32_t)(SKF_AD_OFF + SKF_AD_PROTOCOL));
    jump(c, BPF_JEQ, ETH_P_IPV6, IPV6, NEXT);
    jump(c, BPF_JEQ, ETH_P_IP, NEXT, IGNORED);
    emit(c, BPF_LD | BPF_H | BPF_ABS, 6);
    jump(c, BPF_JSET, IP_OFFMASK, IGNORED, NEXT); /* the first fragment speaks for all */
    emit(c, BPF_LD | BPF_H | BPF_ABS, 2);
    emit(c, BPF_ST, M_PACKET_BYTES);
    emit(c, BPF_LDX | BPF_B | BPF_MSH, 0);
    emit(c, BPF_LD | BPF_B | BPF_ABS, 9);
    jump(c, BPF_JEQ, IPPROTO_ICMP, IGNORED, TRANSPORT);
    mark(c, IPV6);
    emit(c, BPF_LD | BPF_H | BPF_ABS, 4);
    emit(c, BPF_ALU | BPF_ADD, 40);
    emit(c, BPF_ST, M_PACKET_BYTES);
    emit(c, BPF_LDX | BPF_IMM, 40);
    emit(c, BPF_LD | BPF_B | BPF_ABS, 6);
    jump(c, BPF_JEQ, IPPROTO_ICMPV6, IGNORED, NEXT);
    mark(c, TRANSPORT);
    emit(c, BPF_ST, M_PROTOCOL);
}

static void emit_tcp(struct code *c, enum traffic_kind kind)
{
    /* If a real packet has a probe's number by chance, the next one counts. */
    emit(c, BPF_LD | BPF_W | BPF_IND, SYN_SEQ_AT);
    emit(c, BPF_ALU | BPF_AND, ~SYN_SEQ_BITS);
    jump(c, BPF_JEQ, SYN_OUTSIDE, IGNORED, NEXT);
    emit(c, BPF_LD | BPF_B | BPF_IND, 13);
    if (kind == TRAFFIC_CLOSE)
        jump(c, BPF_JSET, TH_FIN | TH_RST, COUNTS, NEXT);
    emit(c, BPF_ALU | BPF_AND, TH_SYN | TH_ACK);
    jump(c, BPF_JEQ, TH_SYN, COUNTS, NEXT);
    if (kind == TRAFFIC_REQUESTS) {
        emit(c, BPF_LD | BPF_H | BPF_IND, 2);
        jump(c, BPF_JGE, PORT_FIRST_CLIENT, IGNORED, NEXT);
    }
    /* It has data if it is longer than its headers. */
    emit(c, BPF_LD | BPF_B | BPF_IND, 12);
    emit(c, BPF_ALU | BPF_RSH, 4);
    emit(c, BPF_ALU | BPF_LSH, 2);
    emit(c, BPF_ALU | BPF_ADD | BPF_X, 0);
    emit(c, BPF_MISC | BPF_TAX, 0);
    emit(c, BPF_LD | BPF_MEM, M_PACKET_BYTES);
    jump(c, BPF_JGT | BPF_X, 0, COUNTS, IGNORED);
}

static void compile(const struct traffic_filter *filter, struct code *c)
{
    emit_network(c);
    jump(c, BPF_JEQ, IPPROTO_TCP, PORTS, NEXT);
    jump(c, BPF_JEQ, IPPROTO_UDP, PORTS, COUNTS);
    mark(c, PORTS);
    emit(c, BPF_LD | BPF_H | BPF_IND, 2);
    for (size_t i = 0; i < filter->ignored_n; i++)
        jump(c, BPF_JEQ, filter->ignored[i], IGNORED, NEXT);
    emit(c, BPF_LD | BPF_MEM, M_PROTOCOL);
    jump(c, BPF_JEQ, IPPROTO_TCP, TCP, filter->kind == TRAFFIC_REQUESTS ? NEXT : COUNTS);
    emit(c, BPF_LD | BPF_H | BPF_IND, 0);
    jump(c, BPF_JEQ, PORT_DNS, IGNORED, COUNTS);
    mark(c, TCP);
    emit_tcp(c, filter->kind);
    mark(c, COUNTS);
    emit(c, BPF_RET, 1);
    mark(c, IGNORED);
    emit(c, BPF_RET, 0);
    resolve(c);
}

static int attach(int fd, bool is_loopback, const struct traffic_filter *filter, struct err *err)
{
    struct code c = {0};
    if (is_loopback && filter->kind == TRAFFIC_REQUESTS) /* health checks take that way */
        emit(&c, BPF_RET, 0);
    else
        compile(filter, &c);
    const struct sock_fprog program = {.len = c.n, .filter = c.list};
    if (setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof(program)) < 0)
        return err_errno(err, errno, "attach a packet filter");
    return 0;
}

/* --- the sockets ------------------------------------------------------------------------------ */

/* Before Linux 6.15, a socket for all devices would slow down every packet of the machine. */
static int watch_device(struct traffic_watch *watch, uint32_t index,
                        const struct traffic_filter *filter, struct err *err)
{
    const struct sockaddr_ll device = {
        .sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ALL), .sll_ifindex = (int)index};
    const int one = 1;
    if (watch->sockets_n == TRAFFIC_DEVICES_MAX)
        return err_set(
            err, ERR_TOOBIG,
            "cannot watch the container for requests: it has too many network devices (limit %d)",
            TRAFFIC_DEVICES_MAX);
    const int fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0)
        return err_errno(err, errno, "open a packet socket");
    watch->is_loopback[watch->sockets_n] = index == LOOPBACK_INDEX;
    watch->sockets[watch->sockets_n++] = fd;
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &one, sizeof(one));
    setsockopt(fd, SOL_PACKET, PACKET_IGNORE_OUTGOING, &one, sizeof(one));
    const int rv = attach(fd, index == LOOPBACK_INDEX, filter, err);
    if (rv < 0)
        return rv;
    if (bind(fd, (const struct sockaddr *)&device, sizeof(device)) < 0 ||
        epoll_ctl(watch->fd, EPOLL_CTL_ADD, fd,
                  &(struct epoll_event){.events = EPOLLIN, .data.fd = fd}) < 0)
        return err_errno(err, errno, "watch network device %u", index);
    return 0;
}

static int watch_devices(struct traffic_watch *watch, const struct traffic_filter *filter,
                         struct err *err)
{
    cleanup_netlink struct netlink *nl = NULL;
    cleanup_netdevs struct netdevs devs = {0};
    if (watch->fd < 0)
        return err_errno(err, errno, "create an epoll descriptor");
    int rv = netlink_open(NETLINK_ROUTE, &nl, err);
    if (rv == 0)
        rv = netdevs_read(nl, &devs, err);
    for (size_t i = 0; rv == 0 && i < devs.n; i++)
        if (devs.list[i].up)
            rv = watch_device(watch, devs.list[i].index, filter, err);
    return rv;
}

int traffic_watch_open(const char *netns, const struct traffic_filter *filter,
                       struct traffic_watch **ret, struct err *err)
{
    int home, rv = netns_enter(netns, &home, err);
    if (rv < 0)
        return rv;
    struct traffic_watch *watch = mem_alloc(1, sizeof(*watch));
    watch->fd = epoll_create1(EPOLL_CLOEXEC);
    rv = watch_devices(watch, filter, err);
    netns_leave(home);
    if (rv < 0)
        traffic_watch_free(watch);
    else
        *ret = watch;
    return rv;
}

int traffic_watch_set(struct traffic_watch *watch, const struct traffic_filter *filter,
                      struct err *err)
{
    int rv = 0;
    for (size_t i = 0; i < watch->sockets_n && rv == 0; i++)
        rv = attach(watch->sockets[i], watch->is_loopback[i], filter, err);
    return rv;
}

bool traffic_watch_take(struct traffic_watch *watch)
{
    struct epoll_event events[TRAFFIC_DEVICES_MAX];
    const int n = epoll_wait(watch->fd, events, TRAFFIC_DEVICES_MAX, 0);
    char byte;
    for (int i = 0; i < n; i++)
        for (int k = 0; k < QUEUED_MAX && recv(events[i].data.fd, &byte, 1, MSG_DONTWAIT) >= 0; k++)
            ;
    return n > 0;
}

bool traffic_watch_is_whole(const struct traffic_watch *watch)
{
    for (size_t i = 0; i < watch->sockets_n; i++) {
        struct sockaddr_ll device = {0};
        socklen_t len = sizeof(device);
        if (getsockname(watch->sockets[i], (struct sockaddr *)&device, &len) < 0 ||
            device.sll_ifindex <= 0)
            return false;
    }
    return true;
}

void traffic_watch_free(struct traffic_watch *watch)
{
    if (!watch)
        return;
    for (size_t i = 0; i < watch->sockets_n; i++)
        close(watch->sockets[i]);
    if (watch->fd >= 0)
        close(watch->fd);
    free(watch);
}
