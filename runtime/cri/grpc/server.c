/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/server.h"

#include "base/base.h"
#include "base/clock.h"
#include "base/log.h"
#include "runtime/cri/grpc/connection.h"
#include "runtime/cri/grpc/workers.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    CLIENTS_MAX = 128,
    STOP_WAIT_MS = 5000,
    ACCEPT_PAUSE_MS = 100, /* after running out of descriptors */
    TRIM_MS = 5000,        /* from a call to giving its memory back to the kernel */
    POLL_MAX_MS = 60000,
};

enum {
    POLL_STOP,
    POLL_LISTENER,
    POLL_WORKERS,
    POLL_CLIENTS
};

struct client {
    int fd;
    struct grpc_connection *connection;
    struct buf unsent;
};

struct server {
    const struct grpc_service *service;
    struct grpc_workers *workers;
    struct client clients[CLIENTS_MAX];
    size_t clients_n;
    bool full; /* it was logged that a client was turned away */
    int64_t accept_at_ms;
    int64_t trim_at_ms; /* INT64_MAX: not due */
};

static int on_call(void *arg, struct grpc_call *call, struct err *err)
{
    return grpc_workers_submit(arg, call, err);
}

static void accept_client(struct server *server, int listen_fd)
{
    int fd = accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    if (fd < 0) {
        server->accept_at_ms = clock_boot_ms() + ACCEPT_PAUSE_MS;
        return;
    }
    bool full = server->clients_n == CLIENTS_MAX;
    if (full && !server->full)
        log_warn("cri", "refusing new connections: %d are open", CLIENTS_MAX);
    server->full = full;
    if (full)
        close(fd);
    else
        server->clients[server->clients_n++] = (struct client){
            .fd = fd, .connection = grpc_connection_new(server->service, on_call, server->workers)};
}

/* The last client takes its place. */
static void drop_client(struct server *server, struct client *client)
{
    grpc_connection_free(client->connection);
    buf_release(&client->unsent);
    close(client->fd);
    *client = server->clients[--server->clients_n];
}

/* False when the connection is over, here and in send_output(). */
static bool receive_input(struct client *client)
{
    char data[32 << 10];
    ssize_t len = read(client->fd, data, sizeof(data));
    if (len <= 0)
        return len < 0 && (errno == EAGAIN || errno == EINTR);
    bool open = grpc_connection_receive(client->connection, data, (size_t)len);
    explicit_bzero(data, (size_t)len);
    return open;
}

static bool send_output(struct client *client)
{
    for (;;) {
        bool open = grpc_connection_output(client->connection, &client->unsent);
        if (client->unsent.len == 0) {
            buf_release(&client->unsent);
            return open;
        }
        ssize_t len = send(client->fd, client->unsent.data, client->unsent.len, MSG_NOSIGNAL);
        if (len < 0)
            return errno == EAGAIN || errno == EINTR;
        buf_consume(&client->unsent, (size_t)len);
    }
}

static void finish_calls(struct server *server)
{
    for (struct grpc_call *call = grpc_workers_take(server->workers), *next; call; call = next) {
        next = call->next;
        grpc_connection_finish(call);
    }
}

/* Do what is due and send what can be sent. Returns how long poll() may wait. */
static int advance(struct server *server, int64_t now_ms)
{
    if (server->trim_at_ms <= now_ms) {
        server->trim_at_ms = INT64_MAX;
        mem_trim();
    }
    int64_t wake_ms = server->accept_at_ms > now_ms ? server->accept_at_ms : server->trim_at_ms;
    for (size_t i = server->clients_n; i-- > 0;) {
        struct client *client = &server->clients[i];
        int64_t deadline_ms = grpc_connection_expire(client->connection, now_ms);
        wake_ms = deadline_ms < wake_ms ? deadline_ms : wake_ms;
        if (!send_output(client))
            drop_client(server, client);
    }
    if (wake_ms == INT64_MAX)
        return -1;
    return wake_ms - now_ms < POLL_MAX_MS ? (int)(wake_ms - now_ms) : POLL_MAX_MS;
}

/* False when it is time to stop. */
static bool step(struct server *server, int listen_fd, int stop_fd)
{
    int64_t now_ms = clock_boot_ms();
    int timeout_ms = advance(server, now_ms);
    struct pollfd fds[POLL_CLIENTS + CLIENTS_MAX] = {
        [POLL_STOP] = {.fd = stop_fd, .events = POLLIN},
        [POLL_LISTENER] = {.fd = server->accept_at_ms > now_ms ? -1 : listen_fd, .events = POLLIN},
        [POLL_WORKERS] = {.fd = grpc_workers_fd(server->workers), .events = POLLIN},
    };
    /* A client that does not read is not read from, so that it cannot pile up responses. */
    for (size_t i = 0; i < server->clients_n; i++)
        fds[POLL_CLIENTS + i] =
            (struct pollfd){.fd = server->clients[i].fd,
                            .events = server->clients[i].unsent.len ? POLLOUT : POLLIN};
    if (poll(fds, POLL_CLIENTS + server->clients_n, timeout_ms) <= 0)
        return true;
    if (server->trim_at_ms == INT64_MAX)
        server->trim_at_ms = clock_boot_ms() + TRIM_MS;
    for (size_t i = server->clients_n; i-- > 0;)
        if ((fds[POLL_CLIENTS + i].revents & ~POLLOUT) && !receive_input(&server->clients[i]))
            drop_client(server, &server->clients[i]);
    if (fds[POLL_WORKERS].revents)
        finish_calls(server);
    if (fds[POLL_LISTENER].revents)
        accept_client(server, listen_fd);
    return !fds[POLL_STOP].revents;
}

bool grpc_serve(const struct grpc_service *service, int listen_fd, int stop_fd)
{
    struct server server = {.service = service,
                            .workers = grpc_workers_new(service),
                            .trim_at_ms = clock_boot_ms() + TRIM_MS};
    while (step(&server, listen_fd, stop_fd)) {
    }
    shutdown(listen_fd, SHUT_RDWR); /* new connections are refused */
    while (server.clients_n > 0) {
        grpc_connection_shut_down(server.clients[0].connection);
        send_output(&server.clients[0]);
        drop_client(&server, &server.clients[0]);
    }
    if (!grpc_workers_stop(server.workers, STOP_WAIT_MS))
        return false;
    finish_calls(&server);
    grpc_workers_free(server.workers);
    return true;
}
