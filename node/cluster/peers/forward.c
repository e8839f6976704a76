/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/peers/forward.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "node/cluster/peers/node_label.h"
#include "node/cluster/peers/unresponsive.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

struct pending {
    struct pending *next;
    int64_t id;
    int64_t to;
    int64_t deadline_ms;
    bool patient;      /* it may take so long that silence is told from work */
    struct err failed; /* code not 0: ends at the next tick, never inside forward_call */
    struct buf unsent; /* the message, while it waits for a connection */
    forward_cb cb;
    void *arg;
};

struct forward {
    struct daemon *daemon;
    struct controller *controller;
    struct pending *pending;
    size_t pending_n;
    int64_t last_id;
    struct unresponsive silence;
    int64_t ticked_ms;
    int64_t connecting_until_ms;
};

enum {
    FORWARD_TICK_MS = 20,
    CONNECTING_MS = 5000, /* others may take INCARNATION_ASK_MS to let a new process in */
    PAUSE_MS = 500,       /* between two ticks: this loop stood still */
};

static void complete(struct forward *f, struct pending *p, const struct err *err,
                     const struct reply *reply)
{
    if (p->patient)
        unresponsive_end(&f->silence, p->to);
    p->cb(p->arg, err, reply);
    buf_release(&p->unsent);
    free(p);
}

/* Unlink the first that @match picks. */
static struct pending *take(struct forward *f, bool (*match)(const struct pending *, int64_t),
                            int64_t key)
{
    for (struct pending **link = &f->pending; *link; link = &(*link)->next) {
        struct pending *p = *link;
        if (match(p, key)) {
            *link = p->next;
            f->pending_n--;
            return p;
        }
    }
    return NULL;
}

static bool has_id(const struct pending *p, int64_t id)
{
    return p->id == id;
}

static bool goes_to(const struct pending *p, int64_t to)
{
    return p->to == to && p->failed.code == 0 && p->unsent.len == 0;
}

static bool is_over(const struct pending *p, int64_t now)
{
    return p->failed.code != 0 || now >= p->deadline_ms;
}

static char *name_of(const struct forward *f, int64_t id)
{
    struct node node;
    if (!f->daemon->store || store_get(f->daemon->store, TABLE_NODE, id, &node) < 0)
        return str_printf("n%" PRId64, id);
    char *name = str_copy(node.name);
    record_release(&node_type, &node);
    return name;
}

static void cannot_send(const struct forward *f, struct pending *p, int code)
{
    cleanup_free char *name = name_of(f, p->to);
    if (code == ERR_UNAVAILABLE)
        err_set(&p->failed, code, "node %s is unreachable", name);
    else
        err_set(&p->failed, code, "cannot send a request to node %s: %s", name, err_text(code));
}

/* A verb that members of release 0.8.0 do not know: that they say so is as good. */
static void ask_whether_there(struct forward *f, int64_t id)
{
    struct call call = {.version = WIRE_VERSION,
                        .id = ++f->last_id,
                        .verb = (char[]){"member.alive"},
                        .forwarded = true};
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&call_type, &call, &message);
    bus_send(f->daemon->bus, id, BUS_CALL, false, message.data, message.len);
}

static void look_for_silence(struct forward *f, int64_t now)
{
    if (now - f->ticked_ms > PAUSE_MS)
        unresponsive_skip(&f->silence, now - f->ticked_ms);
    f->ticked_ms = now;
    for (struct pending *p = f->pending; p; p = p->next) {
        if (!p->patient || p->failed.code != 0 || p->unsent.len > 0)
            continue;
        enum silence_verdict verdict =
            unresponsive_poll(&f->silence, p->to, now, bus_link(f->daemon->bus, p->to).slack_ms);
        if (verdict == SILENCE_ASK)
            ask_whether_there(f, p->to);
        if (verdict != SILENCE_LONG)
            continue;
        cleanup_free char *name = name_of(f, p->to);
        err_set(&p->failed, ERR_TIMEOUT,
                "node %s is not responding: its daemon is hung or unreachable", name);
    }
}

static void step(void *self)
{
    struct forward *f = self;
    int64_t now = clock_boot_ms();
    look_for_silence(f, now);
    for (struct pending *p = f->pending; p; p = p->next)
        if (p->unsent.len > 0 && p->failed.code == 0 &&
            now >= MIN(p->deadline_ms, f->connecting_until_ms))
            cannot_send(f, p, ERR_UNAVAILABLE);
    for (struct pending *p; (p = take(f, is_over, now));) {
        struct err err = p->failed;
        if (err.code == 0)
            err_set(&err, ERR_TIMEOUT, "node %s did not respond in time",
                    node_label(f->daemon, p->to).text);
        complete(f, p, &err, NULL);
    }
    if (f->pending)
        controller_wake_in(f->controller, FORWARD_TICK_MS);
}

static bool any(const struct pending *p, int64_t key)
{
    (void)p;
    (void)key;
    return true;
}

static void stop(void *self)
{
    struct forward *f = self;
    struct err err;
    /* Who was asked may have done it. */
    err_set(&err, ERR_UNKNOWN, "this node is shutting down");
    for (struct pending *p; (p = take(f, any, 0));)
        complete(f, p, &err, NULL);
    unresponsive_release(&f->silence);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .stop = stop,
    .release = free,
};

struct forward *forward_new(struct daemon *d)
{
    struct forward *f = mem_alloc(1, sizeof(*f));
    f->daemon = d;
    /* Another process of this member may have asked, and its answer may still be on its way: that
     * must not pass for one to a call of ours. */
    random_bytes(&f->last_id, sizeof(f->last_id));
    f->last_id &= INT64_MAX >> 1;
    f->connecting_until_ms = clock_boot_ms() + CONNECTING_MS;
    f->controller = controller_new(d, &ops, f);
    return f;
}

static bool may_connect_soon(const struct forward *f, int64_t id)
{
    cleanup_of(node) struct node node = {0};
    struct store *store = f->daemon->store;
    return clock_boot_ms() < f->connecting_until_ms &&
           (!store || (store_get(store, TABLE_NODE, id, &node) == 0 && node.status == NODE_UP));
}

int64_t forward_call(struct forward *f, int64_t to, const struct call *call, int64_t timeout_ms,
                     forward_cb cb, void *arg)
{
    struct pending *p = mem_alloc(1, sizeof(*p));
    p->id = ++f->last_id;
    p->to = to;
    p->deadline_ms = clock_boot_ms() + timeout_ms + bus_link(f->daemon->bus, to).slack_ms;
    p->patient = timeout_ms > SILENCE_MS;
    p->cb = cb;
    p->arg = arg;
    struct call copy = *call; /* shallow: only encoded */
    copy.version = WIRE_VERSION;
    copy.id = p->id;
    copy.forwarded = true;
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&call_type, &copy, &message);
    int rv = message.len > WIRE_MESSAGE_MAX ? ERR_TOOBIG
             : f->pending_n >= FORWARD_CALLS_MAX
                 ? ERR_BUSY
                 : bus_send(f->daemon->bus, to, BUS_CALL, false, message.data, message.len);
    if (rv == ERR_UNAVAILABLE && may_connect_soon(f, to))
        buf_append(&p->unsent, message.data, message.len);
    else if (rv < 0)
        cannot_send(f, p, rv);
    p->next = f->pending;
    f->pending = p;
    f->pending_n++;
    if (p->patient)
        unresponsive_begin(&f->silence, to, clock_boot_ms());
    if (controller_due_in_ms(f->controller) < 0) {
        f->ticked_ms = clock_boot_ms();
        controller_wake_in(f->controller, FORWARD_TICK_MS);
    }
    return p->id;
}

void forward_cancel(struct forward *f, int64_t id)
{
    for (struct pending *p = f->pending; p; p = p->next)
        if (p->id == id && p->failed.code == 0)
            err_set(&p->failed, ERR_UNKNOWN, "stopped waiting for a reply from node %s",
                    node_label(f->daemon, p->to).text);
}

void forward_on_reply(struct forward *f, int64_t from, const void *data, size_t len)
{
    struct reply reply;
    struct err err = {0};
    if (record_decode(&reply_type, data, len, false, &reply, &err) < 0) {
        log_warn("bus", "%s sent a malformed reply: %s", node_label(f->daemon, from).text, err.msg);
        return;
    }
    unresponsive_heard(&f->silence, from, clock_boot_ms());
    struct pending *p = take(f, has_id, reply.id);
    if (p && p->to != from) {
        log_warn("bus", "%s replied to a request that was sent to %s",
                 node_label(f->daemon, from).text, node_label(f->daemon, p->to).text);
        p->next = f->pending;
        f->pending = p;
        f->pending_n++;
    } else if (p) {
        complete(f, p, &err, &reply);
    }
    record_release(&reply_type, &reply);
}

void forward_on_up(struct forward *f, int64_t id)
{
    for (struct pending *p = f->pending; p; p = p->next) {
        if (p->to != id || p->unsent.len == 0 || p->failed.code != 0)
            continue;
        int rv = bus_send(f->daemon->bus, id, BUS_CALL, false, p->unsent.data, p->unsent.len);
        if (rv < 0)
            cannot_send(f, p, rv);
        buf_release(&p->unsent);
        unresponsive_heard(&f->silence, id, clock_boot_ms());
    }
}

void forward_on_down(struct forward *f, int64_t id)
{
    struct err err;
    err_set(&err, ERR_UNKNOWN, "lost the connection to node %s", node_label(f->daemon, id).text);
    for (struct pending *p; (p = take(f, goes_to, id));)
        complete(f, p, &err, NULL);
}
