/* SPDX-License-Identifier: Apache-2.0 */
#include "node/api/api.h"

#include "base/base.h"
#include "base/log.h"
#include "base/reason.h"
#include "cluster/api/api_cluster_restore.h"
#include "cluster/api/api_offsite.h"
#include "cluster/api/api_offsite_restore.h"
#include "cluster/api/api_quota.h"
#include "cluster/api/api_stack_usage.h"
#include "cluster/bus/bus.h"
#include "cluster/rpc/server.h"
#include "node/api/audit/audit_action.h"
#include "node/api/callers.h"
#include "node/api/daemon_state_for_api.h"
#include "node/api/service/api_autoscale.h"
#include "node/cluster/call/audit_log.h"
#include "node/cluster/call/elsewhere.h"
#include "node/cluster/join/repair.h"
#include "node/cluster/member/daemon_state_for_membership.h"
#include "node/cluster/member/heartbeat.h"
#include "node/cluster/member/introduce.h"
#include "node/cluster/member/members.h"
#include "node/cluster/member/propose.h"
#include "node/cluster/member/space.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/read.h"
#include "node/common/daemon.h"
#include "node/common/waiters.h"
#include "node/image/builds/builds.h"
#include "node/image/local/blobs.h"
#include "node/image/local/imagejob.h"
#include "node/image/registry/push.h"
#include "node/security/auth/scope.h"
#include "node/security/auth/unix_user.h"
#include "node/security/trust/certs.h"
#include "node/security/trust/daemon_state_for_keys.h"
#include "node/security/trust/keys.h"
#include "node/storage/disk/copy.h"
#include "node/storage/transfer/volume_sender.h"
#include "node/task/daemon_state_for_tasks.h"
#include "node/task/gates/restore_gate.h"
#include "node/task/reconcile.h"

enum {
    CATCH_UP_MS = 2000, /* enough for an election */
    REMOVALS_MS = 5000,
};

static const struct verb verbs[] = {
#define X(name, request, reply, handler, flags)                                                    \
    {name, &request##_type, &reply##_type, handler, flags, SCOPE_OF(handler, flags)},
    API_METHODS(X)
#undef X
};

const struct verb *api_verbs(size_t *ret_n)
{
    *ret_n = ARRAY_SIZE(verbs);
    return verbs;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* What is large goes over the bulk connection; where there is no room, the caller hears of it. */
static void say_to_member(struct api_call *c, const struct reply *reply)
{
    struct bus *bus = c->daemon->bus;
    cleanup_buf struct buf message = BUF_INIT;
    record_encode(&reply_type, reply, &message);
    int rv = bus_send(bus, c->from, BUS_REPLY, c->bulk, message.data, message.len);
    if (rv == 0)
        return;
    struct err err;
    struct reply failed = {.id = reply->id, .index = reply->index};
    err_set(&err, rv, "cannot send a %zu KiB reply to n%lld: %s", message.len >> 10,
            (long long)c->from, err_text(rv));
    reply_set_err(&failed, &err);
    buf_reset(&message);
    record_encode(&reply_type, &failed, &message);
    bus_send(bus, c->from, BUS_REPLY, false, message.data, message.len);
    record_release(&reply_type, &failed);
}

static void say(struct api_call *c, struct reply *reply)
{
    struct daemon *d = c->daemon;
    reply->id = c->id;
    reply->index = d->store ? store_index(d->store) : 0;
    reply->members = !c->local && d->verbs->callers ? callers_members_sum(d->verbs->callers) : 0;
    if (c->over) {
        /* It was answered. */
    } else if (c->server) {
        server_reply(c->server, reply);
    } else if (c->http_reply) {
        c->http_reply(c, reply);
    } else if (d->bus) {
        say_to_member(c, reply);
    }
}

static void call_free(struct api_call *c)
{
    if (c->http_end)
        c->http_end(c);
    if (c->counted)
        quota_give(&c->daemon->verbs->quota, c->from);
    callers_done(c);
    caller_release(&c->caller);
    free(c->http_identity);
    free(c->action);
    free(c);
}

static void send_reply(struct api_call *c, struct reply *reply)
{
    audit_log_end(c, reply);
    if (reply->code == 0)
        audit_action_record(c);
    say(c, reply);
    call_free(c);
}

void api_cut(struct api_call *c, const struct err *err)
{
    struct reply reply = {0};
    callers_done(c);
    reply_set_err(&reply, err);
    say(c, &reply);
    c->over = true;
    c->server = NULL;
    c->http = NULL;
    c->http_reply = NULL;
    record_release(&reply_type, &reply);
}

void api_hang_up(struct api_call *c)
{
    if (c->server)
        server_hang_up(c->server);
    else if (c->http_reply)
        c->http_reply(c, &(struct reply){.code = -ERR_DENIED});
    call_free(c);
}

static void on_proposed(void *arg, const struct change_result *result)
{
    struct api_call *c = arg;
    cleanup_free void *empty = mem_alloc(1, c->verb->reply->size);
    if (result->err.code != 0)
        api_fail(c, &result->err);
    else
        api_reply(c, empty);
}

bool api_may_change(struct api_call *c, int kind, const void *body)
{
    struct err err;
    if (rights_check_change(c->daemon->store, &c->caller, kind, body, &err) == 0)
        return true;
    api_fail(c, &err);
    return false;
}

void api_propose(struct api_call *c, int kind, const void *body)
{
    c->handed_on = true;
    if (api_may_change(c, kind, body))
        propose_request(c->daemon->member->propose, &c->caller, (enum change_kind)kind, body,
                        c->has_request_id ? c->request_id : NULL, c->begin, PROPOSE_TIMEOUT_MS,
                        on_proposed, c);
}

/* --- entrances -------------------------------------------------------------------------------- */

const struct verb *api_verb(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(verbs); i++)
        if (str_equal(verbs[i].name, name))
            return &verbs[i];
    return NULL;
}

/* Every handler is called from here, once the state is as fresh as its method needs. */
static void run_handler(struct api_call *c, const void *request)
{
    struct err err;
    c->action = audit_action_new(c->verb, request);
    if (scope_check_request(c->daemon->store, &c->caller, c->verb, request, &err) < 0)
        api_fail(c, &err);
    else
        c->verb->handler(c, request);
}

/* --- the read barrier ------------------------------------------------------------------------- */

struct waiting_call {
    struct api_call *call;
    void *request; /* owned */
};

/* The caller may have the task's ID from a node that is ahead of this one. */
static bool names_newer_task(const struct api_call *c, const void *request)
{
    const struct record_type *type = c->verb->request;
    int64_t id = 0;
    for (size_t i = 0; i < type->fields_n; i++)
        if (type->fields[i].kind == FIELD_KIND_INT && str_equal(type->fields[i].name, "task_id"))
            memcpy(&id, (const char *)request + type->fields[i].offset, sizeof(id));
    return id > 0 && c->daemon->waiters && c->daemon->reach->read &&
           id > store_last_id(c->daemon->store);
}

static bool needs_barrier(const struct api_call *c, const struct call *call, const void *request)
{
    if (names_newer_task(c, request))
        return true;
    if (c->verb->flags & VERB_CATCH_UP)
        return c->daemon->waiters && c->daemon->reach->read &&
               ((c->verb->flags & VERB_DELETES) || !daemon_is_synced(c->daemon));
    return (c->verb->flags & VERB_FRESH) || ((c->verb->flags & VERB_READ) && !call->stale);
}

/* A retry of what was done already, where it would not be found any more: answered as it was then.
 */
static bool answer_known(struct api_call *c)
{
    struct change_result known;
    struct node_change_reply done = {.done = true};
    bool of_node = c->verb->reply == &node_change_reply_type;
    if (!c->has_request_id || (c->verb->reply != &empty_type && !of_node) ||
        !store_request(c->daemon->store, c->request_id, &known))
        return false;
    if (of_node && known.err.code == 0)
        api_reply(c, &done);
    else
        on_proposed(c, &known);
    return true;
}

static void end_wait(struct waiting_call *w, const struct err *failed)
{
    const struct verb *verb = w->call->verb;
    struct err err = *failed;
    if ((verb->flags & VERB_CATCH_UP) && err.code != ERR_CANCELED)
        err = (struct err){0};
    if (w->call->over)
        err_set(&err, ERR_CANCELED, "the request was canceled");
    if (err.code == ERR_UNAVAILABLE && space_is_short(w->call->daemon))
        err_set(&err, ERR_UNAVAILABLE,
                "the disk of %.63s is full and its cluster state is out of date: use another node, "
                "or free disk space",
                w->call->daemon->name);
    if (err.code == ERR_UNAVAILABLE && (verb->flags & VERB_READ))
        err.reason = REASON_STATE_NOT_CURRENT;
    if (err.code != 0)
        api_fail(w->call, &err);
    else if (!answer_known(w->call))
        run_handler(w->call, w->request);
    record_release(verb->request, w->request);
    free(w->request);
    free(w);
}

static bool poll_removals(void *arg, bool last)
{
    struct waiting_call *w = arg;
    struct daemon *d = w->call->daemon;
    struct err err = {0};
    if (d->stopping)
        err_set(&err, ERR_CANCELED, "this node is shutting down");
    else if (!last && d->task->reconcile && reconcile_is_removing(d->task->reconcile))
        return false;
    end_wait(w, &err);
    return true;
}

static void on_barrier(void *arg, const struct err *failed)
{
    struct waiting_call *w = arg;
    if (w->call->verb->flags & VERB_DELETES)
        waiters_add(w->call->daemon->waiters, REMOVALS_MS, poll_removals, w);
    else
        end_wait(w, failed);
}

static void run_after_barrier(struct api_call *c, void *request)
{
    struct waiting_call w = {.call = c, .request = request};
    int64_t timeout_ms = (c->verb->flags & VERB_CATCH_UP) ? CATCH_UP_MS
                         : !(c->verb->flags & VERB_FRESH) ? READ_TIMEOUT_MS
                         : propose_is_hopeless(c->daemon) ? PROPOSE_HOPELESS_MS
                                                          : PROPOSE_TIMEOUT_MS;
    struct waiting_call *waiting = mem_copy(&w, sizeof(w));
    if (read_barrier_wait(c->daemon->reach->read, timeout_ms, on_barrier, waiting) == 0)
        return;
    struct err err;
    err_set(&err, ERR_BUSY, "too many pending reads on this node (limit %d): try again",
            READ_WAITING_MAX);
    on_barrier(waiting, &err);
}

/* A witness passes on calls about another member's images, but never carries their content. */
static void pass_image_call(struct api_call *c, const void *request)
{
    const struct record_type *type = c->verb->request;
    const bool may = (c->verb->flags & VERB_MEMBERS) && !str_equal(c->verb->name, "image.save");
    const char *node = NULL;
    for (size_t i = 0; may && i < type->fields_n; i++)
        if (type->fields[i].kind == FIELD_KIND_STRING && str_equal(type->fields[i].name, "node"))
            memcpy(&node, (const char *)request + type->fields[i].offset, sizeof(node));
    if (!call_elsewhere(c, node, request, IMAGE_JOB_WAIT_MS))
        api_fail_with(c, ERR_UNSUPPORTED,
                      "%s is a witness and has no images: use another node (-H ADDRESS)",
                      c->daemon->name);
}

void api_dispatch(struct api_call *c, const struct call *call)
{
    struct err err = {0};
    struct daemon *d = c->daemon;
    c->verb = api_verb(call->verb);
    c->parts = call->parts;
    c->brief = call->brief;
    audit_log_begin(c, call);
    if (d->stopping) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
        return;
    }
    if (!c->verb) {
        api_fail_reason(c, ERR_UNSUPPORTED, REASON_UNKNOWN_METHOD, NULL,
                        "this node does not support API method '%.60s'", str_or_empty(call->verb));
        return;
    }
    if (c->from && !(c->verb->flags & VERB_MEMBERS)) {
        api_fail_with(c, ERR_DENIED, "%s cannot be called by other nodes", c->verb->name);
        return;
    }
    if ((c->verb->flags & VERB_LOCAL) && !c->local) {
        api_fail_with(c, ERR_DENIED,
                      "%s is only available on the node's local socket: log in to the node, and "
                      "run the command there with '--context local'",
                      c->verb->name);
        return;
    }
    if (rights_check_verb(&c->caller, c->verb, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && repair_text(d)) {
        api_fail_with(c, ERR_UNAVAILABLE, "%s", repair_text(d));
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && !d->waiters) {
        api_fail_with(c, ERR_UNAVAILABLE,
                      "this node is not part of a cluster: run 'wherry cluster init' to create "
                      "one, or 'wherry node join ADDRESS --token T' to join one");
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && d->removed) {
        api_fail_with(
            c, ERR_DENIED,
            "this node was removed from the cluster: stop its daemon, delete %s and join again",
            d->data_dir);
        return;
    }
    if (!(c->verb->flags & VERB_ANYTIME) && d->is_copy) {
        cleanup_buf struct buf text = BUF_INIT;
        copy_explain(d, &text);
        api_fail_with(c, ERR_DENIED, "%s", text.data);
        return;
    }
    /* What viewers may call changes nothing. The HTTP entrances name their local callers. */
    if (c->local && c->server && !(c->verb->flags & VERB_VIEWER))
        unix_user_describe(server_socket(c->server), d->name, c->caller.name,
                           sizeof(c->caller.name));
    if (call->request_id.len == sizeof(c->request_id)) {
        c->has_request_id = true;
        memcpy(c->request_id, call->request_id.data, sizeof(c->request_id));
        c->begin = call->begin;
    }
    mem_reuse_for(call->body.len);
    void *request = mem_alloc(1, c->verb->request->size);
    const struct record_type *type = c->verb->request;
    static const unsigned char empty_map = 0x80;
    const void *body = call->body.len ? call->body.data : &empty_map;
    if (record_decode(type, body, call->body.len ? call->body.len : 1, true, request, &err) < 0) {
        err_wrap(&err, "invalid %s request", c->verb->name);
        api_fail(c, &err);
    } else if (d->witness && str_starts(c->verb->name, "image.")) {
        pass_image_call(c, request);
        record_release(type, request);
    } else if (needs_barrier(c, call, request)) {
        run_after_barrier(c, request);
        return;
    } else {
        run_handler(c, request);
        record_release(type, request);
    }
    free(request);
}

/* Who calls? The call is served, or refused. */
static void identify(struct api_call *c, const struct call *call)
{
    struct daemon *d = c->daemon;
    struct err err;
    if (!d->verbs->callers) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node is not part of a cluster");
        return;
    }
    int rv = callers_admit(d->verbs->callers, c, call, &err);
    if (rv == 0)
        api_dispatch(c, call);
    else if (rv == ERR_UNAVAILABLE)
        api_fail(c, &err);
}

void api_begin(struct api_call *c, const struct call *call)
{
    c->answer = send_reply;
    c->caller.trusted = c->local;
    if (c->local)
        api_dispatch(c, call);
    else
        identify(c, call);
}

void api_on_call(void *arg, struct server_call *handle, const struct call *call, bool local)
{
    struct api_call *c = mem_alloc(1, sizeof(*c));
    c->daemon = arg;
    c->server = handle;
    c->id = call->id;
    c->local = local;
    api_begin(c, call);
}

static void on_served(void *arg, const struct reply *reply)
{
    struct reply copy = *reply; /* shallow */
    send_reply(arg, &copy);
}

static void on_blob(void *arg, const struct reply *reply, bool bulk)
{
    struct api_call *c = arg;
    c->bulk = bulk;
    on_served(c, reply);
}

/* To one that is down nothing is confirmed, so that it gets no lease (outages.h). */
static bool member_is_down(struct daemon *d, int64_t id)
{
    struct node node;
    if (store_get(d->store, TABLE_NODE, id, &node) < 0)
        return true;
    bool down = node.status == NODE_DOWN;
    record_release(&node_type, &node);
    return down;
}

void api_on_member_call(struct daemon *d, int64_t from, const void *data, size_t len)
{
    struct call call;
    struct err err;
    if (record_decode(&call_type, data, len, false, &call, &err) < 0) {
        log_warn("bus", "n%lld sent a malformed request: %s", (long long)from, err.msg);
        return;
    }
    struct api_call *c = mem_alloc(1, sizeof(*c));
    c->daemon = d;
    c->answer = send_reply;
    c->from = from;
    c->id = call.id;
    /* Without a token it is the member's own, or came over its socket. */
    c->caller.trusted = !*str_or_empty(call.token);
    if (c->caller.trusted)
        str_fill(c->caller.name, sizeof(c->caller.name), str_or_empty(call.author));
    c->counted = quota_take(&d->verbs->quota, from);
    if (!c->counted)
        api_fail_with(c, ERR_BUSY, "too many pending requests from this node (limit %d): try again",
                      QUOTA_CALLS_MAX);
    else if (str_equal(call.verb, "member.alive"))
        on_served(c, &(struct reply){0});
    else if (str_equal(call.verb, "member.propose"))
        propose_on_call(d->member->propose, from, &call, on_served, c);
    else if (str_equal(call.verb, "member.read_index") && member_is_down(d, from))
        api_fail_with(c, ERR_UNAVAILABLE, "this node is marked as down: no heartbeat received yet");
    else if (str_equal(call.verb, "member.read_index"))
        read_barrier_on_call(d->reach->read, on_served, c);
    else if (str_equal(call.verb, "member.repair") &&
             members_let_go(d->member->members, from, &err) < 0)
        api_fail(c, &err);
    else if (str_equal(call.verb, "member.repair"))
        on_served(c, &(struct reply){0});
    else if (str_equal(call.verb, "member.introduce"))
        introduce_on_call(d, on_served, c);
    else if (keys_on_call(d->trust->keys, from, &call, on_served, c) ||
             certs_on_call(d->trust->certs, from, &call, on_served, c) ||
             api_autoscale_on_call(d, &call, on_served, c) ||
             blobs_on_call(d, from, &call, on_blob, c) ||
             volume_sender_on_call(d, from, &call, restore_gate_is_closed, on_blob, c))
        ; /* it answers */
    else if (c->caller.trusted)
        api_dispatch(c, &call);
    else
        identify(c, &call);
    record_release(&call_type, &call);
}
