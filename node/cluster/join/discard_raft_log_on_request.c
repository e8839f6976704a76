/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Discards this node's Raft log at a user's request, although the log still works:
 *
 *     hand over if we lead ──► ask the leader ("member.repair") ──► record it on disk ──► stop
 *
 * A leader does not approve its own request, because the next leader would not know about it. No
 * new Raft id is assigned yet either, since entries that the old log still acknowledges would count
 * for the new id.
 */
#include "base/base.h"
#include "base/time/clock.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/join/daemon_state_for_join.h"
#include "node/cluster/join/repair.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/handover.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/members.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/storage/disk/log_state.h"

enum {
    POLL_MS = 50,
    LEADER_MS = 5000, /* in which there is to be another leader */
    ANSWER_MS = 5000,
};

struct request {
    struct daemon *daemon;
    struct controller *controller;
    int64_t deadline_ms;
    bool handing; /* the leadership, on */
    repair_cb cb;
    void *arg;
};

static void end(struct request *r, const struct err *err)
{
    if (err->code != 0 && !r->daemon->stopping)
        members_end_own_turn(r->daemon->member->members);
    controller_end(r->controller); /* first: the callback may stop the daemon */
    r->cb(r->arg, err);
}

static void give_up_log(struct request *r)
{
    struct daemon *d = r->daemon;
    struct log_state state;
    struct err err = {0};
    if (log_state_load(d->data_dir, d->identity, &state, &err) == 0 &&
        log_state_save(d->data_dir, d->identity, state.raft_id, LOG_REPAIR, &err) == 0)
        d->join->again = true;
    end(r, &err);
}

static void on_answer(void *arg, const struct err *failed, const struct reply *reply)
{
    struct request *r = arg;
    struct err err = *failed;
    controller_drop(r->controller);
    if (err.code == 0)
        reply_get_err(reply, &err);
    else /* it may have handed over and left for a new log itself */
        err_set_from(&err, failed, failed->code, "the leader did not respond (%.120s): try again",
                     failed->msg);
    if (err.code == ERR_NOTLEADER && !r->daemon->stopping) /* or not yet */
        controller_wake_in(r->controller, POLL_MS);
    else if (err.code == 0 ||
             err.code == ERR_UNSUPPORTED) /* a leader of release 0.8.0 is not asked */
        give_up_log(r);
    else
        end(r, &err);
}

static void on_handed(struct daemon *d)
{
    (void)d; /* the timer sees who leads */
}

static void step(void *self)
{
    struct request *r = self;
    struct daemon *d = r->daemon;
    int64_t leader = d->stopping ? 0 : consensus_leader(d->consensus);
    struct err err;
    controller_wake_in(r->controller, POLL_MS);
    if (d->stopping || clock_boot_ms() >= r->deadline_ms) {
        err_set(&err, ERR_UNAVAILABLE,
                "no other node is the leader, and only a leader can approve discarding this node's "
                "Raft log");
        end(r, &err);
    } else if (leader == d->id && !r->handing) {
        r->handing = true;
        handover(d, on_handed);
    } else if (leader != 0 && leader != d->id) {
        struct call call = {.verb = (char[]){"member.repair"}};
        controller_rest(r->controller);
        controller_hold(r->controller);
        forward_call(d->reach->forward, leader, &call, ANSWER_MS, on_answer, r);
    }
}

static void stop(void *self)
{
    struct request *r = self;
    if (!controller_is_busy(r->controller))
        step(r);
}

static const struct controller_ops ops = {
    .step = step,
    .stop = stop,
    .release = free,
};

void repair_manually(struct daemon *d, repair_cb cb, void *arg)
{
    struct err err = {0};
    if (repair_again(d)) {
        cb(arg, &err);
        return;
    }
    if (!d->waiters)
        err_set(&err, ERR_UNAVAILABLE, "this node is not part of a cluster");
    else if (!daemon_is_synced(d))
        err_set(&err, ERR_UNAVAILABLE,
                "cannot discard this node's Raft log, which may still be needed: the node has no "
                "contact with a leader");
    else if (members_can_spare(d, d->id, &err) == 0)
        members_begin_own_turn(d->member->members, &err);
    if (err.code != 0) {
        cb(arg, &err);
        return;
    }
    struct request *r = mem_alloc(1, sizeof(*r));
    *r = (struct request){
        .daemon = d, .deadline_ms = clock_boot_ms() + LEADER_MS, .cb = cb, .arg = arg};
    r->controller = controller_new(d, &ops, r);
    controller_wake(r->controller);
}
