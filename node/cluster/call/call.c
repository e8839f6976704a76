/* SPDX-License-Identifier: Apache-2.0 */
#include "node/cluster/call/call.h"

#include "base/base.h"
#include "node/common/daemon.h"
#include "node/security/auth/other_stacks.h"
#include "node/security/auth/scope.h"

#include <stdarg.h>

static int encode_filtered(const struct api_call *c, const void *record, struct buf *out,
                           struct err *err)
{
    const struct record_type *type = c->verb->reply;
    cleanup_free void *copy = mem_alloc(1, type->size);
    record_copy(type, record, copy);
    const int rv = scope_filter_reply(c->daemon->store, &c->caller, c->verb, copy, err);
    if (rv == 0)
        record_encode(type, copy, out);
    record_release(type, copy);
    return rv;
}

void api_reply(struct api_call *c, const void *record)
{
    cleanup_buf struct buf body = BUF_INIT;
    struct err err;
    if (!caller_is_limited(&c->caller)) {
        record_encode(c->verb->reply, record, &body);
    } else if (!c->daemon->store) {
        api_fail_with(c, ERR_UNAVAILABLE, "this node is shutting down");
        return;
    } else if (encode_filtered(c, record, &body, &err) < 0) {
        api_fail(c, &err);
        return;
    }
    api_reply_encoded(c, (struct bytes){(unsigned char *)body.data, body.len});
}

void api_filter(struct api_call *c, void *reply)
{
    struct err err; /* api_reply() reports it */
    scope_filter_reply(c->daemon->store, &c->caller, c->verb, reply, &err);
}

void api_reply_encoded(struct api_call *c, struct bytes body)
{
    mem_reuse_for(body.len);
    c->answer(c, &(struct reply){.body = body});
}

void api_fail(struct api_call *c, const struct err *err)
{
    struct reply reply = {0};
    struct err shown = *err;
    if (caller_is_limited(&c->caller) && c->daemon->store)
        other_stacks_hide(c->daemon->store, &c->caller, &shown);
    reply_set_err(&reply, &shown);
    c->answer(c, &reply);
    record_release(&reply_type, &reply);
}

void api_fail_with(struct api_call *c, int code, const char *fmt, ...)
{
    char text[200];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    struct err err;
    err_set(&err, code, "%s", text);
    api_fail(c, &err);
}

void api_fail_reason(struct api_call *c, int code, int reason, const char *object, const char *fmt,
                     ...)
{
    char text[200];
    va_list args;
    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    struct err err;
    err_set_reason(&err, code, reason, object, "%s", text);
    api_fail(c, &err);
}
