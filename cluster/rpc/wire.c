/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/rpc/wire.h"

#include "base/base.h"
#include "base/digest.h"
#include "base/reason.h"
#include "base/time/clock.h"

/* FNV-1a (draft-eastlake-fnv) of each, added up. */
int64_t wire_addresses_sum(char *const *addresses, size_t n)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < n; i++) {
        uint64_t hash = UINT64_C(0xcbf29ce484222325);
        for (const char *p = addresses[i]; *p; p++)
            hash = (hash ^ (unsigned char)*p) * UINT64_C(0x100000001b3);
        sum += hash;
    }
    return (int64_t)(sum >> 1); /* never negative on the wire */
}

void reply_set_err(struct reply *reply, const struct err *err)
{
    check(err->code < 0);
    reply->code = -(int64_t)err->code;
    free(reply->message);
    reply->message = str_copy(err->msg);
    free(reply->reason);
    reply->reason = str_copy(reason_name(reason_of_err(err)));
    free(reply->object);
    reply->object = str_copy(err->object);
    reply->prefix_len = err->prefix_len;
    bytes_set(&reply->body, NULL, 0);
}

int reply_get_err(const struct reply *reply, struct err *err)
{
    if (reply->code == 0)
        return 0;
    int code = err_from_peer(err, reply->code, reply->message, reply->reason, reply->object);
    if (err && reply->prefix_len > 0 && (uint64_t)reply->prefix_len < strlen(err->msg))
        err->prefix_len = (unsigned char)reply->prefix_len;
    return code;
}

void wire_new_request_id(unsigned char ret_id[16])
{
    uint64_t now_ms = (uint64_t)clock_wall_ms();
    for (int i = 0; i < 4; i++)
        ret_id[i] = (unsigned char)(now_ms >> 8 * (3 - i));
    random_bytes(ret_id + 4, 12);
}

size_t wire_put_frame(const struct record_type *type, const void *record, struct buf *out)
{
    size_t at = out->len;
    buf_put_u32(out, 0);
    record_encode(type, record, out);
    size_t len = out->len - at - WIRE_HEADER;
    for (int i = 0; i < WIRE_HEADER; i++)
        out->data[at + (size_t)i] = (char)(len >> (8 * i) & 0xff);
    return len;
}

size_t wire_frame_len(const void *header)
{
    const unsigned char *h = header;
    return (size_t)h[0] | (size_t)h[1] << 8 | (size_t)h[2] << 16 | (size_t)h[3] << 24;
}
