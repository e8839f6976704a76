/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps a response that is too large for one message, while the client reads it in parts. */
#include "cluster/rpc/server_internal.h"

#include "base/base.h"

#include <utlist.h>

enum {
    REST_BYTES_MAX = 2 * WIRE_ANSWER_MAX, /* of all connections */
    ABANDONED_MS = 60000,
};

void long_reply_drop(struct server *server, struct long_reply *rest)
{
    if (rest->body.len == 0)
        return;
    server->rest_bytes -= rest->body.len;
    bytes_set(&rest->body, NULL, 0);
    DL_DELETE(server->rests, rest);
}

/* A client that was suspended halfway must not block large responses for ever. */
static bool make_room(struct server *server, size_t bytes)
{
    for (struct long_reply *rest = server->rests, *next;
         rest && server->rest_bytes + bytes > REST_BYTES_MAX; rest = next) {
        next = rest->next;
        if (rest->read_ms + ABANDONED_MS <= uv_now(server->config.loop))
            long_reply_drop(server, rest);
    }
    return server->rest_bytes + bytes <= REST_BYTES_MAX;
}

int long_reply_keep(struct server *server, struct long_reply *rest, const struct bytes *body,
                    struct err *err)
{
    long_reply_drop(server, rest);
    if (body->len > WIRE_ANSWER_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the response is too large (%zu MiB, limit %d); narrow the request, for "
                       "example to one stack",
                       (body->len >> 20) + 1, WIRE_ANSWER_MAX >> 20);
    if (!make_room(server, body->len))
        return err_set(err, ERR_BUSY, "too many large responses are waiting to be read; try again");
    check(body->len > 0);
    bytes_set(&rest->body, body->data, body->len);
    rest->read_ms = uv_now(server->config.loop);
    DL_APPEND(server->rests, rest);
    server->rest_bytes += body->len;
    return 0;
}

int long_reply_part(struct server *server, struct long_reply *rest, int64_t offset,
                    struct reply *reply, struct err *err)
{
    if (offset < 0 || (uint64_t)offset >= rest->body.len)
        return err_set(err, ERR_UNKNOWN,
                       "the node sent a large response in parts, and the rest of the response is "
                       "no longer available; try again");
    rest->read_ms = uv_now(server->config.loop);
    size_t left = rest->body.len - (size_t)offset;
    reply->size = (int64_t)rest->body.len;
    reply->body = (struct bytes){.data = rest->body.data + offset,
                                 .len = left < WIRE_PART_MAX ? left : WIRE_PART_MAX};
    return 0;
}
