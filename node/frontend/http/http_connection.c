/* SPDX-License-Identifier: Apache-2.0 */
/* One client's socket, with or without TLS. A quiet connection holds no buffer. */
#include "node/frontend/http/http_internal.h"

#include "base/base.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <unistd.h>

enum {
    READ_BYTES = 16 << 10, /* a whole TLS record, so that none waits unseen inside OpenSSL */
    TURN_WRITE_BYTES = 256 << 10,
};

static void on_tls_error(struct http_connection *c, int rv)
{
    int why = SSL_get_error(c->tls, rv);
    bool plain = ERR_GET_REASON(ERR_peek_error()) == SSL_R_HTTP_REQUEST;
    ERR_clear_error();
    if (why == SSL_ERROR_WANT_WRITE) {
        c->tls_writes = true;
    } else if (why == SSL_ERROR_ZERO_RETURN && !c->at_end) {
        c->at_end = true;
    } else if (plain && !c->request) {
        SSL_free(steal(&c->tls));
        http_refuse(http_request_new(c), 400, ERR_INVALID, "this port requires TLS: use https://");
    } else if (why != SSL_ERROR_WANT_READ) {
        c->broken = true;
    }
}

static size_t read_some(struct http_connection *c, char *data)
{
    if (c->tls && !c->shut) {
        ERR_clear_error();
        int n = SSL_read(c->tls, data, READ_BYTES);
        if (n <= 0)
            on_tls_error(c, n);
        return n > 0 ? (size_t)n : 0;
    }
    ssize_t n = recv(c->fd, data, READ_BYTES, 0);
    c->at_end = n == 0;
    c->broken |= n < 0 && errno != EAGAIN && errno != EINTR;
    return n > 0 ? (size_t)n : 0;
}

static size_t write_some(struct http_connection *c, const char *data, size_t len)
{
    if (c->tls) {
        size_t n = 0;
        ERR_clear_error();
        if (SSL_write_ex(c->tls, data, len, &n) != 1)
            on_tls_error(c, 0);
        return n;
    }
    ssize_t n = send(c->fd, data, len, MSG_NOSIGNAL);
    c->broken |= n < 0 && errno != EAGAIN && errno != EINTR;
    return n > 0 ? (size_t)n : 0;
}

static bool may_read(const struct http_connection *c)
{
    return !c->at_end && c->in.len < READ_BYTES;
}

static void receive(struct http_connection *c)
{
    char data[READ_BYTES];
    size_t n = read_some(c, data);
    if (n == 0 || c->last)
        return;
    buf_append(&c->in, data, n);
    /* Headers that trickle in gain no time, nor does a client that talks but never reads. */
    c->moved |= c->request && c->request->has_head && c->out.len == 0;
}

static void flush(struct http_connection *c)
{
    size_t until = c->sent + TURN_WRITE_BYTES;
    while (!c->broken && c->sent < c->out.len && c->sent < until) {
        size_t n = write_some(c, c->out.data + c->sent, c->out.len - c->sent);
        if (n == 0)
            break;
        c->sent += n;
        c->moved = true;
    }
    if (c->sent < c->out.len - c->sent)
        return;
    if (c->sent == c->out.len)
        buf_release(&c->out);
    else
        buf_consume(&c->out, c->sent);
    c->sent = 0;
}

/* We go on reading until the client closes: unread bytes would make the kernel reset the
 * connection, and the answer might be lost (RFC 9112, section 9.6). */
static void shut(struct http_connection *c)
{
    if (c->tls) {
        SSL_shutdown(c->tls);
        ERR_clear_error();
    }
    shutdown(c->fd, SHUT_WR);
    c->shut = true;
}

/* After the client's last byte. Some close their half and still wait for the answer. */
static bool is_over(const struct http_connection *c)
{
    const struct http_request *r = c->request;
    if (!r)
        return c->out.len == 0 && c->in.len == 0;
    if (r->mode == HTTP_MODE_RAW || r->paused)
        return false;
    return !r->whole || (r->events && !r->upload);
}

static bool waits_for_client(const struct http_connection *c)
{
    const struct http_request *r = c->request;
    return c->out.len > 0 || !r || (!r->whole && !r->paused);
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct http_connection *c = poll->data;
    c->broken |= status < 0 || (events & UV_PRIORITIZED);
    c->readable |= (events & UV_READABLE) != 0;
    http_wake(c);
}

static void on_impatient(uv_timer_t *timer)
{
    http_connection_close(timer->data);
}

static void wait_for_more(struct http_connection *c)
{
    int events =
        (may_read(c) ? UV_READABLE : 0) | (c->out.len > 0 || c->tls_writes ? UV_WRITABLE : 0);
    /* A client that closed its half may close the rest. libuv reports that as any event asked for.
     */
    if (events == 0 && c->request && c->request->told_end)
        events = UV_PRIORITIZED;
    if (events != c->polled)
        uv_poll_start(&c->poll, events, on_poll);
    c->polled = events;
    if (!waits_for_client(c))
        uv_timer_stop(&c->patience);
    else if (c->moved || !uv_is_active((uv_handle_t *)&c->patience))
        uv_timer_start(&c->patience, on_impatient, c->http->config.patience_ms, 0);
}

bool http_connection_turn(struct http_connection *c)
{
    bool ready = c->readable || c->tls_writes;
    c->moved = c->readable = c->tls_writes = false;
    if (ready && !c->broken && may_read(c))
        receive(c);
    flush(c);
    if (c->broken)
        return false;
    bool more = !c->last && http_request_step(c);
    if (c->in.len == 0 || c->last)
        buf_release(&c->in);
    if (c->last && c->out.len == 0 && !c->shut && !c->broken)
        shut(c);
    if (more)
        http_wake(c);
    else if (c->at_end && is_over(c))
        return false;
    /* The next turn may well send it all, and changing the poll costs two system calls. */
    if (!more || c->moved)
        wait_for_more(c);
    return true;
}

struct http_connection *http_connection_new(struct http *http, int fd)
{
    struct http_connection *c = mem_alloc(1, sizeof(*c));
    c->http = http;
    c->fd = fd;
    c->readable = true;
    if (http->config.new_tls) {
        c->tls = http->config.new_tls(http->config.arg);
        check(c->tls && SSL_set_fd(c->tls, fd) == 1);
        SSL_set_accept_state(c->tls);
        SSL_set_options(c->tls, SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_NO_RENEGOTIATION);
        SSL_set_mode(c->tls, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                                 SSL_MODE_RELEASE_BUFFERS);
    }
    check(uv_poll_init(http->config.loop, &c->poll, fd) == 0);
    uv_timer_init(http->config.loop, &c->patience);
    c->poll.data = c->patience.data = c;
    c->handles = 2;
    wait_for_more(c);
    return c;
}

static void on_closed(uv_handle_t *handle)
{
    struct http_connection *c = handle->data;
    if (--c->handles == 0)
        free(c);
}

void http_connection_close(struct http_connection *c)
{
    struct http_request *r = c->request;
    flush(c);
    http_forget(c);
    uv_close((uv_handle_t *)&c->poll, on_closed);
    uv_close((uv_handle_t *)&c->patience, on_closed);
    SSL_free(c->tls);
    close(c->fd);
    buf_release(&c->in);
    buf_release(&c->out);
    if (!r)
        return;
    r->connection = NULL;
    if (r->events)
        r->events->on_close(r->arg);
    if (r->events || !r->handed)
        http_request_free(r);
}
