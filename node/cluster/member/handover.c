/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/member/handover.h"

#include "base/log.h"
#include "base/mem.h"
#include "base/time/clock.h"
#include "cluster/bus/bus_link.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/members.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"

enum {
    POLL_MS = 5,
    ATTEMPT_MS = 400, /* libraft gives an attempt up after its election time */
};

struct leadership_handover {
    struct daemon *daemon;
    struct controller *controller;
    int64_t begin_ms;
    int64_t asked_ms; /* when the one below was asked */
    int64_t heir;     /* 0: nobody yet */
    void (*done)(struct daemon *d);
};

/* Who is next, after @last; 0: nobody. */
static int64_t next_heir(struct daemon *d, int64_t last)
{
    struct standings s;
    standings_read(d, &s);
    int64_t heir = shape_heir(s.all, s.n, d->id, last);
    standings_release(&s);
    return heir;
}

static void end(struct leadership_handover *h)
{
    struct daemon *d = h->daemon;
    void (*done)(struct daemon * d) = h->done;
    controller_end(h->controller);
    done(d);
}

static void step(void *self)
{
    struct leadership_handover *h = self;
    struct daemon *d = h->daemon;
    int64_t now = clock_boot_ms();
    controller_wake_in(h->controller, POLL_MS);
    if (consensus_leader(d->consensus) != d->id) {
        log_info("raft", "leadership transferred after %lld ms", (long long)(now - h->begin_ms));
        end(h);
        return;
    }
    int64_t slack_ms = bus_link(d->bus, h->heir).slack_ms;
    if (now - h->begin_ms >= HANDOVER_MS + slack_ms) {
        log_warn("raft", "no node took over as leader within %lld ms",
                 (long long)(HANDOVER_MS + slack_ms));
        end(h);
        return;
    }
    if (h->heir && now - h->asked_ms < ATTEMPT_MS + slack_ms)
        return;
    h->heir = next_heir(d, h->heir);
    h->asked_ms = now;
    if (h->heir)
        consensus_transfer_to(d->consensus, h->heir);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .release = free,
};

void handover(struct daemon *d, void (*done)(struct daemon *d))
{
    if (!d->consensus || consensus_leader(d->consensus) != d->id || !next_heir(d, 0)) {
        done(d);
        return;
    }
    struct leadership_handover *h = mem_alloc(1, sizeof(*h));
    *h = (struct leadership_handover){.daemon = d, .begin_ms = clock_boot_ms(), .done = done};
    h->controller = controller_new(d, &ops, h);
    controller_wake(h->controller);
}
