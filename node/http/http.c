/* SPDX-License-Identifier: Apache-2.0 */
#include "node/http/http_internal.h"

#include "base/base.h"
#include "base/clock.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <sys/resource.h>
#include <unistd.h>
#include <utlist.h>

enum {
    HELD_MAX_BYTES = 64 << 20,
    PATIENCE_MS = 60000,
    ROUND_NS = 4000000,
    ROUND_ACCEPTS = 32,
    REST_MS = 200,
    KEEPALIVE_S = 60,
    KEEPALIVE_AGAIN_S = 10,
};

/* Close the connection that has kept us waiting for longest, other than @keep, among those that
 * hold at least @bytes. False: there is none. */
static bool evict(struct http *http, const struct http_connection *keep, size_t bytes)
{
    for (struct http_connection *c = http->connections; c; c = c->next) {
        if (c != keep && c->held_bytes >= bytes && uv_is_active((uv_handle_t *)&c->patience)) {
            http_connection_close(c);
            return true;
        }
    }
    return false;
}

static void account(struct http *http, struct http_connection *c)
{
    const struct http_request *r = c->request;
    http->held_bytes -= c->held_bytes;
    c->held_bytes = c->in.len + c->out.len +
                    (r ? r->line.len + r->target.len + r->headers.len + r->body.len : 0);
    http->held_bytes += c->held_bytes;
    if (c->moved) {
        DL_DELETE(http->connections, c);
        DL_APPEND(http->connections, c);
    }
    while (http->held_bytes > HELD_MAX_BYTES && evict(http, c, 1)) {
    }
}

static void unqueue(struct http_connection *c)
{
    if (c->queue_prev)
        DL_DELETE2(c->http->queue, c, queue_prev, queue_next);
    c->queue_prev = NULL;
}

static void on_turns(uv_idle_t *idle)
{
    struct http *http = idle->data;
    int64_t until_ns = clock_mono_ns() + ROUND_NS;
    while (http->queue && clock_mono_ns() < until_ns) {
        struct http_connection *c = http->queue;
        unqueue(c);
        if (http_connection_turn(c))
            account(http, c);
        else
            http_connection_close(c);
    }
    if (!http->queue)
        uv_idle_stop(idle);
}

void http_wake(struct http_connection *c)
{
    if (c->queue_prev)
        return;
    DL_APPEND2(c->http->queue, c, queue_prev, queue_next);
    uv_idle_start(&c->http->turns, on_turns);
}

void http_forget(struct http_connection *c)
{
    unqueue(c);
    DL_DELETE(c->http->connections, c);
    c->http->connections_n--;
    c->http->held_bytes -= c->held_bytes;
}

/* Keep-alives find the client of a quiet stream that vanished, such as a phone. */
static void tune(int fd)
{
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &(int){1}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &(int){KEEPALIVE_S}, sizeof(int));
    setsockopt(fd, IPPROTO_TCP, TCP_KEEPINTVL, &(int){KEEPALIVE_AGAIN_S}, sizeof(int));
}

static void admit(struct http *http, int fd, const struct sockaddr *address)
{
    if (http->connections_n >= http->connections_max && !evict(http, NULL, 0)) {
        close(fd);
        return;
    }
    struct http_connection *c = http_connection_new(http, fd);
    if (!http->path) {
        tune(fd);
        uv_ip_name(address, c->source, sizeof(c->source));
    }
    DL_APPEND(http->connections, c);
    http->connections_n++;
    http_wake(c);
}

static void on_rested(uv_timer_t *timer);

static void on_clients(uv_poll_t *poll, int status, int events)
{
    struct http *http = poll->data;
    bool failed = status < 0;
    (void)events;
    for (int i = 0; i < ROUND_ACCEPTS && !failed; i++) {
        struct sockaddr_storage address;
        socklen_t len = sizeof(address);
        int fd = accept4(http->fd, (struct sockaddr *)&address, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
        if (fd >= 0)
            admit(http, fd, (struct sockaddr *)&address);
        else if (errno == EAGAIN)
            return;
        else
            failed = errno != ECONNABORTED && errno != EINTR;
    }
    if (failed) { /* out of descriptors: the socket stays readable, and the loop would spin */
        uv_poll_stop(poll);
        uv_timer_start(&http->rest, on_rested, REST_MS, 0);
    }
}

static void on_rested(uv_timer_t *timer)
{
    struct http *http = timer->data;
    uv_poll_start(&http->poll, UV_READABLE, on_clients);
}

/* The log and the containers need descriptors more than clients do. */
static size_t connections_max(void)
{
    struct rlimit files;
    check(getrlimit(RLIMIT_NOFILE, &files) == 0);
    return files.rlim_cur / 4 < HTTP_CONNECTIONS_MAX ? files.rlim_cur / 4 : HTTP_CONNECTIONS_MAX;
}

int http_start(const struct http_config *config, struct http **ret_http, struct err *err)
{
    cleanup_close int fd = -1;
    int rv = http_open_socket(config->listen, &fd, err);
    if (rv < 0)
        return rv;
    struct http *http = mem_alloc(1, sizeof(*http));
    http->config = *config;
    http->config.listen = NULL;
    if (config->patience_ms == 0)
        http->config.patience_ms = PATIENCE_MS;
    if (str_starts(config->listen, "unix:"))
        http->path = str_copy(config->listen + strlen("unix:"));
    http->fd = steal_fd(&fd);
    http->connections_max = connections_max();
    check(uv_poll_init(config->loop, &http->poll, http->fd) == 0);
    uv_timer_init(config->loop, &http->rest);
    uv_idle_init(config->loop, &http->turns);
    http->poll.data = http->rest.data = http->turns.data = http;
    http->handles = 3;
    uv_poll_start(&http->poll, UV_READABLE, on_clients);
    *ret_http = http;
    return 0;
}

static void on_closed(uv_handle_t *handle)
{
    struct http *http = handle->data;
    if (--http->handles > 0)
        return;
    free(http->path);
    free(http);
}

void http_stop(struct http *http)
{
    while (http->connections)
        http_connection_close(http->connections);
    uv_close((uv_handle_t *)&http->poll, on_closed);
    uv_close((uv_handle_t *)&http->rest, on_closed);
    uv_close((uv_handle_t *)&http->turns, on_closed);
    close(http->fd);
    if (http->path)
        unlink(http->path);
}
