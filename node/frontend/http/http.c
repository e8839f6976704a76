/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"
#include "base/net/connection_limit.h"
#include "base/time/clock.h"

#include <netinet/tcp.h>
#include <unistd.h>
#include <utlist.h>

enum {
    HELD_MAX_BYTES = 64 << 20,
    PATIENCE_MS = 60000,
    ROUND_NS = 4000000,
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

static void admit(void *arg, int fd, const struct sockaddr *address)
{
    struct http *http = arg;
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
    http->connections_max = connection_limit(HTTP_CONNECTIONS_MAX);
    uv_idle_init(config->loop, &http->turns);
    http->turns.data = http;
    http->handles = 2;
    acceptor_init(&http->acceptor, config->loop, admit, http);
    acceptor_start(&http->acceptor, steal_fd(&fd));
    *ret_http = http;
    return 0;
}

static void on_closed(void *arg)
{
    struct http *http = arg;
    if (--http->handles > 0)
        return;
    free(http->path);
    free(http);
}

static void on_turns_closed(uv_handle_t *handle)
{
    on_closed(handle->data);
}

void http_stop(struct http *http)
{
    while (http->connections)
        http_connection_close(http->connections);
    acceptor_close(&http->acceptor, on_closed);
    uv_close((uv_handle_t *)&http->turns, on_turns_closed);
    if (http->path)
        unlink(http->path);
}
