/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/builder/sandbox_dns.h"

#include "base/base.h"
#include "base/fs/file.h"
#include "base/time/clock.h"
#include "runtime/builder/sandbox_egress.h"
#include "runtime/builder/sandbox_net.h"
#include "runtime/net/netns.h"

#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <sys/epoll.h>
#include <unistd.h>

enum {
    SERVERS_MAX = 4,
    EXCHANGES_MAX = 64,
    NEXT_SERVER_MS = 1000,
    GIVE_UP_MS = 10000,
    RESOLV_CONF_MAX = 65536,
    MESSAGE_MAX = 65535,
    HEADER_BYTES = 12, /* RFC 1035, section 4.1.1 */
    LENGTH_BYTES = 2,  /* in front of each message by TCP */
    RCODE_SERVFAIL = 2,
    RCODE_REFUSED = 5,
    /* Slots of an exchange's descriptors: one for each server, and the client's connection. */
    CLIENT = SERVERS_MAX,
    SLOTS,
    EVENT_UDP = EXCHANGES_MAX * SLOTS,
    EVENT_TCP,
};

/* A query by UDP, or a connection by TCP. */
struct exchange {
    int64_t until_ms; /* 0: unused */
    int64_t next_ms;  /* when to ask the next server */
    int fds[SLOTS];
    size_t first, asked, failed; /* servers */
    struct sockaddr_in client;
    struct buf query;  /* by TCP, what has arrived of the next one … */
    struct buf answer; /* … and of the next answer */
};

struct sandbox_dns {
    int epoll_fd, udp_fd, tcp_fd;
    struct sandbox_egress *egress; /* NULL: the build is under no rule */
    struct addrinfo *servers[SERVERS_MAX];
    size_t servers_n;
    size_t preferred; /* the server that answered last */
    struct exchange exchanges[EXCHANGES_MAX];
    unsigned char message[MESSAGE_MAX];
};

static void add_server(struct sandbox_dns *dns, const char *address)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_DGRAM};
    if (dns->servers_n < SERVERS_MAX &&
        getaddrinfo(address, "53", &hints, &dns->servers[dns->servers_n]) == 0)
        dns->servers_n++;
}

static void read_servers(struct sandbox_dns *dns)
{
    cleanup_buf struct buf text = BUF_INIT;
    char address[64];
    file_read("/etc/resolv.conf", RESOLV_CONF_MAX, &text, NULL);
    for (char *rest = text.data, *line; (line = strsep(&rest, "\n"));)
        if (sscanf(line, " nameserver %63s", address) == 1)
            add_server(dns, address);
}

static bool watch(const struct sandbox_dns *dns, int fd, int operation, uint32_t events, size_t id)
{
    struct epoll_event event = {.events = events, .data.u64 = id};
    return epoll_ctl(dns->epoll_fd, operation, fd, &event) == 0;
}

static size_t id_of(const struct sandbox_dns *dns, const struct exchange *x, size_t slot)
{
    return (size_t)(x - dns->exchanges) * SLOTS + slot;
}

/* A child of the daemon may have a copy of the descriptor, which would keep it in the set. */
static void close_slot(const struct sandbox_dns *dns, struct exchange *x, size_t slot)
{
    if (x->fds[slot] < 0)
        return;
    epoll_ctl(dns->epoll_fd, EPOLL_CTL_DEL, x->fds[slot], NULL);
    close(steal_fd(&x->fds[slot]));
}

static void finish(const struct sandbox_dns *dns, struct exchange *x)
{
    for (size_t i = 0; i < SLOTS && x->until_ms; i++)
        close_slot(dns, x, i);
    buf_release(&x->query);
    buf_release(&x->answer);
    x->until_ms = 0;
}

/* With all exchanges in use, the oldest gives way. */
static struct exchange *begin(struct sandbox_dns *dns)
{
    struct exchange *x = dns->exchanges;
    for (size_t i = 1; i < EXCHANGES_MAX; i++)
        if (dns->exchanges[i].until_ms < x->until_ms)
            x = &dns->exchanges[i];
    finish(dns, x);
    *x = (struct exchange){.until_ms = clock_boot_ms() + GIVE_UP_MS, .first = dns->preferred};
    for (size_t i = 0; i < SLOTS; i++)
        x->fds[i] = -1;
    return x;
}

static void ask_next(const struct sandbox_dns *dns, struct exchange *x)
{
    bool tcp = x->fds[CLIENT] >= 0;
    x->next_ms = clock_boot_ms() + NEXT_SERVER_MS;
    for (; x->asked < dns->servers_n; x->failed++) {
        size_t slot = (x->first + x->asked++) % dns->servers_n;
        const struct addrinfo *server = dns->servers[slot];
        int fd = x->fds[slot] = socket(
            server->ai_family, (tcp ? SOCK_STREAM : SOCK_DGRAM) | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
        if ((connect(fd, server->ai_addr, server->ai_addrlen) == 0 || errno == EINPROGRESS) &&
            (tcp || send(fd, x->query.data, x->query.len, 0) > 0) &&
            watch(dns, fd, EPOLL_CTL_ADD, tcp ? EPOLLOUT : EPOLLIN, id_of(dns, x, slot)))
            return;
        close_slot(dns, x, slot);
    }
}

static void on_failure(const struct sandbox_dns *dns, struct exchange *x, size_t slot)
{
    close_slot(dns, x, slot);
    x->failed++;
    ask_next(dns, x);
    if (x->failed >= dns->servers_n)
        finish(dns, x);
}

static void on_answer(struct sandbox_dns *dns, struct exchange *x, size_t slot)
{
    ssize_t n = recv(x->fds[slot], dns->message, sizeof(dns->message), 0);
    int code = dns->message[3] & 0xf;
    bool failed = code == RCODE_SERVFAIL || code == RCODE_REFUSED;
    if (n < 0 && errno == EAGAIN)
        return;
    if (n < HEADER_BYTES || (failed && x->failed + 1 < dns->servers_n)) {
        on_failure(dns, x, slot);
        return;
    }
    dns->preferred = failed ? dns->preferred : slot;
    if (dns->egress)
        sandbox_egress_learn(dns->egress, dns->message, (size_t)n);
    sendto(dns->udp_fd, dns->message, (size_t)n, 0, (struct sockaddr *)&x->client,
           sizeof(x->client));
    finish(dns, x);
}

/* The first server that accepts the connection gets it. */
static void on_connected(const struct sandbox_dns *dns, struct exchange *x, size_t slot)
{
    for (size_t i = 0; i < SERVERS_MAX; i++)
        if (i != slot)
            close_slot(dns, x, i);
    x->first = slot;
    x->asked = SLOTS;
    watch(dns, x->fds[slot], EPOLL_CTL_MOD, EPOLLIN, id_of(dns, x, slot));
    watch(dns, x->fds[CLIENT], EPOLL_CTL_ADD, EPOLLIN, id_of(dns, x, CLIENT));
}

static bool send_framed(int fd, const void *message, size_t len)
{
    cleanup_buf struct buf frame = BUF_INIT;
    const uint16_t length = htons((uint16_t)len);
    buf_append(&frame, &length, sizeof(length));
    buf_append(&frame, message, len);
    return send(fd, frame.data, frame.len, MSG_NOSIGNAL) == (ssize_t)frame.len;
}

static bool pass_message(const struct sandbox_dns *dns, const struct exchange *x, size_t from,
                         const unsigned char *message, size_t len)
{
    cleanup_buf struct buf refusal = BUF_INIT;
    if (len < HEADER_BYTES)
        return false;
    if (dns->egress && from != CLIENT)
        sandbox_egress_learn(dns->egress, message, len);
    else if (dns->egress && !sandbox_egress_admit(dns->egress, message, len, &refusal))
        return refusal.len > 0 && send_framed(x->fds[CLIENT], refusal.data, refusal.len);
    return send_framed(x->fds[from == CLIENT ? x->first : CLIENT], message, len);
}

/* Pass on the messages that the @n bytes in dns->message complete. */
static bool pass_bytes(const struct sandbox_dns *dns, struct exchange *x, size_t from, size_t n)
{
    struct buf *held = from == CLIENT ? &x->query : &x->answer;
    buf_append(held, dns->message, n);
    while (held->len >= LENGTH_BYTES) {
        const unsigned char *frame = (const unsigned char *)held->data;
        const size_t len = (size_t)frame[0] << 8 | frame[1];
        if (held->len < LENGTH_BYTES + len)
            break;
        if (!pass_message(dns, x, from, frame + LENGTH_BYTES, len))
            return false;
        buf_consume(held, LENGTH_BYTES + len);
    }
    return true;
}

/* A peer that does not read is cut off. */
static void relay(struct sandbox_dns *dns, struct exchange *x, size_t from)
{
    ssize_t n = recv(x->fds[from], dns->message, sizeof(dns->message), 0);
    if (n > 0 && pass_bytes(dns, x, from, (size_t)n))
        x->until_ms = clock_boot_ms() + GIVE_UP_MS;
    else if (n == 0 && from == CLIENT) /* it still waits for its answers */
        watch(dns, x->fds[CLIENT], EPOLL_CTL_DEL, 0, 0);
    else if (n >= 0 || errno != EAGAIN)
        finish(dns, x);
}

static void on_query(struct sandbox_dns *dns)
{
    struct sockaddr_in client;
    ssize_t n = recvfrom(dns->udp_fd, dns->message, sizeof(dns->message), 0,
                         (struct sockaddr *)&client, &(socklen_t){sizeof(client)});
    cleanup_buf struct buf refusal = BUF_INIT;
    if (n < HEADER_BYTES)
        return;
    if (dns->egress && !sandbox_egress_admit(dns->egress, dns->message, (size_t)n, &refusal)) {
        if (refusal.len > 0)
            sendto(dns->udp_fd, refusal.data, refusal.len, 0, (struct sockaddr *)&client,
                   sizeof(client));
        return;
    }
    struct exchange *x = begin(dns);
    x->client = client;
    buf_append(&x->query, dns->message, (size_t)n);
    ask_next(dns, x);
}

static void on_connection(struct sandbox_dns *dns)
{
    int fd = accept4(dns->tcp_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0)
        return;
    struct exchange *x = begin(dns);
    x->fds[CLIENT] = fd;
    ask_next(dns, x);
}

static void on_exchange(struct sandbox_dns *dns, const struct epoll_event *event)
{
    struct exchange *x = &dns->exchanges[event->data.u64 / SLOTS];
    size_t slot = event->data.u64 % SLOTS;
    if (x->fds[CLIENT] < 0)
        on_answer(dns, x, slot);
    else if (x->asked == SLOTS)
        relay(dns, x, slot);
    else if (event->events & (EPOLLERR | EPOLLHUP))
        on_failure(dns, x, slot);
    else
        on_connected(dns, x, slot);
}

void sandbox_dns_serve(struct sandbox_dns *dns)
{
    struct epoll_event event;
    if (!dns)
        return;
    /* One event at a time, since each may end an exchange. */
    for (int i = 0; i < EXCHANGES_MAX && epoll_wait(dns->epoll_fd, &event, 1, 0) == 1; i++) {
        if (event.data.u64 == EVENT_UDP)
            on_query(dns);
        else if (event.data.u64 == EVENT_TCP)
            on_connection(dns);
        else
            on_exchange(dns, &event);
    }
    int64_t now_ms = clock_boot_ms();
    for (struct exchange *x = dns->exchanges; x < dns->exchanges + EXCHANGES_MAX; x++) {
        if (x->until_ms && now_ms > x->until_ms)
            finish(dns, x);
        else if (x->until_ms && now_ms > x->next_ms)
            ask_next(dns, x);
    }
}

static int listen_on(struct sandbox_dns *dns, int type, int *ret_fd, struct err *err)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(53)};
    inet_pton(AF_INET, SANDBOX_RESOLVER, &address.sin_addr);
    int fd = *ret_fd = socket(AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) < 0 ||
        (type == SOCK_STREAM && listen(fd, EXCHANGES_MAX) < 0) ||
        !watch(dns, fd, EPOLL_CTL_ADD, EPOLLIN, type == SOCK_STREAM ? EVENT_TCP : EVENT_UDP))
        return err_errno(err, errno, "start the build's name server");
    return 0;
}

int sandbox_dns_new(const char *netns, struct sandbox_egress *egress, struct sandbox_dns **ret,
                    struct err *err)
{
    int home;
    int rv = netns_enter(netns, &home, err);
    if (rv < 0)
        return rv;
    struct sandbox_dns *dns = mem_alloc(1, sizeof(*dns));
    dns->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    dns->tcp_fd = -1;
    dns->egress = egress;
    rv = listen_on(dns, SOCK_DGRAM, &dns->udp_fd, err);
    if (rv == 0)
        rv = listen_on(dns, SOCK_STREAM, &dns->tcp_fd, err);
    netns_leave(home);
    if (rv < 0) {
        sandbox_dns_free(dns);
        return rv;
    }
    read_servers(dns);
    *ret = dns;
    return 0;
}

int sandbox_dns_fd(const struct sandbox_dns *dns)
{
    return dns ? dns->epoll_fd : -1;
}

void sandbox_dns_free(struct sandbox_dns *dns)
{
    if (!dns)
        return;
    for (size_t i = 0; i < EXCHANGES_MAX; i++)
        finish(dns, &dns->exchanges[i]);
    for (size_t i = 0; i < dns->servers_n; i++)
        freeaddrinfo(dns->servers[i]);
    cleanup_close_fn(&dns->udp_fd);
    cleanup_close_fn(&dns->tcp_fd);
    cleanup_close_fn(&dns->epoll_fd);
    free(dns);
}
