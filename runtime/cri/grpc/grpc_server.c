/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/grpc/grpc_server.h"

#include "base/base.h"
#include "base/log.h"
#include "base/net/connection_limit.h"
#include "base/time/clock.h"
#include "runtime/cri/grpc/grpc_connection.h"
#include "runtime/cri/grpc/grpc_workers.h"

#include <errno.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    CLIENTS_MAX = 1024,
    FIRST_CALL_MS = 1000, /* a new connection has this long before it counts as idle */
    STOP_WAIT_MS = 5000,
    ACCEPT_PAUSE_MS = 100, /* when there is no descriptor, or no idle client */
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
    int64_t used_ms; /* when bytes last moved */
    int64_t opened_ms;
};

struct server {
    const struct grpc_service *service;
    struct grpc_workers *workers;
    struct client *clients;
    size_t clients_n, clients_max;
    bool warned; /* that the limit was reached */
    int64_t accept_at_ms;
    int64_t trim_at_ms; /* INT64_MAX: not due */
};

static int on_call(void *arg, struct grpc_call *call, struct err *err)
{
    return grpc_workers_submit(arg, call, err);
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
    client->used_ms = clock_boot_ms();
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
        client->used_ms = clock_boot_ms();
    }
}

/* The GOAWAY tells a gRPC client that it may repeat a call which it has just sent. */
static void dismiss_client(struct server *server, struct client *client)
{
    grpc_connection_shut_down(client->connection);
    send_output(client);
    drop_client(server, client);
}

/* Close the connection that has been idle for longest. False if none is idle. */
static bool make_room(struct server *server, int64_t now_ms)
{
    struct client *oldest = NULL;
    int64_t oldest_ms = now_ms;
    if (!server->warned)
        log_warn("cri", "%zu connections are open, so idle ones are closed; a client may leak them",
                 server->clients_n);
    server->warned = true;
    for (struct client *c = server->clients; c < server->clients + server->clients_n; c++) {
        const int64_t idle_ms = connection_idle_from(
            c->used_ms, c->unsent.len > 0 || grpc_connection_has_calls(c->connection));
        if (idle_ms < oldest_ms && now_ms - c->opened_ms >= FIRST_CALL_MS &&
            !grpc_connection_is_working(c->connection)) {
            oldest = c;
            oldest_ms = idle_ms;
        }
    }
    if (oldest)
        dismiss_client(server, oldest);
    return oldest != NULL;
}

/* A client for which there is no room waits in the socket's backlog. */
static void accept_client(struct server *server, int listen_fd)
{
    const int64_t now_ms = clock_boot_ms();
    const bool room = server->clients_n < server->clients_max || make_room(server, now_ms);
    int fd = room ? accept4(listen_fd, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK) : -1;
    if (fd < 0) {
        server->accept_at_ms = now_ms + ACCEPT_PAUSE_MS;
        return;
    }
    struct grpc_connection *connection =
        grpc_connection_new(server->service, on_call, server->workers);
    ARRAY_ADD(server->clients, server->clients_n) =
        (struct client){.fd = fd, .connection = connection, .used_ms = now_ms, .opened_ms = now_ms};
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
    /* In this order, because a call that has finished looks stalled until its response is sent. */
    if (fds[POLL_LISTENER].revents)
        accept_client(server, listen_fd);
    if (fds[POLL_WORKERS].revents)
        finish_calls(server);
    return !fds[POLL_STOP].revents;
}

bool grpc_server_run(const struct grpc_service *service, int listen_fd, int stop_fd)
{
    struct server server = {.service = service,
                            .workers = grpc_workers_new(service),
                            .clients_max = connection_limit(CLIENTS_MAX),
                            .trim_at_ms = clock_boot_ms() + TRIM_MS};
    while (step(&server, listen_fd, stop_fd)) {
    }
    shutdown(listen_fd, SHUT_RDWR); /* new connections are refused */
    while (server.clients_n > 0)
        dismiss_client(&server, &server.clients[0]);
    free(server.clients);
    if (!grpc_workers_stop(server.workers, STOP_WAIT_MS))
        return false;
    finish_calls(&server);
    grpc_workers_free(server.workers);
    return true;
}
