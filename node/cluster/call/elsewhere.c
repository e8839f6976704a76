/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/call/elsewhere.h"

#include "base/base.h"
#include "base/reason.h"
#include "node/cluster/call/call.h"
#include "node/cluster/peers/daemon_state_for_peers.h"
#include "node/cluster/peers/forward.h"
#include "node/common/daemon.h"

enum {
    EXTRA_MS = 10000, /* beside what the other may take */
};

static void on_reply(void *arg, const struct err *err, const struct reply *reply)
{
    struct api_call *c = arg;
    struct err remote = {0};
    c->handed_on = true;
    if (err->code != 0)
        api_fail(c, err);
    else if (reply_get_err(reply, &remote) < 0)
        api_fail(c, &remote);
    else /* whoever has asked checks the record when it decodes it */
        api_reply_encoded(c, reply->body);
}

void call_also_ask(struct api_call *c, int64_t node, const void *request, int64_t wait_ms,
                   forward_cb cb, void *arg)
{
    cleanup_buf struct buf body = BUF_INIT;
    record_encode(c->verb->request, request, &body);
    cleanup_free char *verb = str_copy(c->verb->name);
    struct call call = {.verb = verb,
                        .token = c->caller.secret,
                        .number = c->number,
                        .author = c->caller.name,
                        .body = {(unsigned char *)body.data, body.len}};
    int64_t wait = wait_ms > 0 ? wait_ms : 0;
    forward_call(c->daemon->reach->forward, node, &call, wait + EXTRA_MS, cb, arg);
}

bool call_elsewhere(struct api_call *c, const char *name, const void *request, int64_t wait_ms)
{
    struct daemon *d = c->daemon;
    struct node node;
    if (!*str_or_empty(name) || c->from != 0 || str_equal(name, d->name))
        return false;
    if (!d->waiters || !d->store || store_find(d->store, TABLE_NODE, name, &node) < 0) {
        api_fail_reason(c, ERR_NOTFOUND, REASON_NO_SUCH_NODE, name,
                        "no such node: %.80s (see 'wherry node ls')", name);
        return true;
    }
    int64_t id = node.id;
    record_release(&node_type, &node);
    if (id == d->id)
        return false;
    call_also_ask(c, id, request, wait_ms, on_reply, c);
    return true;
}

bool call_goes_on(struct api_call *c, int64_t node, const void *request, int64_t wait_ms)
{
    struct daemon *d = c->daemon;
    if (node == d->id || c->from != 0) {
        if (!d->witness)
            return false;
        api_fail_with(c, ERR_UNSUPPORTED, "%s is a witness and runs no containers", d->name);
    } else if (!d->reach->forward) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node is not part of a cluster");
    } else {
        call_also_ask(c, node, request, wait_ms, on_reply, c);
    }
    return true;
}
