/* SPDX-License-Identifier: Apache-2.0 */
/*
 * One proposal's way:
 *
 *   WAITING ──leader is us──────► LOCAL ───────applied──────────────► done
 *      ▲    ──leader is another─► FORWARDED ──reply──► CATCHING_UP ──► done
 *      └── no leader, not leader, lost: try again (try_again) ──┘
 *
 * start_attempt() leaves WAITING, on_proposed() LOCAL, on_forwarded() FORWARDED, propose_on_apply()
 * CATCHING_UP; the timer looks too, and ends what is past its deadline.
 */
#include "node/cluster/member/propose.h"

#include "base/base.h"
#include "base/reason.h"
#include "base/time/clock.h"
#include "cluster/bus/bus.h"
#include "cluster/raft/consensus.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/feature_level.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/space.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/controller.h"
#include "node/common/daemon.h"
#include "node/security/auth/rights.h"
#include "store/level.h"
#include "store/node/node_limit.h"

enum proposal_state {
    PROPOSAL_WAITING,
    PROPOSAL_LOCAL,
    PROPOSAL_FORWARDED,
    PROPOSAL_CATCHING_UP,
};

struct proposal {
    struct proposal *next;
    struct propose *owner;
    struct change change;
    struct caller caller; /* on whose behalf */
    enum proposal_state state;
    bool maybe_done; /* an attempt's outcome is not known */
    bool asked;      /* by a client, which repeats it if it wants to */
    bool abandoned;  /* the caller was answered; waits for its attempt to end */
    int64_t deadline_ms;
    int64_t hopeless_ms; /* with too few voters for a leader it ends then */
    int64_t retry_ms;
    int64_t leader;     /* FORWARDED: to whom */
    int64_t forward_id; /* FORWARDED: the call */
    struct err busy;    /* why the leader did not take it the last time */
    struct change_result result;
    struct err refused; /* not proposed, for this */
    propose_cb cb;
    void *arg;
};

struct propose {
    struct daemon *daemon;
    struct controller *controller;
    struct proposal *proposals;
    bool is_stopping; /* stop() is ending them */
};

enum {
    TICK_MS = 10,
    RETRY_MS = 50,
    ATTEMPT_MS = 5000,
};

#define TOO_BIG "the change is too large for one log entry (limit 1 MiB): split the stack"

/* What a leader answers to a forwarded change. */
struct proposed {
    int64_t code; /* wire number */
    char *message;
    char *reason;
    char *object;
    int64_t id;
    int64_t index;
};
static const struct field proposed_fields[] = {
    FIELD_INT(struct proposed, code),      FIELD_STRING(struct proposed, message),
    FIELD_STRING(struct proposed, reason), FIELD_STRING(struct proposed, object),
    FIELD_INT(struct proposed, id),        FIELD_INT(struct proposed, index),
};
static const struct record_type proposed_type =
    RECORD_TYPE("proposed", struct proposed, proposed_fields);

/* Changes that a member makes because it leads. */
static bool is_leaders_own(int kind)
{
    return kind == CHANGE_NODE_STATUS || kind == CHANGE_TASK_CREATE || kind == CHANGE_TASK_END ||
           kind == CHANGE_TASK_REMOVE || kind == CHANGE_SERVICE_REMOVE ||
           kind == CHANGE_LEVEL_RAISE || kind == CHANGE_AUTO_UPDATE || kind == CHANGE_RECOVERED ||
           kind == CHANGE_CERTIFICATE_SET || kind == CHANGE_AUTOSCALE;
}

static void unlink_free(struct proposal *q)
{
    for (struct proposal **link = &q->owner->proposals; *link; link = &(*link)->next)
        if (*link == q) {
            *link = q->next;
            break;
        }
    change_release(&q->change);
    caller_release(&q->caller);
    free(q);
}

static void complete(struct proposal *q, const struct change_result *result)
{
    bool under_way = q->state == PROPOSAL_LOCAL || q->state == PROPOSAL_FORWARDED;
    if (!q->abandoned)
        q->cb(q->arg, result);
    q->abandoned = true;
    if (!under_way)
        unlink_free(q);
}

static void say_too_big(const struct change *change, struct err *err)
{
    cleanup_buf struct buf encoded = BUF_INIT;
    change_encode(change, &encoded);
    change_too_big(change->kind, encoded.len, err);
}

static void end_unknown(struct proposal *q)
{
    struct change_result result = {0};
    struct daemon *d = q->owner->daemon;
    if (q->state == PROPOSAL_CATCHING_UP)
        result = q->result; /* it is done, only not here yet */
    else if (q->refused.code != 0 && !q->maybe_done)
        result.err = q->refused;
    else if (controller_is_stopped(q->owner->controller) && !q->maybe_done)
        err_set(&result.err, ERR_CANCELED, "this node is shutting down");
    else if (!q->maybe_done && q->state == PROPOSAL_WAITING && is_leaders_own((int)q->change.kind))
        err_set(&result.err, ERR_NOTLEADER, "this node is no longer the leader");
    else if (q->maybe_done || q->state != PROPOSAL_WAITING)
        err_set(&result.err, ERR_UNKNOWN,
                "outcome unknown: lost contact with the leader; check whether the change was "
                "applied before you retry");
    else if (d->removed)
        err_set(&result.err, ERR_DENIED,
                "this node was removed from the cluster: stop its daemon, delete %s and join again",
                d->data_dir);
    else if (consensus_leader(d->consensus) == 0)
        err_set_reason(&result.err, ERR_UNAVAILABLE, REASON_NO_LEADER, NULL,
                       "the cluster has no leader: too few voters are reachable, or they are still "
                       "electing one (see 'wherry status')");
    else if (q->busy.code != 0)
        result.err = q->busy;
    else
        err_set(&result.err, ERR_UNAVAILABLE, "the leader is unreachable from this node");
    complete(q, &result);
}

static void try_again(struct proposal *q, bool maybe_done)
{
    q->state = PROPOSAL_WAITING;
    q->maybe_done |= maybe_done;
    q->retry_ms = clock_boot_ms() + RETRY_MS;
    if (q->abandoned)
        unlink_free(q);
}

static void on_proposed(void *arg, int code, const struct change_result *result)
{
    struct proposal *q = arg;
    if (code == 0) {
        q->state = PROPOSAL_CATCHING_UP;
        complete(q, result);
        return;
    }
    if (code == ERR_TOOBIG) {
        struct change_result refused = {0};
        say_too_big(&q->change, &refused.err);
        q->state = PROPOSAL_WAITING;
        complete(q, &refused);
        return;
    }
    try_again(q, code == ERR_UNKNOWN);
}

static void on_forwarded(void *arg, const struct err *err, const struct reply *reply)
{
    struct proposal *q = arg;
    struct err remote = {0};
    struct proposed answer;
    if (err->code != 0) {
        /* Also when we stop: it is on its way. The others say that it was not sent. */
        try_again(q, err->code == ERR_UNKNOWN || err->code == ERR_TIMEOUT ||
                         err->code == ERR_CANCELED);
        return;
    }
    if (reply_get_err(reply, &remote) < 0) {
        /* It does not lead (any more), has its hands full, or stops. */
        if (remote.code == ERR_NOTLEADER || remote.code == ERR_UNKNOWN || remote.code == ERR_BUSY ||
            remote.code == ERR_CANCELED) {
            if (remote.code == ERR_BUSY)
                q->busy = remote;
            try_again(q, remote.code == ERR_UNKNOWN);
            return;
        }
        /* An older leader cannot say which nodes have to be upgraded. */
        struct err level;
        if (remote.reason == REASON_UNKNOWN_FIELD &&
            feature_level_check(q->owner->daemon, &q->change, &level) < 0)
            str_fill(remote.msg, sizeof(remote.msg), level.msg);
        q->state = PROPOSAL_WAITING;
        struct change_result refused = {.err = remote};
        complete(q, &refused);
        return;
    }
    if (record_decode(&proposed_type, reply->body.data, reply->body.len, false, &answer, &remote) <
        0) {
        try_again(q, true);
        return;
    }
    q->result = (struct change_result){.id = answer.id, .index = answer.index};
    if (answer.code != 0)
        err_from_peer(&q->result.err, answer.code, answer.message, answer.reason, answer.object);
    record_release(&proposed_type, &answer);
    q->state = PROPOSAL_CATCHING_UP;
    if (q->abandoned || store_index(q->owner->daemon->store) >= q->result.index ||
        space_is_short(q->owner->daemon)) /* it would not catch up */
        complete(q, &q->result);
}

/* We lead: may it be proposed, by the room on our disk, by its caller and by the level of the
 * cluster? ERR_BUSY: not now. */
static int check_here(const struct proposal *q, struct err *err)
{
    struct daemon *d = q->owner->daemon;
    if (space_check(d, &q->change, err) < 0)
        return err->code;
    if (!caller_is_valid(d->store, &q->caller, daemon_now_ms(d)))
        return caller_explain_invalid(d->store, &q->caller, daemon_now_ms(d), err);
    if (rights_check_change(d->store, &q->caller, (int)q->change.kind, q->change.body, err) < 0)
        return err->code;
    int rv = feature_level_check(d, &q->change, err);
    return rv < 0 ? rv : members_check_going(d->member->members, &q->change, err);
}

static void start_attempt(struct proposal *q)
{
    struct daemon *d = q->owner->daemon;
    int64_t leader = consensus_leader(d->consensus);
    struct err refused = {0};
    bool ready = consensus_is_ready(d->consensus);
    int rv = ready ? check_here(q, &refused) : 0;
    if (rv == ERR_BUSY) {
        q->busy = refused;
        q->retry_ms = clock_boot_ms() + RETRY_MS;
    } else if (rv < 0) {
        q->refused = refused;
        q->deadline_ms = 0; /* as below */
    } else if (ready) {
        q->state = PROPOSAL_LOCAL;
        consensus_propose(d->consensus, &q->change, on_proposed, q);
    } else if (is_leaders_own((int)q->change.kind)) {
        q->deadline_ms = 0; /* the timer ends it, never the call that asked */
    } else if (leader != 0 && leader != d->id) {
        cleanup_buf struct buf body = BUF_INIT;
        change_encode(&q->change, &body);
        if (body.len > BATCH_BYTES_MAX) {
            change_too_big(q->change.kind, body.len, &q->refused);
            q->deadline_ms = 0; /* as above */
            return;
        }
        struct call call = {.verb = (char[]){"member.propose"},
                            .token = q->caller.secret,
                            .body = {(unsigned char *)body.data, body.len}};
        q->state = PROPOSAL_FORWARDED;
        q->leader = leader;
        q->forward_id = forward_call(d->reach->forward, leader, &call, ATTEMPT_MS, on_forwarded, q);
    } else {
        q->retry_ms = clock_boot_ms() + RETRY_MS;
    }
}

bool propose_is_hopeless(struct daemon *d)
{
    if (consensus_leader(d->consensus) != 0)
        return false;
    struct consensus_member members[CLUSTER_NODES_MAX];
    size_t n = consensus_members(d->consensus, members, CLUSTER_NODES_MAX);
    size_t voters = 0, in_touch = 0;
    for (size_t i = 0; i < n && i < CLUSTER_NODES_MAX; i++) {
        if (members[i].role != ROLE_VOTER)
            continue;
        voters++;
        in_touch += members[i].id == d->id || bus_is_connected(d->bus, members[i].id);
    }
    return voters > 0 && 2 * in_touch <= voters;
}

static void step(void *self)
{
    struct propose *p = self;
    int64_t now = clock_boot_ms();
    int64_t leader = consensus_leader(p->daemon->consensus);
    propose_on_apply(p); /* a refused change alone wakes no watch */
    for (struct proposal *q = p->proposals, *next; q; q = next) {
        next = q->next;
        bool late = now >= q->deadline_ms;
        if (q->asked && q->state == PROPOSAL_WAITING && now >= q->hopeless_ms)
            late |= propose_is_hopeless(p->daemon);
        if (!q->abandoned && late)
            end_unknown(q);
        else if (q->state == PROPOSAL_WAITING && now >= q->retry_ms)
            start_attempt(q);
        else if (q->state == PROPOSAL_FORWARDED && leader != 0 && leader != q->leader)
            forward_cancel(p->daemon->reach->forward, q->forward_id); /* another one leads now */
    }
    if (p->proposals)
        controller_wake_in(p->controller, TICK_MS);
}

/* One that has succeeded may have its callback propose the next change, which is then canceled. */
static void stop(void *self)
{
    struct propose *p = self;
    p->is_stopping = true;
    for (struct proposal *q = p->proposals; q;) {
        if (q->abandoned) {
            q = q->next;
            continue;
        }
        end_unknown(q);
        q = p->proposals;
    }
    p->is_stopping = false;
}

static void release(void *self)
{
    struct propose *p = self;
    while (p->proposals)
        unlink_free(p->proposals);
    free(p);
}

static const struct controller_ops ops = {
    .flags = CONTROLLER_STOPS_LAST,
    .step = step,
    .stop = stop,
    .release = release,
};

struct propose *propose_new(struct daemon *d)
{
    struct propose *p = mem_alloc(1, sizeof(*p));
    p->daemon = d;
    p->controller = controller_new(d, &ops, p);
    return p;
}

static struct proposal *add(struct propose *p, int64_t timeout_ms, propose_cb cb, void *arg)
{
    struct proposal *q = mem_alloc(1, sizeof(*q));
    q->owner = p;
    q->deadline_ms = clock_boot_ms() + timeout_ms;
    q->hopeless_ms = clock_boot_ms() + PROPOSE_HOPELESS_MS;
    q->cb = cb;
    q->arg = arg;
    q->next = p->proposals;
    p->proposals = q;
    controller_wake_in(p->controller, TICK_MS);
    return q;
}

void propose_change(struct propose *p, enum change_kind kind, const void *body,
                    const unsigned char *request_id, int64_t timeout_ms, propose_cb cb, void *arg)
{
    struct caller machine = {.trusted = true};
    propose_change_for(p, &machine, kind, body, request_id, timeout_ms, cb, arg);
}

void propose_change_by(struct propose *p, const char *author, enum change_kind kind,
                       const void *body, int64_t timeout_ms, propose_cb cb, void *arg)
{
    struct caller caller = {.trusted = true};
    str_fill(caller.name, sizeof(caller.name), author);
    propose_change_for(p, &caller, kind, body, NULL, timeout_ms, cb, arg);
}

void propose_change_for(struct propose *p, const struct caller *caller, enum change_kind kind,
                        const void *body, const unsigned char *request_id, int64_t timeout_ms,
                        propose_cb cb, void *arg)
{
    propose_request(p, caller, kind, body, request_id, 0, timeout_ms, cb, arg);
}

void propose_request(struct propose *p, const struct caller *caller, enum change_kind kind,
                     const void *body, const unsigned char *request_id, int64_t begin,
                     int64_t timeout_ms, propose_cb cb, void *arg)
{
    check(!controller_is_stopped(p->controller) || p->is_stopping);
    struct proposal *q = add(p, timeout_ms, cb, arg);
    caller_copy(caller, &q->caller);
    const struct record_type *type = change_type((int)kind);
    q->change.kind = kind;
    q->change.has_request_id = true;
    q->asked = request_id != NULL;
    if (request_id)
        memcpy(q->change.request_id, request_id, REQUEST_ID_BYTES);
    else
        wire_new_request_id(q->change.request_id);
    q->change.begin = begin > 0 ? begin : store_index(p->daemon->store);
    q->change.body = mem_alloc(1, type->size);
    record_copy(type, body, q->change.body);
    int level = store_level(p->daemon->store);
    if (level >= AUTHOR_LEVEL)
        author_set(&q->change.author, caller->name, caller->commit);
    /* What a member says of itself may have more than the cluster knows yet. */
    if (kind == CHANGE_NODE_UPDATE)
        record_lower(&node_type, &((struct change_node_update *)q->change.body)->node, level);
    else if (kind == CHANGE_NODE_ADD)
        record_lower(&node_type, &((struct change_node_add *)q->change.body)->node, level);
    else if (kind == CHANGE_TASK_REPORT || kind == CHANGE_NOTIFIER_MARK ||
             kind == CHANGE_SERVICE_STOP)
        record_lower(type, q->change.body, level);
    if (!p->is_stopping)
        start_attempt(q);
}

void propose_on_apply(struct propose *p)
{
    int64_t index = store_index(p->daemon->store);
    for (struct proposal *q = p->proposals, *next; q; q = next) {
        next = q->next;
        if (q->state == PROPOSAL_CATCHING_UP && index >= q->result.index)
            complete(q, &q->result);
    }
}

/* --- the leader's side ---------------------------------------------------------------------- */

struct served {
    propose_reply_cb cb;
    void *arg;
};

static void reply_with(const struct served *s, const struct err *err)
{
    struct reply reply = {0};
    reply_set_err(&reply, err);
    s->cb(s->arg, &reply);
    record_release(&reply_type, &reply);
}

static void on_served(void *arg, int code, const struct change_result *result)
{
    struct served *s = arg;
    if (code != 0) {
        struct err err;
        err_set(&err, code, "%s", code == ERR_TOOBIG ? TOO_BIG : err_text(code));
        reply_with(s, &err);
    } else {
        struct proposed answer = {.code = -result->err.code,
                                  .message = (char *)(uintptr_t)result->err.msg,
                                  .reason =
                                      (char *)(uintptr_t)reason_name(reason_of_err(&result->err)),
                                  .object = (char *)(uintptr_t)result->err.object,
                                  .id = result->id,
                                  .index = result->index};
        if (result->err.code == 0)
            answer.message = answer.object = NULL;
        cleanup_buf struct buf body = BUF_INIT;
        record_encode(&proposed_type, &answer, &body);
        struct reply reply = {.body = {(unsigned char *)body.data, body.len}};
        s->cb(s->arg, &reply);
    }
    free(s);
}

/* A member speaks for its own tasks and itself only, and not in the leader's place. */
static int check_sender(struct store *store, const struct change *change, int64_t from,
                        struct err *err)
{
    struct node node;
    /* One that was removed stays on the bus a moment, to learn of it. */
    if (store_get(store, TABLE_NODE, from, &node) < 0)
        return err_set(err, ERR_DENIED, "n%lld is no longer in the cluster", (long long)from);
    bool holder = !node.witness;
    record_release(&node_type, &node);
    if (!holder && (change->kind == CHANGE_KEY_SET || change->kind == CHANGE_CA_ROTATE ||
                    change->kind == CHANGE_CA_FINISH || change->kind == CHANGE_ISSUER_SET))
        return err_set(err, ERR_DENIED, "n%lld is a witness and cannot change the cluster's keys",
                       (long long)from);
    if (is_leaders_own((int)change->kind) || change->kind == CHANGE_CLUSTER_INIT)
        return err_set(err, ERR_DENIED, "n%lld cannot make changes reserved for the leader",
                       (long long)from);
    if (change->kind == CHANGE_TASK_REPORT &&
        ((const struct change_task_report *)change->body)->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    if (change->kind == CHANGE_PATH_REPORT &&
        ((const struct change_path_report *)change->body)->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    if (change->kind == CHANGE_QUOTA_CLAIM &&
        ((const struct change_quota_claim *)change->body)->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    if (change->kind == CHANGE_DISK_REPORT &&
        ((const struct change_disk_report *)change->body)->report.id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    if (change->kind == CHANGE_DATA_FOUND &&
        ((const struct change_data_found *)change->body)->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    if (change->kind == CHANGE_STORAGE_MARK &&
        ((const struct change_storage_mark *)change->body)->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    if ((change->kind == CHANGE_OFFSITE_BEGIN &&
         ((const struct change_offsite_begin *)change->body)->node_id != from) ||
        (change->kind == CHANGE_OFFSITE_END &&
         ((const struct change_offsite_end *)change->body)->run.node_id != from))
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    const struct change_offsite_restore *restore = change->body;
    if (change->kind == CHANGE_OFFSITE_RESTORE && restore->node_id != from &&
        (restore->operation == RESTORE_OP_REPORT || restore->operation == RESTORE_OP_CLAIM))
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    const struct change_task_layers *layers = change->body;
    if (change->kind == CHANGE_TASK_LAYERS && layers->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    const struct change_pool_report *pool = change->body;
    if (change->kind == CHANGE_POOL_REPORT && pool->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot report for another node", (long long)from);
    const struct change_copy *copy = change->body;
    if (change->kind == CHANGE_COPY &&
        (copy->node_id != from ||
         (copy->operation >= COPY_OP_ASSIGN && copy->operation <= COPY_OP_MOVED)))
        return err_set(err, ERR_DENIED, "n%lld can only change its own copy of a volume",
                       (long long)from);
    const struct change_node_update *update = change->body;
    if (change->kind == CHANGE_NODE_UPDATE && update->set_self && update->node_id != from)
        return err_set(err, ERR_DENIED, "n%lld cannot update another node's record",
                       (long long)from);
    return 0;
}

/* A change on behalf of a remote caller shows its token, which is looked at again: the member that
 * took the call is not to be believed. One without is the member's own, or came over its socket.
 * The token also decides who the author of @change is. */
static int check_caller(const struct daemon *d, struct change *change, const char *token,
                        struct err *err)
{
    struct caller caller;
    if (!*str_or_empty(token)) {
        author_set(&change->author, change->author.name, change->author.commit);
        return 0;
    }
    if (caller_from_token(d->store, token, daemon_now_ms(d), &caller, err) < 0)
        return err->code;
    int rv = rights_check_change(d->store, &caller, (int)change->kind, change->body, err);
    if (store_level(d->store) >= AUTHOR_LEVEL)
        author_set(&change->author, caller.name, change->author.commit);
    caller_release(&caller);
    return rv;
}

/* What only the leader knows; one that is none says so by itself. */
static int check_leading(struct daemon *d, const struct change *change, struct err *err)
{
    if (!consensus_is_ready(d->consensus))
        return 0;
    int rv = space_check(d, change, err);
    if (rv == 0)
        rv = feature_level_check(d, change, err);
    return rv < 0 ? rv : members_check_going(d->member->members, change, err);
}

void propose_on_call(struct propose *p, int64_t from, const struct call *call, propose_reply_cb cb,
                     void *arg)
{
    struct err err = {0};
    struct change change;
    struct served served = {.cb = cb, .arg = arg};
    if (change_decode(call->body.data, call->body.len, &change, &err) < 0) {
        reply_with(&served, &err);
        return;
    }
    if (check_sender(p->daemon->store, &change, from, &err) < 0 ||
        check_caller(p->daemon, &change, call->token, &err) < 0 ||
        check_leading(p->daemon, &change, &err) < 0)
        reply_with(&served, &err);
    else
        consensus_propose(p->daemon->consensus, &change, on_served,
                          mem_copy(&served, sizeof(served)));
    change_release(&change);
}
