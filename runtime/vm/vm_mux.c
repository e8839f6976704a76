/* SPDX-License-Identifier: Apache-2.0 */
#include "runtime/vm/vm_mux.h"

#include "base/base.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

struct stream {
    uint32_t id;
    int fd;
    struct buf pending; /* from the line, for fd */
    size_t owed;        /* bytes passed on, and not yet credited */
    size_t credit;      /* bytes that may be sent */
    bool sent_end, got_end, got_close;
};

struct mux {
    int line;
    int (*on_open)(void);
    struct buf in, out;
    struct stream streams[MUX_STREAMS_MAX];
    size_t n;
    uint32_t last_id;
};

static void put(struct mux *m, enum mux_kind kind, uint32_t id, size_t len)
{
    buf_append(&m->out, &(struct mux_head){kind, id, (uint32_t)len}, sizeof(struct mux_head));
}

/* False while the other end does not read: then nothing more is queued for it. */
static bool has_room(const struct mux *m)
{
    return m->out.len < MUX_WINDOW;
}

static void add(struct mux *m, uint32_t id, int fd)
{
    m->streams[m->n++] = (struct stream){.id = id, .fd = fd, .credit = MUX_WINDOW};
}

static void drop(struct mux *m, struct stream *s)
{
    close(s->fd);
    buf_release(&s->pending);
    *s = m->streams[--m->n];
}

static bool take(struct mux *m, const struct mux_head *head, const char *data)
{
    if (head->kind == MUX_OPEN && m->on_open) {
        int fd = m->n < MUX_STREAMS_MAX ? m->on_open() : -1;
        if (fd >= 0)
            add(m, head->stream, fd);
        else
            put(m, MUX_CLOSE, head->stream, 0);
        return true;
    }
    if (head->kind < MUX_DATA || head->kind > MUX_CLOSE)
        return false;
    struct stream *s = m->streams;
    while (s < m->streams + m->n && s->id != head->stream)
        s++;
    if (s == m->streams + m->n)
        return true; /* closed here meanwhile */
    if (head->kind == MUX_DATA)
        buf_append(&s->pending, data, head->len);
    if (head->kind == MUX_CREDIT)
        s->credit += head->len;
    s->got_end |= head->kind == MUX_END;
    s->got_close |= head->kind == MUX_CLOSE;
    return s->pending.len + s->owed <= MUX_WINDOW && s->credit <= MUX_WINDOW;
}

static bool take_all(struct mux *m)
{
    struct mux_head head;
    size_t at = 0;
    while (m->in.len - at >= sizeof(head)) {
        memcpy(&head, m->in.data + at, sizeof(head));
        size_t len = head.kind == MUX_DATA ? head.len : 0;
        if (len > MUX_DATA_MAX)
            return false;
        if (m->in.len - at - sizeof(head) < len)
            break;
        if (!take(m, &head, m->in.data + at + sizeof(head)))
            return false;
        at += sizeof(head) + len;
    }
    if (at > 0)
        buf_consume(&m->in, at);
    return true;
}

static bool wants_input(const struct mux *m, const struct stream *s)
{
    return !s->sent_end && !s->got_close && s->credit > 0 && has_room(m);
}

static void read_stream(struct mux *m, struct stream *s)
{
    char data[MUX_DATA_MAX];
    ssize_t n =
        recv(s->fd, data, s->credit < sizeof(data) ? s->credit : sizeof(data), MSG_DONTWAIT);
    if (n > 0) {
        put(m, MUX_DATA, s->id, (size_t)n);
        buf_append(&m->out, data, (size_t)n);
        s->credit -= (size_t)n;
    } else if (n == 0 || errno != EAGAIN) {
        put(m, MUX_END, s->id, 0);
        s->sent_end = true;
    }
}

static void write_stream(struct stream *s)
{
    ssize_t n = send(s->fd, s->pending.data, s->pending.len, MSG_DONTWAIT | MSG_NOSIGNAL);
    size_t gone = n >= 0 ? (size_t)n : errno == EAGAIN ? 0 : s->pending.len;
    buf_consume(&s->pending, gone);
    s->owed += gone;
}

/* False when the stream is over. */
static bool serve(struct mux *m, struct stream *s, const struct pollfd *seen, bool room)
{
    if (s->pending.len > 0)
        write_stream(s);
    if (s->got_close)
        return s->pending.len > 0;
    if (s->got_end && s->pending.len == 0) {
        shutdown(s->fd, SHUT_WR);
        s->got_end = false;
    }
    if (s->owed >= MUX_DATA_MAX && room) {
        put(m, MUX_CREDIT, s->id, s->owed);
        s->owed = 0;
    }
    if (seen->revents && (seen->events & POLLIN))
        read_stream(m, s);
    if (!s->sent_end || !(seen->revents & POLLHUP))
        return true;
    put(m, MUX_CLOSE, s->id, 0);
    return false;
}

/* False when the line has ended. */
static bool serve_line(struct mux *m, short revents)
{
    char data[2 * MUX_DATA_MAX];
    ssize_t n = revents & POLLOUT ? write(m->line, m->out.data, m->out.len) : 0;
    if (n > 0)
        buf_consume(&m->out, (size_t)n);
    if (!(revents & ~POLLOUT))
        return true;
    n = read(m->line, data, sizeof(data));
    if (n > 0)
        buf_append(&m->in, data, (size_t)n);
    return n > 0 || (n < 0 && errno == EAGAIN);
}

/* @fds: the line, the listener, then the streams. */
static void await(const struct mux *m, int listener, struct pollfd *fds)
{
    fds[0] = (struct pollfd){m->line, m->out.len > 0 ? POLLIN | POLLOUT : POLLIN, 0};
    fds[1] = (struct pollfd){m->n < MUX_STREAMS_MAX && has_room(m) ? listener : -1, POLLIN, 0};
    for (size_t i = 0; i < m->n; i++) {
        const struct stream *s = &m->streams[i];
        short events = (short)((wants_input(m, s) ? POLLIN : 0) | (s->pending.len ? POLLOUT : 0));
        fds[2 + i] = (struct pollfd){events || s->sent_end ? s->fd : -1, events, 0};
    }
    poll(fds, 2 + m->n, -1);
}

bool vm_mux(int line, int listener, int (*on_open)(void))
{
    struct mux m = {.line = line, .on_open = on_open};
    bool sound = true;
    fcntl(line, F_SETFL, O_NONBLOCK);
    while (sound) {
        struct pollfd fds[2 + MUX_STREAMS_MAX] = {0};
        await(&m, listener, fds);
        if (!serve_line(&m, fds[0].revents))
            break;
        sound = take_all(&m);
        bool room = has_room(&m);
        for (size_t i = m.n; i-- > 0;)
            if (!serve(&m, &m.streams[i], &fds[2 + i], room))
                drop(&m, &m.streams[i]);
        int fd = fds[1].revents ? accept4(listener, NULL, NULL, SOCK_CLOEXEC) : -1;
        if (fd >= 0) {
            add(&m, ++m.last_id, fd);
            put(&m, MUX_OPEN, m.last_id, 0);
        }
    }
    while (m.n > 0)
        drop(&m, &m.streams[0]);
    buf_release(&m.in);
    buf_release(&m.out);
    return sound;
}
