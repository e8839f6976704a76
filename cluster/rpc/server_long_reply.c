/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/rpc/server_internal.h"

#include "base/base.h"

enum {
    REST_BYTES_MAX = 2 * WIRE_ANSWER_MAX, /* of all connections */
};

void long_reply_drop(struct server *server, struct bytes *rest)
{
    server->rest_bytes -= rest->len;
    bytes_set(rest, NULL, 0);
}

int long_reply_keep(struct server *server, struct bytes *rest, const struct bytes *body,
                    struct err *err)
{
    long_reply_drop(server, rest);
    if (body->len > WIRE_ANSWER_MAX)
        return err_set(err, ERR_TOOBIG,
                       "the response is too large (%zu MiB, limit %d); narrow the request, for "
                       "example to one stack",
                       (body->len >> 20) + 1, WIRE_ANSWER_MAX >> 20);
    if (server->rest_bytes + body->len > REST_BYTES_MAX)
        return err_set(err, ERR_BUSY, "too many large responses are waiting to be read; try again");
    bytes_set(rest, body->data, body->len);
    server->rest_bytes += body->len;
    return 0;
}

int long_reply_part(const struct bytes *rest, int64_t offset, struct reply *reply, struct err *err)
{
    if (offset < 0 || (uint64_t)offset >= rest->len)
        return err_set(err, ERR_UNKNOWN,
                       "the rest of the response is no longer available; try again");
    size_t left = rest->len - (size_t)offset;
    reply->size = (int64_t)rest->len;
    reply->body = (struct bytes){.data = rest->data + offset,
                                 .len = left < WIRE_PART_MAX ? left : WIRE_PART_MAX};
    return 0;
}
