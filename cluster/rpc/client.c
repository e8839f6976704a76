/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/rpc/client_internal.h"

#include "base/base.h"
#include "base/time/clock.h"
#include "cluster/pki/identity.h"

#include <errno.h>
#include <limits.h>
#include <openssl/crypto.h>
#include <poll.h>

struct client {
    struct client_unix *local; /* one of the two */
    struct client_nng *remote;
    char *token;
    int64_t last_id;
    bool stale;
    bool brief;
    int64_t index; /* of the newest reply */
    int64_t members;
};

int client_wait(int fd, short events, int64_t deadline_ms)
{
    for (;;) {
        int64_t left = deadline_ms - clock_boot_ms();
        if (left < 0)
            left = 0;
        struct pollfd p = {.fd = fd, .events = events};
        int rv = poll(&p, 1, left > INT_MAX ? INT_MAX : (int)left);
        if (rv > 0)
            return 0;
        if (rv == 0)
            return ERR_TIMEOUT;
        check(errno == EINTR);
    }
}

static int open_remote(struct client *client, const char *address, const char *token,
                       struct err *err)
{
    enum token_kind kind;
    unsigned char ca_hash[32];
    unsigned char secret_hash[32];
    if (*str_or_empty(token) == '\0')
        return err_set(err, ERR_INVALID,
                       "requests to %s require a token; run 'wherry token create' on a node",
                       address);
    int rv = token_parse(token, &kind, ca_hash, secret_hash, err);
    if (rv < 0)
        return rv;
    return client_nng_open(address, ca_hash, &client->remote, err);
}

int client_open(const char *target, const char *token, struct client **ret_client, struct err *err)
{
    struct client *client = mem_alloc(1, sizeof(*client));
    int rv;
    if (str_starts(target, "unix://"))
        rv = client_unix_open(target + strlen("unix://"), &client->local, err);
    else if (*target == '/')
        rv = client_unix_open(target, &client->local, err);
    else
        rv = open_remote(client, target, token, err);
    if (rv < 0) {
        free(client);
        return rv;
    }
    client->token = str_copy(str_or_empty(token));
    *ret_client = client;
    return 0;
}

void client_set_stale(struct client *client, bool stale)
{
    client->stale = stale;
}

void client_set_brief(struct client *client, bool brief)
{
    client->brief = brief;
}

int64_t client_members(const struct client *client)
{
    return client->members;
}

void client_close(struct client *client)
{
    if (!client)
        return;
    if (client->local)
        client_unix_close(client->local);
    if (client->remote)
        client_nng_close(client->remote);
    OPENSSL_cleanse(client->token, strlen(client->token));
    free(client->token);
    free(client);
}

/* Send @call and unpack the envelope of what comes back into @ret (zeroed). */
static int exchange(struct client *client, const struct call *call, int64_t deadline_ms,
                    struct reply *ret, struct err *err)
{
    cleanup_buf struct buf raw = BUF_INIT;
    int rv = client->local ? client_unix_exchange(client->local, call, deadline_ms, &raw, err)
                           : client_nng_exchange(client->remote, call, deadline_ms, &raw, err);
    if (rv == 0)
        rv = record_decode(&reply_type, raw.data, raw.len, false, ret, err);
    if (rv < 0)
        return rv;
    rv = reply_get_err(ret, err);
    if (rv == 0 && ret->id != call->id)
        rv = err_set(err, ERR_CORRUPT, "the node responded to a different request");
    return rv;
}

/* Ask for the parts of the answer to @call that are not in @body yet, of @size bytes in all. */
static int read_rest(struct client *client, const struct call *call, int64_t size,
                     int64_t deadline_ms, struct buf *body, struct err *err)
{
    if (size > WIRE_ANSWER_MAX)
        return err_set(err, ERR_CORRUPT,
                       "the node announced an invalid response size: %" PRId64 " bytes", size);
    while (body->len < (size_t)size) {
        cleanup_of(reply) struct reply part = {0};
        struct call more = {.version = WIRE_VERSION,
                            .id = ++client->last_id,
                            .verb = call->verb,
                            .token = call->token,
                            .parts = true,
                            .offset = (int64_t)body->len};
        struct err why;
        /* What was asked has been done by now. */
        if (exchange(client, &more, deadline_ms, &part, &why) < 0)
            return err_set(err, ERR_UNKNOWN, "the response was interrupted: %s", why.msg);
        if (part.body.len == 0 || part.body.len > (size_t)size - body->len)
            return err_set(err, ERR_CORRUPT, "invalid response chunk of %zu bytes", part.body.len);
        buf_append(body, part.body.data, part.body.len);
    }
    return 0;
}

/* Unpack what @reply to @call has, and all further parts of it. */
static int decode_body(struct client *client, const struct call *call, const struct reply *reply,
                       int64_t deadline_ms, const struct record_type *type, void *ret_reply,
                       struct err *err)
{
    cleanup_buf struct buf all = BUF_INIT;
    const void *body = reply->body.data;
    size_t len = reply->body.len;
    if (reply->size > (int64_t)len) {
        buf_append(&all, body, len);
        int rv = read_rest(client, call, reply->size, deadline_ms, &all, err);
        if (rv < 0)
            return rv;
        body = all.data;
        len = all.len;
    }
    if (len > 0)
        return record_decode(type, body, len, false, ret_reply, err);
    memset(ret_reply, 0, type->size); /* an empty record may be left out */
    return 0;
}

int64_t client_index(const struct client *client)
{
    return client->index;
}

int client_call_as(struct client *client, const struct client_request *request, const char *verb,
                   const struct record_type *request_type, const void *what,
                   const struct record_type *answer_type, void *ret_reply, int64_t timeout_ms,
                   struct err *err)
{
    cleanup_buf struct buf body = BUF_INIT;
    record_encode(request_type, what, &body);
    if (body.len > CLIENT_BODY_MAX)
        return err_set(err, ERR_TOOBIG, "the request is too large (limit 4 MiB)");
    struct call call = {
        .version = WIRE_VERSION,
        .id = ++client->last_id,
        .verb = (char *)(uintptr_t)verb,
        .token = client->token,
        .stale = client->stale,
        .parts = true,
        .brief = client->brief,
        .request_id = {.data = (unsigned char *)(uintptr_t)request->id, .len = sizeof(request->id)},
        .begin = request->begin,
        .body = {.data = (unsigned char *)body.data, .len = body.len},
    };
    cleanup_of(reply) struct reply reply = {0};
    int64_t deadline_ms = clock_boot_ms() + timeout_ms;
    int rv = exchange(client, &call, deadline_ms, &reply, err);
    if (reply.index > client->index)
        client->index = reply.index;
    client->members = reply.members;
    return rv < 0 ? rv
                  : decode_body(client, &call, &reply, deadline_ms, answer_type, ret_reply, err);
}

int client_call(struct client *client, const char *verb, const struct record_type *request_type,
                const void *request, const struct record_type *answer_type, void *ret_reply,
                int64_t timeout_ms, struct err *err)
{
    struct client_request as = {.begin = client->index};
    wire_new_request_id(as.id);
    return client_call_as(client, &as, verb, request_type, request, answer_type, ret_reply,
                          timeout_ms, err);
}
