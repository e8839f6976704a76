/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/cri/stream/port_forward.h"

#include "base/base.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "runtime/cri/stream/client.h"
#include "runtime/cri/stream/tickets.h"
#include "runtime/cri/stream/upgrade.h"

#include <errno.h>
#include <linux/sockios.h>
#include <stdatomic.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

enum {
    READ_BYTES = 32 << 10,
    DRAIN_POLL_MS = 50,
};

enum side {
    SIDE_DATA,
    SIDE_ERROR,
    SIDES,
};

struct connection {
    char request_id[MUX_VALUE_MAX];
    uint16_t port;
    struct {
        bool open, ended; /* ended: we send no more on it */
        uint32_t id;
    } streams[SIDES];
    int fd;           /* -1 until both streams are open */
    struct buf input; /* for the pod */
    bool client_ended;
    bool input_shut; /* the pod has got that end, or takes no more */
    bool done;
    int64_t active_ms;
};

struct session {
    struct client *client;
    const struct ticket *ticket;
    port_forward_dial_cb *dial;
    void *dial_arg;
    struct connection **all;
    size_t all_n;
    size_t turn;    /* which connection is read first */
    bool connected; /* at least once */
    bool left;      /* settle() has seen that the client is gone */
};

static atomic_size_t sockets_in_all_sessions;

/* --- one connection --------------------------------------------------------------------------- */

static struct connection *add(struct session *s, uint16_t port)
{
    struct connection *c = mem_alloc(1, sizeof(*c));
    *c = (struct connection){.port = port, .fd = -1, .active_ms = clock_boot_ms()};
    LIST_ADD(s->all) = c;
    return c;
}

static void connection_free(struct connection *c)
{
    if (c->fd >= 0) {
        close(c->fd);
        sockets_in_all_sessions--;
    }
    buf_release(&c->input);
    free(c);
}

/* kubectl keeps its local connection open until the error stream has ended too. */
static void end_streams(struct session *s, struct connection *c)
{
    for (size_t i = 0; i < SIDES; i++) {
        if (c->streams[i].open && !c->streams[i].ended)
            s->client->mux->ops->end(s->client->mux, c->streams[i].id);
        c->streams[i].ended = true;
    }
}

static void fail(struct session *s, struct connection *c, const char *why)
{
    cleanup_free char *text =
        str_printf("cannot forward port %u to pod sandbox %.13s: %s", c->port, s->ticket->id, why);
    log_info("stream", "%s", text);
    if (c->streams[SIDE_ERROR].open && !c->streams[SIDE_ERROR].ended)
        client_send(s->client, c->streams[SIDE_ERROR].id, text, strlen(text));
    c->done = true;
}

static int connect_to_pod(struct session *s, struct connection *c, struct err *err)
{
    int rv = sockets_in_all_sessions++ < FORWARD_ALL_CONNECTIONS_MAX
                 ? s->dial(s->dial_arg, s->ticket->id, c->port, &c->fd, err)
                 : err_set(err, ERR_BUSY, "too many forwarded connections (limit %d) on this node",
                           FORWARD_ALL_CONNECTIONS_MAX);
    if (rv < 0)
        sockets_in_all_sessions--;
    else
        s->connected = true;
    return rv;
}

/* A write that fails is no error for the client: a server may answer and close without reading. */
static void write_to_pod(struct connection *c)
{
    if (c->fd < 0 || c->input_shut)
        return;
    ssize_t n = c->input.len > 0 ? send(c->fd, c->input.data, c->input.len, MSG_NOSIGNAL) : 0;
    if (n > 0) {
        buf_consume(&c->input, (size_t)n);
        c->active_ms = clock_boot_ms();
    }
    c->input_shut = n < 0 && errno != EAGAIN && errno != EINTR;
    if (c->input_shut || c->input.len == 0)
        buf_release(&c->input);
    if (c->client_ended && c->input.len == 0) {
        shutdown(c->fd, SHUT_WR);
        c->input_shut = true;
    }
}

static void read_from_pod(struct session *s, struct connection *c)
{
    char data[READ_BYTES];
    ssize_t n = recv(c->fd, data, sizeof(data), 0);
    if (n < 0 && (errno == EAGAIN || errno == EINTR))
        return;
    if (n > 0)
        client_send(s->client, c->streams[SIDE_DATA].id, data, (size_t)n);
    else
        end_streams(s, c);
    /* Over WebSocket, the client would never learn that one direction has ended. */
    c->done = n < 0 || (n == 0 && s->client->protocol->websocket);
    if (!s->client->gone)
        c->active_ms = clock_boot_ms();
}

/* --- the client's streams --------------------------------------------------------------------- */

static int parse_port(const char *text)
{
    size_t len = strlen(text);
    long port = len <= 5 && strspn(text, "0123456789") == len ? strtol(text, NULL, 10) : 0;
    return port <= UINT16_MAX ? (int)port : 0;
}

static struct connection *find_partner(struct session *s, const char *request_id, enum side side)
{
    for (size_t i = 0; i < s->all_n; i++) {
        struct connection *c = s->all[i];
        if (!c->done && !c->streams[side].open && strcmp(c->request_id, request_id) == 0)
            return c;
    }
    return NULL;
}

/* kubectl prints what comes on an error stream, and exits. That is right for a wrong port or a pod
 * that is gone. But a session that has worked should survive one refused connection, and does if
 * the data stream is refused. */
static void complete_pair(struct session *s, struct connection *c, enum side last)
{
    struct mux *mux = s->client->mux;
    struct err err;
    int rv = connect_to_pod(s, c, &err);
    if (rv < 0 && rv != ERR_NOTFOUND && s->connected && last == SIDE_DATA) {
        mux->ops->reset(mux, c->streams[last].id);
        c->streams[last].ended = true;
    } else {
        mux->ops->accept(mux, c->streams[last].id);
    }
    if (rv < 0)
        fail(s, c, err.msg);
}

static void on_open(struct session *s, const struct mux_event *event)
{
    struct mux *mux = s->client->mux;
    const struct mux_headers *h = event->headers;
    enum side side = strcmp(h->type, "data") == 0 ? SIDE_DATA : SIDE_ERROR;
    int port = parse_port(h->port);
    struct connection *c = find_partner(s, h->request_id, side);
    if ((side == SIDE_ERROR && strcmp(h->type, "error") != 0) || port == 0 || !*h->request_id ||
        (!c && s->all_n >= FORWARD_CONNECTIONS_MAX)) {
        mux->ops->reset(mux, event->stream);
        return;
    }
    bool complete = c != NULL;
    if (!c) {
        c = add(s, (uint16_t)port);
        str_fill(c->request_id, sizeof(c->request_id), h->request_id);
    }
    c->streams[side].open = true;
    c->streams[side].id = event->stream;
    if (complete)
        complete_pair(s, c, side);
    else
        mux->ops->accept(mux, event->stream);
}

static void on_data_event(struct connection *c, const struct mux_event *event)
{
    if (event->kind == MUX_DATA && !c->client_ended && !c->input_shut)
        buf_append(&c->input, event->data, event->len);
    if (event->kind == MUX_END) {
        c->client_ended = true;
        c->active_ms = clock_boot_ms();
    }
    if (event->kind == MUX_RESET) {
        write_to_pod(c);
        c->done = true;
    }
}

static void on_event(void *arg, const struct mux_event *event)
{
    struct session *s = arg;
    if (event->kind == MUX_OPEN) {
        on_open(s, event);
        return;
    }
    for (size_t i = 0; i < s->all_n; i++) {
        struct connection *c = s->all[i];
        for (enum side side = 0; side < SIDES; side++) {
            if (!c->streams[side].open || c->streams[side].id != event->stream)
                continue;
            c->streams[side].ended = c->streams[side].ended || event->kind == MUX_RESET;
            if (side == SIDE_DATA && !c->done)
                on_data_event(c, event);
            return;
        }
    }
}

/* Each channel starts with its port, in little-endian order. */
static void open_channels(struct session *s)
{
    for (size_t i = 0; i < s->ticket->ports_n; i++) {
        struct connection *c = add(s, s->ticket->ports[i]);
        const unsigned char port[] = {(unsigned char)c->port, (unsigned char)(c->port >> 8)};
        struct err err;
        for (size_t side = 0; side < SIDES; side++) {
            c->streams[side].open = true;
            c->streams[side].id = (uint32_t)(SIDES * i + side);
            client_send(s->client, c->streams[side].id, port, sizeof(port));
        }
        if (connect_to_pod(s, c, &err) < 0)
            fail(s, c, err.msg);
    }
}

/* --- the session ------------------------------------------------------------------------------ */

/* When @c is given up unless something happens; 0: never. */
static int64_t due_ms(const struct session *s, const struct connection *c)
{
    if (s->client->gone)
        return c->active_ms + CLIENT_GRACE_MS;
    if (c->fd < 0)
        return c->active_ms + CLIENT_OPEN_MS;
    bool half_closed = c->client_ended || c->streams[SIDE_DATA].ended;
    return half_closed ? c->active_ms + FORWARD_HALF_CLOSED_MS : 0;
}

static bool is_over(const struct session *s, const struct connection *c, int64_t now)
{
    int64_t due = due_ms(s, c);
    if (c->done || (due != 0 && now >= due) || (c->input_shut && c->streams[SIDE_DATA].ended))
        return true;
    /* Closing a socket with unread data would drop what it has not sent. */
    int unsent = 0;
    return s->client->input_done &&
           (c->fd < 0 || (c->input_shut && (ioctl(c->fd, SIOCOUTQ, &unsent) < 0 || unsent == 0)));
}

/* Write input, and remove the connections that are over. Returns how much input is left. */
static size_t settle(struct session *s)
{
    int64_t now = clock_boot_ms();
    size_t kept = 0, input = 0;
    for (size_t i = 0; i < s->all_n; i++) {
        struct connection *c = s->all[i];
        c->client_ended = c->client_ended || s->client->input_done;
        /* Waiting for a slow client is not idle, and its departure starts the grace period. */
        if (s->client->gone ? !s->left : !client_has_room(s->client))
            c->active_ms = now;
        write_to_pod(c);
        if (is_over(s, c, now) || s->client->stopping) {
            end_streams(s, c);
            connection_free(c);
        } else {
            input += c->input.len;
            s->all[kept++] = c;
        }
    }
    s->all_n = kept;
    s->left = s->client->gone;
    return input;
}

static void wait_and_read(struct session *s, bool wants_input)
{
    size_t n = s->all_n; /* events add more */
    cleanup_free struct pollfd *fds = mem_alloc(CLIENT_FDS + n, sizeof(*fds));
    int64_t until_ms = s->client->gone ? clock_boot_ms() + DRAIN_POLL_MS : 0;
    for (size_t i = 0; i < n; i++) {
        const struct connection *c = s->all[i];
        bool reads = client_has_room(s->client) && !c->streams[SIDE_DATA].ended;
        short events = (short)((reads ? POLLIN : 0) | (c->input.len > 0 ? POLLOUT : 0));
        fds[CLIENT_FDS + i] = (struct pollfd){.fd = events ? c->fd : -1, .events = events};
        int64_t due = due_ms(s, c);
        until_ms = due != 0 && (until_ms == 0 || due < until_ms) ? due : until_ms;
    }
    client_wait(s->client, fds, CLIENT_FDS + n, wants_input, until_ms);
    for (size_t i = 0; i < n && client_has_room(s->client); i++) {
        size_t at = s->turn++ % n;
        struct connection *c = s->all[at];
        if ((fds[CLIENT_FDS + at].revents & ~POLLOUT) && !c->done && !c->streams[SIDE_DATA].ended)
            read_from_pod(s, c);
    }
}

void port_forward_serve(struct client *client, const struct ticket *ticket,
                        port_forward_dial_cb *dial, void *arg)
{
    struct session s = {.client = client, .ticket = ticket, .dial = dial, .dial_arg = arg};
    client->on_event = on_event;
    client->arg = &s;
    if (client->protocol->websocket)
        open_channels(&s);
    for (;;) {
        size_t input = settle(&s);
        client_flush(client);
        if (s.all_n == 0 && (client->protocol->websocket || client->input_done || client->stopping))
            break;
        wait_and_read(&s, input < FORWARD_INPUT_BYTES);
    }
    free(s.all);
    client_finish(client);
}
