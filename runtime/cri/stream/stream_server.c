/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/stream_server.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/hostport.h"
#include "base/os/thread.h"
#include "base/time/clock.h"
#include "runtime/cri/stream/client.h"
#include "runtime/cri/stream/tickets.h"
#include "runtime/cri/stream/upgrade.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

enum {
    ACCEPT_RETRY_MS = 100,
    CLOSE_SECONDS = 3,
};

/* A connection whose HTTP request is not complete. */
struct request {
    int fd;
    struct upgrade *upgrade;
    int64_t due_ms;
};

struct stream_server {
    int fd, stop_fd;
    char *address; /* with the real port */
    stream_serve_cb *serve;
    void *arg;
    struct request requests[STREAM_REQUESTS_MAX]; /* the listening thread's; oldest first */
    size_t requests_n;

    pthread_mutex_t lock;
    pthread_cond_t thread_ended;
    struct tickets tickets;
    size_t threads; /* the listening one, and one for each session */
};

struct session {
    struct stream_server *server;
    struct ticket *ticket;
    struct client client;
};

/* --- sessions --------------------------------------------------------------------------------- */

static bool reserve_thread(struct stream_server *server)
{
    pthread_mutex_lock(&server->lock);
    bool room = server->threads < 1 + STREAM_SESSIONS_MAX;
    server->threads += room;
    pthread_mutex_unlock(&server->lock);
    return room;
}

static void release_thread(struct stream_server *server)
{
    pthread_mutex_lock(&server->lock);
    server->threads--;
    pthread_cond_signal(&server->thread_ended);
    pthread_mutex_unlock(&server->lock);
}

static void session_free(struct session *session)
{
    client_release(&session->client);
    ticket_free(session->ticket);
    free(session);
}

static void *run_session(void *arg)
{
    struct session *session = arg;
    struct stream_server *server = session->server;
    server->serve(server->arg, &session->client, session->ticket);
    session_free(session);
    mem_thread_end();
    release_thread(server);
    return NULL;
}

/* A new socket has room for so short a response. */
static void refuse(int fd, const char *status, const char *text)
{
    cleanup_buf struct buf response = BUF_INIT;
    upgrade_refuse(status, text, &response);
    send(fd, response.data, response.len, MSG_NOSIGNAL);
}

/* Answer a complete request, behind which @rest_len more bytes have come. */
static void answer(struct stream_server *server, struct request *r, const char *rest,
                   size_t rest_len)
{
    pthread_mutex_lock(&server->lock);
    struct ticket *ticket =
        tickets_take(&server->tickets, upgrade_path(r->upgrade), clock_boot_ms());
    pthread_mutex_unlock(&server->lock);
    if (!ticket) {
        refuse(r->fd, "404 Not Found", "unknown, used or expired token");
        return;
    }
    cleanup_buf struct buf response = BUF_INIT;
    const struct stream_protocol *protocol =
        upgrade_accept(r->upgrade, ticket->kind == TICKET_PORT_FORWARD, &response);
    if (!protocol || !reserve_thread(server)) {
        if (protocol)
            refuse(r->fd, "429 Too Many Requests", "too many streaming sessions on this node");
        else
            send(r->fd, response.data, response.len, MSG_NOSIGNAL);
        ticket_free(ticket);
        return;
    }
    struct session *session = mem_alloc(1, sizeof(*session));
    *session = (struct session){.server = server, .ticket = ticket};
    client_init(&session->client, steal_fd(&r->fd), server->stop_fd, protocol);
    buf_append(&session->client.mux->out, response.data, response.len);
    buf_append(&session->client.early, rest, rest_len);
    if (!thread_start(run_session, session)) {
        refuse(session->client.fd, "503 Service Unavailable", "cannot start a thread");
        session_free(session);
        release_thread(server);
    }
}

/* --- requests --------------------------------------------------------------------------------- */

/* False when the request is over. */
static bool read_request(struct stream_server *server, struct request *r)
{
    char data[16 << 10];
    ssize_t n = recv(r->fd, data, sizeof(data), 0);
    if (n <= 0)
        return n < 0 && (errno == EAGAIN || errno == EINTR);
    size_t used = 0;
    int rv = upgrade_feed(r->upgrade, data, (size_t)n, &used);
    if (rv > 0)
        answer(server, r, data + used, (size_t)n - used);
    else if (rv == ERR_TOOBIG)
        refuse(r->fd, "431 Request Header Fields Too Large", "the request is too large");
    else if (rv < 0)
        refuse(r->fd, "400 Bad Request", "invalid HTTP request");
    return rv == 0;
}

static void drop_request(struct stream_server *server, size_t i)
{
    struct request *r = &server->requests[i];
    if (r->fd >= 0)
        close(r->fd);
    upgrade_free(r->upgrade);
    memmove(r, r + 1, (--server->requests_n - i) * sizeof(*r));
}

static void accept_request(struct stream_server *server)
{
    int fd = accept4(server->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC), on = 1;
    if (fd < 0) {
        if (errno != EAGAIN && errno != EINTR && errno != ECONNABORTED)
            poll(NULL, 0, ACCEPT_RETRY_MS); /* out of descriptors or memory */
        return;
    }
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on));
    /* Silent connections must not keep the kubelet out. */
    if (server->requests_n == STREAM_REQUESTS_MAX)
        drop_request(server, 0);
    server->requests[server->requests_n++] = (struct request){
        .fd = fd, .upgrade = upgrade_new(), .due_ms = clock_boot_ms() + STREAM_REQUEST_MS};
}

static void *run_listener(void *arg)
{
    struct stream_server *server = arg;
    for (;;) {
        struct pollfd fds[2 + STREAM_REQUESTS_MAX] = {{.fd = server->stop_fd, .events = POLLIN},
                                                      {.fd = server->fd, .events = POLLIN}};
        size_t n = server->requests_n;
        for (size_t i = 0; i < n; i++)
            fds[2 + i] = (struct pollfd){.fd = server->requests[i].fd, .events = POLLIN};
        int64_t left = server->requests[0].due_ms - clock_boot_ms();
        poll(fds, 2 + n, n == 0 ? -1 : left > 0 ? (int)left : 0);
        if (fds[0].revents)
            break;
        int64_t now = clock_boot_ms();
        while (n-- > 0) {
            struct request *r = &server->requests[n];
            if ((fds[2 + n].revents && !read_request(server, r)) || now >= r->due_ms)
                drop_request(server, n);
        }
        if (fds[1].revents)
            accept_request(server);
    }
    while (server->requests_n > 0)
        drop_request(server, server->requests_n - 1);
    release_thread(server);
    return NULL;
}

/* --- the server ------------------------------------------------------------------------------- */

static int listen_on(const char *address, int *ret_fd, char **ret_address, struct err *err)
{
    struct in6_addr ip;
    int port, on = 1;
    cleanup_free char *bare = str_copy(address);
    if (str_ends(bare, ":0")) /* hostport_parse() takes that only as no port */
        bare[strlen(bare) - 2] = '\0';
    if (!hostport_parse(bare, &ip, &port) ||
        (netip_is4(&ip) && netip_to4(&ip).s_addr == INADDR_ANY))
        return err_set(err, ERR_INVALID,
                       "invalid stream address '%s': expected one IP address and a port, such as "
                       "127.0.0.1:0",
                       address);
    union {
        struct sockaddr any;
        struct sockaddr_in four;
        struct sockaddr_in6 six;
    } at = {.six = {.sin6_family = AF_INET6, .sin6_port = htons((uint16_t)port), .sin6_addr = ip}};
    socklen_t len = netip_is4(&ip) ? sizeof(at.four) : sizeof(at.six);
    if (netip_is4(&ip))
        at.four = (struct sockaddr_in){
            .sin_family = AF_INET, .sin_port = htons((uint16_t)port), .sin_addr = netip_to4(&ip)};
    cleanup_close int fd = socket(at.any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) < 0 ||
        bind(fd, &at.any, len) < 0 || listen(fd, SOMAXCONN) < 0 ||
        getsockname(fd, &at.any, &len) < 0)
        return err_errno(err, errno, "listen on stream address %s", address);
    bool loopback = netip_is4(&ip) ? ntohl(netip_to4(&ip).s_addr) >> 24 == IN_LOOPBACKNET
                                   : IN6_IS_ADDR_LOOPBACK(&ip);
    if (!loopback)
        log_warn("stream", "%s is not a loopback address, and streams are not encrypted", address);
    *ret_address =
        hostport_format(&ip, ntohs(netip_is4(&ip) ? at.four.sin_port : at.six.sin6_port));
    *ret_fd = steal_fd(&fd);
    return 0;
}

static void server_free(struct stream_server *server)
{
    cleanup_close_fn(&server->fd);
    cleanup_close_fn(&server->stop_fd);
    tickets_release(&server->tickets);
    free(server->address);
    free(server);
}

int stream_server_open(const char *address, stream_serve_cb *serve, void *arg,
                       struct stream_server **ret_server, struct err *err)
{
    struct stream_server *server = mem_alloc(1, sizeof(*server));
    *server = (struct stream_server){.fd = -1,
                                     .stop_fd = eventfd(0, EFD_CLOEXEC),
                                     .serve = serve,
                                     .arg = arg,
                                     .lock = PTHREAD_MUTEX_INITIALIZER,
                                     .thread_ended = PTHREAD_COND_INITIALIZER,
                                     .threads = 1};
    int rv = server->stop_fd < 0 ? err_errno(err, errno, "create an eventfd")
                                 : listen_on(address, &server->fd, &server->address, err);
    if (rv == 0 && !thread_start(run_listener, server))
        rv = err_set(err, ERR_UNAVAILABLE, "cannot start the streaming server's thread");
    if (rv < 0)
        server_free(server);
    else
        *ret_server = server;
    return rv;
}

bool stream_server_close(struct stream_server *server)
{
    if (!server)
        return true;
    struct timespec until;
    clock_gettime(CLOCK_MONOTONIC, &until);
    until.tv_sec += CLOSE_SECONDS;
    eventfd_write(server->stop_fd, 1);
    pthread_mutex_lock(&server->lock);
    for (int rv = 0; server->threads > 0 && rv == 0;)
        rv = pthread_cond_clockwait(&server->thread_ended, &server->lock, CLOCK_MONOTONIC, &until);
    bool ended = server->threads == 0;
    pthread_mutex_unlock(&server->lock);
    if (ended)
        server_free(server);
    return ended;
}

int stream_server_offer(struct stream_server *server, struct ticket *ticket, char **ret_url,
                        struct err *err)
{
    pthread_mutex_lock(&server->lock);
    int rv = tickets_add(&server->tickets, ticket, clock_boot_ms(), err);
    if (rv == 0)
        *ret_url = str_printf("http://%s%s", server->address, ticket->path);
    pthread_mutex_unlock(&server->lock);
    return rv;
}
