/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/clocks.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/bus/bus_link.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/clock_judge.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/shape.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

#include <sys/timex.h>

enum {
    TICK_MS = 1000,
    ASK_MS = 10000,        /* between two questions to each node, */
    OTHERS_PER_ASK = 16,   /* … for each so many of them: a node notices its own jumps at once */
    JUMP_MS = 1000,        /* our clock moved by so much against the time since boot: ask at once */
    ROUND_TRIP_MS = 2000,  /* an answer that took longer says nothing */
    COMPARED_MS = 10000,   /* without an answer for so long nobody is there */
    LEADERLESS_MS = 10000, /* without a leader for so long even a wrong clock may lead */
    MINUTE_MS = 60 * 1000,
    HOUR_MS = 60 * MINUTE_MS,
    DAY_MS = 24 * HOUR_MS,
    CONFIRMED_MS = HOUR_MS, /* a clock that nothing has corrected for so long is taken as set */
};

/* A question, answered by the same with the sender's time. */
struct tell {
    bool answer;
    int64_t asked_ms; /* the asker's time since boot, given back */
    int64_t wall_ms;  /* answers: the time */
    bool unset;       /* answers: the sender knows that its clock is not set */
};
static const struct field tell_fields[] = {
    FIELD_BOOL(struct tell, answer),
    FIELD_INT(struct tell, asked_ms),
    FIELD_INT(struct tell, wall_ms),
    FIELD_BOOL(struct tell, unset),
};
static const struct record_type tell_type = RECORD_TYPE("tell", struct tell, tell_fields);

/* Another member's clock. */
struct other {
    int64_t id;
    int64_t offset_ms; /* its clock less ours */
    bool known, unset;
};

#define OFFSET_MAX_MS (INT64_C(1000) * 365 * DAY_MS) /* no clock is that wrong */

struct clocks {
    struct daemon *daemon;
    struct controller *controller;
    struct other *others; /* those that are connected */
    size_t others_n;
    int64_t ask_ms;     /* boot time of the next question */
    int64_t delta_ms;   /* our clock less the time since boot, as of the last tick */
    int64_t started_ms; /* boot time */
    int64_t leader_ms;  /* boot time at which there was a leader last */
    int64_t last_heir;  /* to whom leadership was handed last */
    bool said;          /* the log has it that our clock is wrong */
    bool stepped;       /* somebody has set our clock since the start */
    bool was_unset;
    void (*on_change)(struct daemon *d);
    struct clock_judgement judgement;
};

static int64_t delta_now(void)
{
    return clock_wall_ms() - clock_boot_ms();
}

static bool is_synchronized(void)
{
    struct timex t = {0};
    return adjtimex(&t) != TIME_ERROR && !(t.status & STA_UNSYNC);
}

static bool is_confirmed(const struct clocks *c)
{
    return c->stepped || clock_boot_ms() - c->started_ms >= CONFIRMED_MS || is_synchronized();
}

bool clocks_is_unset(const struct clocks *c)
{
    int64_t now_ms = clock_wall_ms();
    int64_t state_ms = c ? store_time_ms(c->daemon->store) : 0;
    if (!clock_is_unset(now_ms, state_ms, false))
        return false;
    return !c || clock_is_unset(now_ms, state_ms, is_confirmed(c));
}

int64_t clocks_batch_ms(const struct clocks *c)
{
    const int64_t now_ms = daemon_now_ms(c->daemon), state_ms = store_time_ms(c->daemon->store);
    return now_ms >= state_ms || (now_ms >= CLOCK_EARLIEST_MS && is_confirmed(c)) ? now_ms
                                                                                  : state_ms;
}

int clocks_check(const struct clocks *c, struct err *err)
{
    char now[40];
    if (!clocks_is_unset(c))
        return 0;
    clock_format(clock_wall_ms(), now, sizeof(now));
    return err_set_reason(err, ERR_UNAVAILABLE, REASON_CLOCK_NOT_SET, NULL,
                          "the node's clock is not set (it shows %.10s), so it cannot issue "
                          "certificates: set it, preferably with NTP",
                          now);
}

void clocks_watch(struct clocks *c, void (*on_change)(struct daemon *d))
{
    c->on_change = on_change;
}

static void tell(struct clocks *c, int64_t to, const struct tell *what)
{
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&tell_type, what, &message);
    bus_send(c->daemon->bus, to, BUS_CLOCK, false, message.data, message.len);
}

static void ask(struct clocks *c, int64_t id)
{
    tell(c, id, &(struct tell){.asked_ms = clock_boot_ms()});
}

static struct other *other_of(struct clocks *c, int64_t id)
{
    for (size_t i = 0; i < c->others_n; i++)
        if (c->others[i].id == id)
            return &c->others[i];
    return NULL;
}

/* --- the judgement ---------------------------------------------------------------------------- */

void clocks_put_offset(int64_t offset_ms, struct buf *out)
{
    int64_t ms = offset_ms < 0 ? -offset_ms : offset_ms;
    const char *side = offset_ms < 0 ? "behind" : "ahead";
    if (ms >= 2LL * DAY_MS)
        buf_printf(out, "%lld days %s", (long long)((ms + DAY_MS / 2) / DAY_MS), side);
    else if (ms >= 2LL * HOUR_MS)
        buf_printf(out, "%lld hours %s", (long long)((ms + HOUR_MS / 2) / HOUR_MS), side);
    else
        buf_printf(out, "%lld s %s", (long long)(ms / 1000), side);
}

static void say(struct clocks *c)
{
    cleanup_buf struct buf text = BUF_INIT;
    if (c->judgement.wrong == c->said)
        return;
    c->said = c->judgement.wrong;
    if (!c->said) {
        log_info("clock", "this node's clock is correct again");
        return;
    }
    clocks_put_offset(-c->judgement.reference_ms, &text);
    log_warn("clock", "this node's clock is %s: correct it, preferably with NTP", text.data);
}

/* We lead with a wrong clock: another voter is to. The next attempt asks another one. */
static void hand_on(struct clocks *c)
{
    struct daemon *d = c->daemon;
    struct standings s;
    standings_read(d, &s);
    c->last_heir = shape_heir(s.all, s.n, d->id, c->last_heir);
    standings_release(&s);
    if (c->last_heir == 0)
        return;
    log_warn("clock",
             "a node with a wrong clock cannot be the leader: transferring leadership to n%lld",
             (long long)c->last_heir);
    consensus_transfer_to(d->consensus, c->last_heir);
}

static void judge(struct clocks *c)
{
    struct daemon *d = c->daemon;
    int64_t now = clock_boot_ms();
    cleanup_free struct clock_reading *others = mem_alloc(c->others_n + 1, sizeof(*others));
    size_t n = 0;
    for (size_t i = 0; i < c->others_n; i++)
        if (c->others[i].known)
            others[n++] = (struct clock_reading){c->others[i].offset_ms, c->others[i].unset};
    int64_t state_ahead_ms = store_time_ms(d->store) - (now + c->delta_ms);
    int64_t base_ms = d->clock_base_ms;
    bool unset = clocks_is_unset(c);
    clock_judge(others, n, unset, state_ahead_ms, &c->judgement);
    d->clock_base_ms = c->delta_ms + c->judgement.reference_ms;
    if (c->on_change && (unset != c->was_unset || llabs(d->clock_base_ms - base_ms) > CLOCK_FAR_MS))
        c->on_change(d);
    c->was_unset = unset;
    say(c);
    if (!d->consensus)
        return;
    int64_t leader = consensus_leader(d->consensus);
    if (leader != 0)
        c->leader_ms = now;
    bool alone = now - c->leader_ms >= LEADERLESS_MS;
    consensus_set_reluctant(d->consensus, c->judgement.certain && !alone);
    if (c->judgement.certain && leader == d->id && consensus_is_ready(d->consensus))
        hand_on(c);
}

static void step(void *self)
{
    struct clocks *c = self;
    controller_tick(c->controller, TICK_MS);
    int64_t now = clock_boot_ms();
    int64_t delta = delta_now();
    int64_t jump = delta - c->delta_ms;
    c->delta_ms = delta;
    if (jump > JUMP_MS || jump < -JUMP_MS) {
        /* What we knew was by the clock of before. */
        for (size_t i = 0; i < c->others_n; i++)
            c->others[i].offset_ms -= jump;
        c->ask_ms = now;
        c->stepped |= llabs(jump) > CLOCK_FAR_MS;
    }
    if (now >= c->ask_ms) {
        c->ask_ms = now + ASK_MS * (int64_t)(1 + c->others_n / OTHERS_PER_ASK);
        for (size_t i = 0; i < c->others_n; i++)
            ask(c, c->others[i].id);
    }
    judge(c);
}

/* --- what comes in ---------------------------------------------------------------------------- */

void clocks_on_peer(struct clocks *c, int64_t id, bool up)
{
    struct other *o = other_of(c, id);
    if (!up) {
        if (o)
            *o = c->others[--c->others_n];
        return;
    }
    if (!o) {
        LIST_ADD(c->others) = (struct other){.id = id};
    }
    ask(c, id);
}

void clocks_on_message(struct clocks *c, int64_t from, const void *data, size_t len)
{
    struct tell t;
    struct err err;
    if (record_decode(&tell_type, data, len, false, &t, &err) < 0) {
        log_warn("bus", "n%lld sent a malformed time message: %s", (long long)from, err.msg);
        return;
    }
    if (!t.answer) {
        tell(c, from,
             &(struct tell){.answer = true,
                            .asked_ms = t.asked_ms,
                            .wall_ms = clock_wall_ms(),
                            .unset = clocks_is_unset(c)});
        return;
    }
    int64_t now = clock_boot_ms();
    struct other *o = other_of(c, from);
    int64_t offset;
    int64_t longest_ms = ROUND_TRIP_MS + bus_link(c->daemon->bus, from).rtt_ms;
    if (!o || t.asked_ms > now || t.asked_ms < now - longest_ms ||
        __builtin_sub_overflow(t.wall_ms, now + c->delta_ms, &offset) || offset > OFFSET_MAX_MS ||
        offset < -OFFSET_MAX_MS)
        return;
    o->offset_ms = offset + (now - t.asked_ms) / 2;
    o->known = true;
    o->unset = t.unset || t.wall_ms < CLOCK_EARLIEST_MS; /* older releases do not say */
    judge(c);
}

/* --- what it says ----------------------------------------------------------------------------- */

int64_t clocks_offset_ms(const struct clocks *c, int64_t id)
{
    int64_t clock = 0; /* ours */
    if (!c)
        return 0;
    if (id != c->daemon->id) {
        const struct other *o = NULL;
        for (size_t i = 0; i < c->others_n && !o; i++)
            if (c->others[i].id == id && c->others[i].known)
                o = &c->others[i];
        if (!o)
            return 0;
        clock = o->offset_ms;
    }
    int64_t offset;
    if (__builtin_sub_overflow(clock, c->judgement.reference_ms, &offset))
        return clock;
    return offset > CLOCK_FAR_MS || offset < -CLOCK_FAR_MS ? offset : 0;
}

bool clocks_are_compared(const struct clocks *c)
{
    for (size_t i = 0; i < c->others_n; i++)
        if (c->others[i].known)
            return true;
    return store_count(c->daemon->store, TABLE_NODE) <= 1 ||
           clock_boot_ms() - c->started_ms >= COMPARED_MS;
}

static void warn_of(const struct clocks *c, int64_t id, struct buf *out)
{
    char name[80];
    int64_t offset = clocks_offset_ms(c, id);
    if (offset == 0)
        return;
    daemon_node_name(c->daemon, id, name, sizeof(name));
    buf_printf(out, "the clock of %s is ", name);
    clocks_put_offset(offset, out);
    buf_puts(out, ": correct it, preferably with NTP; until then the node cannot be the leader\n");
}

/* The state's time never goes back: it waits for the day that it once was. */
static void warn_of_state(const struct clocks *c, struct buf *out)
{
    int64_t ahead_ms = store_time_ms(c->daemon->store) - daemon_now_ms(c->daemon);
    if (ahead_ms <= CLOCK_FAR_MS || clocks_is_unset(c))
        return;
    buf_puts(out, "the cluster state has a timestamp in the future, ");
    clocks_put_offset(ahead_ms, out);
    buf_puts(out, ": a clock was wrong when it was written; events and other changes carry that "
                  "timestamp until the real time catches up\n");
}

void clocks_warn(const struct clocks *c, struct buf *out)
{
    warn_of_state(c, out);
    warn_of(c, c->daemon->id, out);
    for (size_t i = 0; i < c->others_n; i++)
        warn_of(c, c->others[i].id, out);
}

/* --- life ------------------------------------------------------------------------------------- */

static void release(void *self)
{
    struct clocks *c = self;
    free(c->others);
    free(c);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .release = release,
};

struct clocks *clocks_new(struct daemon *d)
{
    struct clocks *c = mem_alloc(1, sizeof(*c));
    c->daemon = d;
    c->delta_ms = delta_now();
    d->clock_base_ms = c->delta_ms;
    c->started_ms = c->leader_ms = clock_boot_ms();
    c->controller = controller_new(d, &ops, c);
    controller_tick(c->controller, TICK_MS);
    return c;
}
