/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/client.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/cri/stream/upgrade.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    READ_BYTES = 64 << 10,
    QUEUE_BYTES = 64 << 10,
    /* Only answers to a client that asks and never reads can fill the queue this far. */
    QUEUE_MAX_BYTES = 1 << 20,
    PING_MS = 5000,
    FINISH_MS = 60000,
    FINISH_STOPPING_MS = 1000,
};

static void on_event(void *arg, const struct mux_event *event)
{
    struct client *c = arg;
    if (event->kind == MUX_CLOSE)
        c->gone = c->input_done = true;
    else if (c->on_event)
        c->on_event(c->arg, event);
}

void client_init(struct client *c, int fd, int stop_fd, const struct stream_protocol *protocol)
{
    *c = (struct client){.protocol = protocol,
                         .mux = protocol->websocket
                                    ? mux_new_websocket(protocol->base64, protocol->version >= 5)
                                    : mux_new_spdy(),
                         .fd = fd,
                         .stop_fd = stop_fd,
                         .idle_ms = CLIENT_IDLE_MS,
                         .active_ms = clock_boot_ms()};
    c->mux->on_event = on_event;
    c->mux->arg = c;
}

void client_release(struct client *c)
{
    c->mux->ops->free(c->mux);
    buf_release(&c->early);
    close(c->fd);
}

void client_send(struct client *c, uint32_t stream, const void *data, size_t len)
{
    if (c->gone)
        return;
    c->mux->ops->send(c->mux, stream, data, len);
    c->active_ms = clock_boot_ms();
}

void client_flush(struct client *c)
{
    struct buf *out = &c->mux->out;
    ssize_t n = out->len > 0 ? send(c->fd, out->data, out->len, MSG_NOSIGNAL) : 0;
    if (n >= 0)
        buf_consume(out, (size_t)n);
    else if (errno != EAGAIN && errno != EINTR)
        c->gone = true;
    if (c->gone)
        buf_reset(out);
}

bool client_has_room(const struct client *c)
{
    return c->mux->out.len < QUEUE_BYTES;
}

/* --- waiting ---------------------------------------------------------------------------------- */

static void feed(struct client *c, const void *data, size_t len)
{
    struct err err;
    c->active_ms = clock_boot_ms();
    if (c->mux->ops->feed(c->mux, data, len, &err) < 0) {
        log_warn("stream", "closing a connection: %s", err.msg);
        c->gone = c->input_done = true;
    }
}

static void receive(struct client *c)
{
    unsigned char data[READ_BYTES];
    ssize_t n = recv(c->fd, data, sizeof(data), 0);
    if (n > 0)
        feed(c, data, (size_t)n);
    else if (n == 0 || (errno != EAGAIN && errno != EINTR))
        c->gone = c->input_done = true;
}

/* The end of a connection is queued behind its data, in each proxy on the way. So while we do not
 * read, only a write shows that the client has left. Returns when to come back, or 0. */
static int64_t ping_if_stalled(struct client *c, bool reading, int64_t now)
{
    if (reading || c->gone)
        return c->ping_ms = 0;
    if (c->ping_ms != 0 && now >= c->ping_ms && c->mux->out.len == 0)
        c->mux->ops->ping(c->mux);
    if (now >= c->ping_ms)
        c->ping_ms = now + PING_MS;
    return c->ping_ms;
}

static int64_t earlier(int64_t a_ms, int64_t b_ms)
{
    return a_ms == 0 || (b_ms != 0 && b_ms < a_ms) ? b_ms : a_ms;
}

void client_wait(struct client *c, struct pollfd *fds, size_t n, bool wants_input, int64_t until_ms)
{
    int64_t now = clock_boot_ms();
    bool reading = wants_input && !c->input_done && c->mux->out.len < QUEUE_MAX_BYTES;
    until_ms = earlier(until_ms, ping_if_stalled(c, reading, now));
    until_ms = earlier(until_ms, c->gone ? now + c->idle_ms : c->active_ms + c->idle_ms);
    if (c->early.len > 0)
        until_ms = now;
    short events = (short)((reading ? POLLIN : 0) | (c->gone ? 0 : POLLRDHUP) |
                           (c->mux->out.len > 0 ? POLLOUT : 0));
    fds[0] = (struct pollfd){.fd = events ? c->fd : -1, .events = events};
    fds[1] = (struct pollfd){.fd = c->stopping ? -1 : c->stop_fd, .events = POLLIN};
    poll(fds, n, until_ms > now ? (int)(until_ms - now) : 0);

    if (c->early.len > 0) {
        feed(c, c->early.data, c->early.len);
        buf_release(&c->early);
    } else if (reading && (fds[0].revents & (POLLIN | POLLHUP | POLLERR))) {
        receive(c);
    }
    c->gone = c->gone || (fds[0].revents & (POLLRDHUP | POLLHUP | POLLERR));
    c->stopping = c->stopping || fds[1].revents;
    if (clock_boot_ms() - c->active_ms >= c->idle_ms)
        c->gone = c->input_done = true;
}

/* Closing first would lose output: a proxy that then gets one more byte from the client, such as a
 * ping, resets its connections and drops what it has not sent yet. */
void client_finish(struct client *c)
{
    c->on_event = NULL;
    c->mux->ops->close(c->mux);
    int64_t stop_ms = 0, queued_ms = clock_boot_ms();
    for (client_flush(c); !c->gone; client_flush(c)) {
        struct pollfd fds[CLIENT_FDS];
        int64_t now = clock_boot_ms();
        if (c->stopping && stop_ms == 0)
            stop_ms = now + FINISH_STOPPING_MS;
        /* A client that sends pings is alive, though it may be slow to read. */
        int64_t last_ms = queued_ms > c->active_ms ? queued_ms : c->active_ms;
        bool queued = c->mux->out.len > 0;
        int64_t until_ms = earlier(stop_ms, queued ? 0 : last_ms + FINISH_MS);
        if (until_ms != 0 && now >= until_ms)
            return;
        client_wait(c, fds, ARRAY_SIZE(fds), true, until_ms);
        if (queued)
            queued_ms = clock_boot_ms();
    }
}
