/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In place of cluster/bus: two connections between two members that know each other, each in order,
 * one not with the other. A connection that breaks takes with it what is on its way.
 */
#include "sim.h"

#include "cluster/bus/bus.h"
#include "cluster/bus/bus_flush.h"
#include "cluster/bus/link_meter.h"
#include "cluster/rpc/wire.h"
#include "node/cluster/member/clocks.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/detect_own_removal.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/introduce.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/peers/addresses.h"
#include "node/cluster/peers/admission.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/cluster/peers/read.h"
#include "node/core.h"

enum {
    PARCEL_ASK = 64, /* a stranger's question whether it is a member still, and the answer */
    PARCEL_TOLD,
    DIAL_MS = 500,    /* between two attempts, at most */
    SILENT_MS = 5000, /* then a connection is given up */
    RTO_MARGIN_MS = 200,
    HEARTBEAT_BYTES = 128,
};

static bool has_bit(uint64_t bits, int64_t id)
{
    return id > 0 && id <= IDS_MAX && bits >> id & 1;
}

static uint64_t bit(int64_t id)
{
    return UINT64_C(1) << id;
}

static unsigned delay_ms(const struct sim *s, int64_t a, int64_t b)
{
    return s->members[a].site == s->members[b].site ? 0 : s->wan_delay_ms;
}

struct link bus_link(const struct bus *bus, int64_t id)
{
    const struct member *m = bus->member;
    struct link_meter meter = {0};
    int64_t rtt_ms = id > 0 && id <= IDS_MAX ? 2 * (int64_t)delay_ms(m->sim, m->id, id) : 0;
    link_meter_sample(&meter, &(struct link_sample){.min_ms = rtt_ms, .smoothed_ms = rtt_ms});
    return meter.link;
}

/* TCP loses nothing, but repeats late, and all that follows waits. This is a connection with too
 * little traffic for fast retransmissions: a tail loss probe, and then timeouts that double. */
static raft_time transit_ms(struct sim *s, int64_t from, int64_t to)
{
    raft_time delay = delay_ms(s, from, to), total = delay, rto = 2 * delay + RTO_MARGIN_MS;
    for (int lost = 0; delay > 0 && sim_chance(s, s->wan_loss_percent); lost++)
        total += lost < 2 ? rto : (rto *= 2);
    return total;
}

static void enqueue(struct sim *s, struct parcel *p)
{
    struct parcel **at = &s->parcels;
    raft_time *last = &s->last_due[p->from][p->to][p->lane];
    p->due = disk_now(&s->members[p->from].disk) + 1 + sim_below(s, s->latency_ms) +
             transit_ms(s, p->from, p->to);
    if (p->due < *last)
        p->due = *last;
    *last = p->due;
    while (*at && (*at)->due <= p->due)
        at = &(*at)->next;
    p->next = *at;
    *at = p;
}

static void post(struct member *from, int64_t to, int kind, bool bulk, const void *data, size_t len)
{
    struct sim *s = from->sim;
    bool doubled = sim_chance(s, s->doubles_percent);
    s->stats.messages++;
    if (s->links[from->id][to] != LINK_OPEN || s->members[to].dark ||
        sim_chance(s, s->loss_percent)) {
        s->stats.lost++;
        return;
    }
    s->stats.doubled += doubled;
    if (kind == BUS_RAFT && len > HEARTBEAT_BYTES)
        s->members[to].payload_bytes += len;
    for (int i = 0; i <= doubled; i++) {
        struct parcel *p = mem_alloc(1, sizeof(*p) + len);
        p->from = from->id;
        p->to = to;
        p->kind = kind;
        p->lane = bulk ? BUS_BULK : BUS_CONTROL;
        p->len = len;
        if (len)
            memcpy(p->data, data, len);
        enqueue(s, p);
    }
}

/* Messages leave at once here. */
void bus_flush(struct bus *bus, int64_t id)
{
    (void)bus, (void)id;
}

int bus_send(struct bus *bus, int64_t to, enum bus_kind kind, bool bulk, const void *data,
             size_t len)
{
    struct member *m = bus->member;
    if (m->ending || !has_bit(m->up, to))
        return ERR_UNAVAILABLE;
    post(m, to, (int)kind, bulk, data, len);
    return 0;
}

bool bus_is_connected(const struct bus *bus, int64_t id)
{
    return has_bit(bus->member->up, id);
}

void bus_set_peers(struct bus *bus, int64_t self_id, const struct bus_peer *peers, size_t n)
{
    (void)self_id;
    bus->member->peers = 0;
    for (size_t i = 0; i < n; i++)
        bus->member->peers |= bit(peers[i].id);
}

static void move_due(struct sim *s)
{
    while (s->parcels && s->parcels->due <= s->now) {
        struct parcel *p = s->parcels;
        struct member *to = &s->members[p->to];
        s->parcels = p->next;
        if (!to->running || s->links[p->from][p->to] != LINK_OPEN ||
            (p->kind <= (int)BUS_KIND_LAST && !has_bit(to->up, p->from))) {
            s->stats.lost++;
            free(p);
            continue;
        }
        p->next = NULL;
        *to->inbox_end = p;
        to->inbox_end = &p->next;
    }
}

/* --- a call, as node/api/api.c takes it
 * ----------------------------------------------------------- */

struct served {
    struct member *member;
    struct daemon *daemon; /* that was asked: another one after a restart says nothing */
    int64_t from, id;
};

static void on_served(void *arg, const struct reply *reply)
{
    struct served *served = arg;
    struct reply copy = *reply;
    cleanup_buf struct buf message = BUF_INIT;
    copy.id = served->id;
    record_encode(&reply_type, &copy, &message);
    if (served->member->d == served->daemon)
        bus_send(&served->member->bus, served->from, BUS_REPLY, false, message.data, message.len);
    free(served);
}

static void take_call(struct member *m, int64_t from, const void *data, size_t len)
{
    struct call call;
    struct err err;
    if (record_decode(&call_type, data, len, false, &call, &err) < 0)
        sim_violation(m->sim, "a call cannot be read: %s", err.msg);
    struct served proto = {.member = m, .daemon = m->d, .from = from, .id = call.id};
    struct served *served = mem_copy(&proto, sizeof(proto));
    if (str_equal(call.verb, "member.read_index")) {
        read_barrier_on_call(m->d->reach->read, on_served, served);
    } else if (str_equal(call.verb, "member.introduce")) {
        introduce_on_call(m->d, on_served, served);
    } else if (str_equal(call.verb, "member.alive")) {
        on_served(served, &(struct reply){0});
    } else {
        check(str_equal(call.verb, "member.propose"));
        propose_on_call(m->d->member->propose, from, &call, on_served, served);
    }
    record_release(&call_type, &call);
}

/* --- a member that asks, as a stranger, whether it is one still ------------------------------- */

/* What goes there and back before the request and the reply. */
struct question {
    bus_join_cb cb;
    void *arg;
    const struct daemon *daemon;
};

struct bus_stranger {
    struct member *member; /* who was asked */
    struct daemon *daemon;
    int64_t from;
    struct question question;
};

static void post_with(struct member *m, int64_t to, int kind, const struct question *question,
                      const void *data, size_t len)
{
    cleanup_buf struct buf message = BUF_INIT;
    buf_append(&message, question, sizeof(*question));
    buf_append(&message, data, len);
    post(m, to, kind, false, message.data, message.len);
}

void bus_join(struct bus *bus, const char *address, const unsigned char ca_hash[32],
              const void *data, size_t len, bus_join_cb cb, void *arg)
{
    struct member *m = bus->member;
    struct question question = {.cb = cb, .arg = arg, .daemon = m->d};
    (void)ca_hash;
    for (int to = 1; to <= m->sim->n; to++)
        if (to != m->id && m->sim->members[to].running &&
            str_equal(m->sim->members[to].address, address))
            post_with(m, to, PARCEL_ASK, &question, data, len);
}

static void answer_question(struct member *m, const struct parcel *p)
{
    struct bus_stranger proto = {.member = m, .daemon = m->d, .from = p->from};
    struct admission asked;
    struct err err;
    memcpy(&proto.question, p->data, sizeof(proto.question));
    check(record_decode(&admission_type, p->data + sizeof(proto.question),
                        p->len - sizeof(proto.question), false, &asked, &err) == 0);
    removal_check_answer(m->d, mem_copy(&proto, sizeof(proto)), asked.node.id,
                         &m->sim->members[p->from].key);
    record_release(&admission_type, &asked);
}

void bus_stranger_reply(struct bus_stranger *stranger, const void *data, size_t len)
{
    if (stranger->member->d == stranger->daemon)
        post_with(stranger->member, stranger->from, PARCEL_TOLD, &stranger->question, data, len);
    free(stranger);
}

static void take_answer(struct member *m, const struct parcel *p)
{
    struct err none = {0};
    struct question question;
    memcpy(&question, p->data, sizeof(question));
    if (question.daemon == m->d)
        question.cb(question.arg, &none, p->data + sizeof(question), p->len - sizeof(question));
}

/* --- delivery --------------------------------------------------------------------------------- */

static void open_parcel(struct member *m, const struct parcel *p)
{
    struct sim *s = m->sim;
    if (p->kind == PARCEL_ASK || p->kind == PARCEL_TOLD) {
        if (p->kind == PARCEL_ASK)
            answer_question(m, p);
        else
            take_answer(m, p);
        return;
    }
    if (!has_bit(m->peers, p->from))
        return;
    sim_trace_number(s, (int64_t)s->now);
    sim_trace_number(s, p->from << 16 | p->to << 8 | p->kind);
    /* libraft leaves the bytes of a barrier as malloc gave them. Entries count once applied. */
    if (p->kind == BUS_RAFT)
        sim_trace_number(s, (int64_t)p->len);
    else
        sim_trace(s, p->data, p->len);
    switch ((enum bus_kind)p->kind) {
    case BUS_RAFT:
        consensus_receive(m->d->consensus, p->from, p->data, p->len);
        break;
    case BUS_HEARTBEAT:
        heartbeat_on_message(m->d->member->heartbeat, p->from, p->data, p->len);
        break;
    case BUS_CALL:
        take_call(m, p->from, p->data, p->len);
        break;
    case BUS_REPLY:
        forward_on_reply(m->d->reach->forward, p->from, p->data, p->len);
        break;
    case BUS_BOOK:
        addresses_on_message(m->d->reach->addresses, p->from, p->data, p->len);
        break;
    case BUS_FLOATING: /* these need a machine */
    case BUS_DRAIN:
    case BUS_MESH:
    case BUS_ENDPOINTS:
    case BUS_SLEEP:
    case BUS_TASKS:
        break;
    case BUS_CLOCK:
        clocks_on_message(m->d->member->clocks, p->from, p->data, p->len);
        break;
    }
}

void bus_deliver(struct member *m)
{
    while (m->inbox) {
        struct parcel *p = m->inbox;
        m->inbox = p->next;
        if (!m->inbox)
            m->inbox_end = &m->inbox;
        open_parcel(m, p);
        free(p);
    }
}

/* --- connections ------------------------------------------------------------------------------ */

/* Drop what goes from @from to @to (0: to or from whomever). */
static void drop(struct sim *s, int64_t from, int64_t to)
{
    for (struct parcel **at = &s->parcels; *at;) {
        struct parcel *p = *at;
        if ((from && p->from != from) || (to && p->to != to)) {
            at = &p->next;
            continue;
        }
        *at = p->next;
        s->stats.lost++;
        free(p);
    }
}

static void tell_down(struct member *m, int64_t id)
{
    if (!has_bit(m->up, id))
        return;
    m->up &= ~bit(id);
    if (!m->running || m->ending)
        return;
    clock_enter(m->sim, m);
    uv_update_time(&m->d->loop);
    core_on_peer(m->d, id, false);
    clock_enter(m->sim, NULL);
    member_wake(m);
}

static void tell_up(struct member *m, int64_t id)
{
    m->up |= bit(id);
    clock_enter(m->sim, m);
    uv_update_time(&m->d->loop);
    core_on_peer(m->d, id, true);
    clock_enter(m->sim, NULL);
    member_wake(m);
}

void bus_reset(struct sim *s, int64_t a, int64_t b)
{
    drop(s, a, b);
    drop(s, b, a);
    tell_down(&s->members[a], b);
    tell_down(&s->members[b], a);
    raft_time *dial_at = &s->dial_at[a < b ? a : b][a < b ? b : a];
    *dial_at = s->now + 1 + sim_below(s, DIAL_MS);
}

static bool is_silent(const struct sim *s, int64_t a, int64_t b)
{
    return s->links[a][b] == LINK_SILENT &&
           s->now - s->link_since[a][b] >
               SILENT_MS + 2 * (raft_time)bus_link(&s->members[a].bus, b).slack_ms;
}

/* @from dials @to, which may have no key for it. If it gets to know it now, the next attempt will
 * do. */
static void say_hello(struct sim *s, struct member *from, struct member *to)
{
    if (!has_bit(from->peers, to->id) || has_bit(to->peers, from->id) || to->ending)
        return;
    clock_enter(s, to);
    uv_update_time(&to->d->loop);
    introduce_on_hello(to->d, from->id, &from->key);
    clock_enter(s, NULL);
}

/* Dial, or give up. */
static void look_after(struct sim *s, struct member *a, struct member *b)
{
    bool known = has_bit(a->peers, b->id) && has_bit(b->peers, a->id);
    if (has_bit(a->up, b->id) && has_bit(b->up, a->id)) {
        if (!known || is_silent(s, a->id, b->id) || is_silent(s, b->id, a->id))
            bus_reset(s, a->id, b->id);
        return;
    }
    if (!a->running || !b->running || s->now < s->dial_at[a->id][b->id] || member_is_stalled(a) ||
        member_is_stalled(b))
        return;
    s->dial_at[a->id][b->id] = s->now + (known ? 1 + sim_below(s, DIAL_MS) : DIAL_MS);
    if (s->links[a->id][b->id] != LINK_OPEN || s->links[b->id][a->id] != LINK_OPEN)
        return;
    if (!known) {
        say_hello(s, a, b);
        say_hello(s, b, a);
        return;
    }
    tell_down(a, b->id); /* it may not know that the other one was away */
    tell_down(b, a->id);
    tell_up(a, b->id);
    tell_up(b, a->id);
}

void bus_step(struct sim *s)
{
    move_due(s);
    for (int a = 1; a <= s->n; a++)
        for (int b = a + 1; b <= s->n; b++)
            if (s->members[a].peers && s->members[b].peers)
                look_after(s, &s->members[a], &s->members[b]);
}

void bus_on_crash(struct member *m)
{
    struct sim *s = m->sim;
    drop(s, 0, m->id);
    while (m->inbox) {
        struct parcel *p = m->inbox;
        m->inbox = p->next;
        free(p);
    }
    m->inbox_end = &m->inbox;
    m->peers = m->up = 0;
    for (int id = 1; id <= s->n && !m->dark; id++)
        tell_down(&s->members[id], m->id);
}

void bus_on_start(struct member *m)
{
    drop(m->sim, m->id, 0);
    memset(m->sim->last_due[m->id], 0, sizeof(m->sim->last_due[m->id]));
}

void bus_free(struct sim *s)
{
    drop(s, 0, 0);
}
