/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/session/tunnel.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "node/cluster/call/call.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/frontend/session/daemon_state_for_sessions.h"
#include "node/frontend/session/session.h"
#include "node/frontend/session/tunnel_internal.h"

enum {
    TICK_MS = 100,         /* deadlines only */
    BULK_BYTES = 64 << 10, /* replies that are larger go the way of blobs to another member */
};

/* --- tunnels -----------------------------------------------------------------------------------
 */

/* The tunnel @name if it is the caller's; NULL: there is none. */
static struct tunnel *find(struct tunnels *all, const struct api_call *c, const char *name)
{
    char owner[24];
    session_owner(c, owner, sizeof(owner));
    for (struct tunnel *t = all->list; t; t = t->next)
        if (str_equal(t->name, str_or_empty(name)) &&
            (c->caller.trusted || str_equal(t->owner, owner)))
            return t;
    return NULL;
}

static struct connection *find_connection(const struct tunnel *t, int64_t number)
{
    for (size_t i = 0; i < t->connections_n; i++)
        if (t->connections[i]->number == number)
            return t->connections[i];
    return NULL;
}

void tunnel_remove(struct connection *c)
{
    struct tunnel *t = c->tunnel;
    for (size_t i = 0; i < t->connections_n; i++)
        if (t->connections[i] == c) {
            t->connections_n--;
            memmove(&t->connections[i], &t->connections[i + 1],
                    (t->connections_n - i) * sizeof(*t->connections));
            t->all->connections_n--;
            return;
        }
}

/* Cut its connections, answer whoever waits, and free it. */
static void discard(struct tunnel *t, const struct err *err)
{
    struct tunnel **link = &t->all->list;
    while (*link != t)
        link = &(*link)->next;
    *link = t->next;
    while (t->connections_n > 0) {
        struct connection *c = t->connections[t->connections_n - 1];
        struct api_call *starter = steal(&c->starter);
        tunnel_remove(c);
        connection_free(c);
        if (starter)
            api_fail(starter, err);
    }
    if (t->reader)
        api_fail(t->reader, err);
    free(t->connections);
    free(t);
}

/* --- reading -----------------------------------------------------------------------------------
 */

/* Answer the call that reads with @reply, whose bytes are the connections' own. */
static void answer(struct tunnel *t, struct port_read_reply *reply, size_t bytes)
{
    struct api_call *reader = steal(&t->reader);
    t->used_ms = clock_boot_ms();
    for (size_t i = 0; i < t->connections_n; i++)
        connection_watch(t->connections[i], false);
    reader->bulk = reader->from != 0 && bytes > BULK_BYTES;
    api_reply(reader, reply);
}

/* What there is to say of @c; false: nothing. */
static bool describe(struct connection *c, size_t max, struct port_output *ret)
{
    if (c->phase != CONNECTION_OPEN)
        return false;
    if (c->wanted)
        connection_receive(c, max < PORT_OUTPUT_MAX ? max : PORT_OUTPUT_MAX);
    struct port_output o = {.connection = c->number,
                            .place = (int64_t)c->base,
                            .room = c->full && c->room,
                            .taken = (int64_t)c->taken};
    if (c->wanted) {
        o.output = (struct bytes){(unsigned char *)c->out.data, c->out.len};
        o.ended = c->ended;
        o.reset = c->ended && c->broken;
    }
    if (o.room)
        c->full = false;
    *ret = o;
    return o.output.len > 0 || o.ended || o.room;
}

/* Answer the call that reads if there is something for it, or if it is @over. */
static void look(struct tunnel *t, bool over)
{
    size_t n = t->connections_n, bytes = 0, last = t->first;
    if (!t->reader)
        return;
    cleanup_free struct port_output *outputs = mem_alloc(n + 1, sizeof(*outputs));
    struct port_read_reply reply = {.connections = outputs};
    for (size_t i = 0; i < n && bytes < PORT_REPLY_MAX; i++) {
        size_t at = (t->first + i) % n;
        struct port_output *o = &outputs[reply.connections_n];
        if (!describe(t->connections[at], PORT_REPLY_MAX - bytes, o))
            continue;
        bytes += o->output.len;
        reply.connections_n++;
        last = at;
    }
    if (reply.connections_n > 0 || over) {
        t->first = last + 1; /* those behind it come first the next time */
        answer(t, &reply, bytes);
        return;
    }
    for (size_t i = 0; i < n; i++)
        connection_watch(t->connections[i], true);
}

void tunnel_step(struct tunnel *t)
{
    look(t, false);
}

/* What the caller has is not kept any longer. False: it cannot have that. */
static bool forget(struct connection *c, int64_t place)
{
    uint64_t have = place > 0 ? (uint64_t)place : 0;
    if (have < c->base || have > c->base + c->out.len)
        return false;
    buf_consume(&c->out, (size_t)(have - c->base));
    c->base = have;
    if (c->out.len == 0)
        buf_release(&c->out);
    return true;
}

void tunnel_read(struct tunnels *all, struct api_call *call, const struct port_read_request *r)
{
    struct tunnel *t = find(all, call, r->tunnel);
    if (!t) {
        api_fail_with(call, ERR_NOTFOUND, "the tunnel is closed");
        return;
    }
    if (t->reader)
        look(t, true);
    int64_t wait_ms = r->wait_ms < 0 ? 0 : r->wait_ms < WAIT_MAX_MS ? r->wait_ms : WAIT_MAX_MS;
    t->reader = call;
    t->until_ms = clock_boot_ms() + wait_ms;
    for (size_t i = 0; i < t->connections_n; i++)
        t->connections[i]->wanted = true;
    cleanup_free struct port_output *gone = mem_alloc(r->connections_n + 1, sizeof(*gone));
    struct port_read_reply reply = {.connections = gone};
    for (size_t i = 0; i < r->connections_n; i++) {
        const struct port_place *p = &r->connections[i];
        struct connection *c = find_connection(t, p->connection);
        if (c && forget(c, p->place)) {
            c->wanted = !p->pause;
            c->full = c->full || p->full;
        } else if (!p->pause) {
            gone[reply.connections_n++] = (struct port_output){
                .connection = p->connection, .place = p->place, .ended = true, .reset = true};
        }
    }
    if (reply.connections_n > 0)
        answer(t, &reply, 0);
    else
        look(t, wait_ms == 0);
}

/* --- writing -----------------------------------------------------------------------------------
 */

void tunnel_write(struct tunnels *all, struct api_call *call, const struct port_write_request *r)
{
    struct tunnel *t = find(all, call, r->tunnel);
    if (!t) {
        api_fail_with(call, ERR_NOTFOUND, "the tunnel is closed");
        return;
    }
    cleanup_free struct port_taken *taken = mem_alloc(r->connections_n + 1, sizeof(*taken));
    struct port_write_reply reply = {.connections = taken};
    for (size_t i = 0; i < r->connections_n; i++) {
        const struct port_input *in = &r->connections[i];
        struct connection *c = find_connection(t, in->connection);
        if (c && in->end) {
            struct api_call *starter = steal(&c->starter);
            tunnel_remove(c);
            connection_free(c);
            if (starter)
                api_fail_with(starter, ERR_CANCELED, "it was closed in the meantime");
        } else if (c) {
            connection_send(c, in);
            taken[reply.connections_n++] = (struct port_taken){.connection = c->number,
                                                               .taken = (int64_t)c->taken,
                                                               .closed = c->closed,
                                                               .refused = c->broken};
        }
    }
    t->used_ms = clock_boot_ms();
    look(t, r->wake);
    api_reply(call, &reply);
}

/* --- beginnings and ends -----------------------------------------------------------------------
 */

static bool name_ok(const char *name)
{
    return name && strlen(name) == PORT_NAME_LEN &&
           strspn(name, "0123456789abcdef") == PORT_NAME_LEN;
}

/* Is there room for one more of @owner's connections? */
static bool has_room(const struct tunnels *all, const char *owner)
{
    size_t n = 0;
    for (const struct tunnel *t = all->list; t; t = t->next)
        n += str_equal(t->owner, owner) ? t->connections_n + 1 : 0;
    return fair_share_allows(TUNNEL_CONNECTIONS_MAX, all->connections_n, n) &&
           n < TUNNEL_CONNECTIONS_EACH_MAX;
}

static void tick(void *self)
{
    struct tunnels *all = self;
    struct err err;
    int64_t now = clock_boot_ms();
    for (struct tunnel *t = all->list, *next; t; t = next) {
        next = t->next;
        for (size_t i = t->connections_n; i-- > 0;)
            connection_tick(t->connections[i], now);
        if (t->reader && now >= t->until_ms)
            look(t, true);
        if (!t->reader && now - t->used_ms >= TUNNEL_IDLE_MS) {
            err_set(&err, ERR_NOTFOUND, "the tunnel is closed");
            discard(t, &err);
        }
    }
    if (all->list)
        controller_wake_in(all->controller, TICK_MS);
}

static struct tunnel *tunnel_new(struct tunnels *all, const char *name, const char *owner)
{
    struct tunnel *t = mem_alloc(1, sizeof(*t));
    t->all = all;
    str_fill(t->name, sizeof(t->name), name);
    str_fill(t->owner, sizeof(t->owner), owner);
    t->next = all->list;
    all->list = t;
    controller_wake_in(all->controller, TICK_MS);
    return t;
}

void tunnel_connect(struct tunnels *all, struct api_call *c, const struct tunnel_target *target,
                    const struct port_connect_request *r)
{
    char owner[24];
    if (!name_ok(r->tunnel) || r->port < 0 || r->port > UINT16_MAX) {
        api_fail_with(c, ERR_INVALID, "port.connect: invalid tunnel name or port");
        return;
    }
    session_owner(c, owner, sizeof(owner));
    struct tunnel *t = find(all, c, r->tunnel);
    struct connection *known = t ? find_connection(t, r->connection) : NULL;
    if (known && known->phase == CONNECTION_OPEN) { /* a retry */
        api_reply(c, &(struct port_connect_reply){.node_id = all->daemon->id});
    } else if (known) {
        api_fail_with(c, ERR_BUSY, "this connection is already being opened");
    } else if (!has_room(all, owner)) {
        api_fail_with(
            c, ERR_BUSY,
            "too many open connections to containers (limit %d per node, %d per token): close some",
            TUNNEL_CONNECTIONS_MAX, TUNNEL_CONNECTIONS_EACH_MAX);
    } else {
        t = t ? t : tunnel_new(all, r->tunnel, owner);
        t->used_ms = clock_boot_ms();
        connection_start(t, c, r->connection, target, (uint16_t)r->port);
    }
}

void tunnel_end(struct tunnels *all, struct api_call *c, const struct port_request *r)
{
    struct tunnel *t = find(all, c, r->tunnel);
    struct err err;
    err_set(&err, ERR_NOTFOUND, "the tunnel is closed");
    if (t)
        discard(t, &err);
    api_reply(c, &(struct empty){0});
}

static void stop(void *self)
{
    struct tunnels *all = self;
    struct err err;
    err_set(&err, ERR_UNAVAILABLE, "this node is shutting down");
    while (all->list)
        discard(all->list, &err);
}

static const struct controller_ops ops = {
    .step = tick,
    .stop = stop,
    .release = free,
};

void tunnels_start(struct daemon *d)
{
    struct tunnels *all = d->session->tunnels = mem_alloc(1, sizeof(*all));
    all->daemon = d;
    all->controller = controller_new(d, &ops, all);
}
