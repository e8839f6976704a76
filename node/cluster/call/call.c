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

/* --- names ------------------------------------------------------------------------------------ */

enum {
    SLOT_DIGITS_MAX = 18,
};

int object_name_parse(const char *text, struct object_name *ret, struct err *err)
{
    struct object_name name = {0};
    cleanup_free char *copy = str_copy(str_or_empty(text));
    char *dot = strchr(copy, '.');
    if (dot)
        *dot = '\0';
    char *service = dot ? dot + 1 : NULL;
    char *slot = service ? strrchr(service, '.') : NULL;
    if (slot) {
        *slot++ = '\0';
        size_t digits = strspn(slot, "0123456789");
        name.slot = digits <= SLOT_DIGITS_MAX ? strtoll(slot, NULL, 10) : 0;
        if (slot[digits] || name.slot < 1)
            return err_set(err, ERR_INVALID,
                           "invalid task name '%.100s': expected STACK.SERVICE.NUMBER", text);
    }
    if (!name_is_valid(copy) || (service && !name_is_valid(service)))
        return err_set(
            err, ERR_INVALID,
            "invalid name '%.100s': expected STACK, STACK.SERVICE or STACK.SERVICE.NUMBER",
            str_or_empty(text));
    name.stack = str_copy(copy);
    name.service = str_copy(service);
    *ret = name;
    return 0;
}

void object_name_release(struct object_name *name)
{
    free(name->stack);
    free(name->service);
    *name = (struct object_name){0};
}
