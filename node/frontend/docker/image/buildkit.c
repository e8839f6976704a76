/* SPDX-License-Identifier: Apache-2.0 */
/* As much of HTTP/2 (RFC 9113) and HPACK (RFC 7541) as it takes to fail a gRPC call. */
#include "node/frontend/docker/image/buildkit.h"

#include "node/frontend/docker/common/docker_request.h"

#include <sys/param.h>

#define ADVICE                                                                                     \
    DOCKER_NO_BUILDKIT                                                                             \
    ". To run BuildKit in a privileged container instead: docker buildx "                          \
    "create --use --name wherry-buildkit --driver docker-container --driver-opt "                  \
    "default-load=true && export BUILDX_BUILDER=wherry-buildkit"

enum {
    PREFACE_BYTES = 24,
    HEADER_BYTES = 9,
    FRAME_HEADERS = 1,
    FRAME_SETTINGS = 4,
    FRAME_PING = 6,
    FLAG_ACK = 1,
    FLAG_END_STREAM = 1,
    FLAG_END_HEADERS = 4,
    PING_BYTES = 8,
    PREFIX_MAX = 127, /* of a string's length */
};

struct connection {
    size_t skip; /* bytes of the preface, or of a payload that is not needed */
    size_t len;
    unsigned char frame[HEADER_BYTES + PING_BYTES];
};

/* Append a frame for the stream whose four bytes are at @stream. */
static void put_frame(struct buf *out, char type, char flags, const void *stream,
                      const struct buf *payload)
{
    char header[] = {0, (char)(payload->len >> 8), (char)payload->len, type, flags};
    buf_append(out, header, sizeof(header));
    buf_append(out, stream, 4);
    buf_append(out, payload->len ? payload->data : "", payload->len);
}

static void put_string(struct buf *out, const char *text)
{
    size_t len = strlen(text);
    buf_putc(out, (char)MIN(len, PREFIX_MAX));
    if (len >= PREFIX_MAX) {
        for (len -= PREFIX_MAX; len > PREFIX_MAX; len >>= 7)
            buf_putc(out, (char)(len | 0x80));
        buf_putc(out, (char)len);
    }
    buf_puts(out, text);
}

static void answer_frame(const unsigned char *frame, struct buf *out)
{
    static const char *const fields[][2] = {{":status", "200"},
                                            {"content-type", "application/grpc"},
                                            {"grpc-status", "9"}, /* FAILED_PRECONDITION */
                                            {"grpc-message", ADVICE}};
    cleanup_buf struct buf payload = BUF_INIT;
    const unsigned char *stream = frame + 5;
    unsigned char type = frame[3], flags = frame[4];
    if (type == FRAME_HEADERS) {
        for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
            buf_putc(&payload, 0); /* a literal field that is not indexed */
            put_string(&payload, fields[i][0]);
            put_string(&payload, fields[i][1]);
        }
        put_frame(out, FRAME_HEADERS, FLAG_END_STREAM | FLAG_END_HEADERS, stream, &payload);
    } else if ((type == FRAME_SETTINGS || type == FRAME_PING) && !(flags & FLAG_ACK)) {
        buf_append(&payload, frame + HEADER_BYTES, type == FRAME_PING ? PING_BYTES : 0);
        put_frame(out, (char)type, FLAG_ACK, stream, &payload);
    }
}

static void on_data(void *arg, const void *data, size_t len)
{
    struct docker_request *q = arg;
    struct connection *c = q->state;
    cleanup_buf struct buf out = BUF_INIT;
    for (size_t i = 0; i < len; i++) {
        if (c->skip > 0) {
            c->skip--;
            continue;
        }
        c->frame[c->len++] = ((const unsigned char *)data)[i];
        bool ping = c->frame[3] == FRAME_PING;
        if (c->len < HEADER_BYTES || (ping && c->len < sizeof(c->frame)))
            continue;
        answer_frame(c->frame, &out);
        c->skip = ping ? 0 : (size_t)(c->frame[0] << 16 | c->frame[1] << 8 | c->frame[2]);
        c->len = 0;
    }
    if (out.len > 0 && !http_write(q->http, out.data, out.len))
        docker_request_abort(q); /* it does not read */
}

static void on_data_end(void *arg)
{
    docker_request_end(arg);
}

void buildkit_refuse(struct docker_request *q)
{
    static const char settings[HEADER_BYTES] = {[3] = FRAME_SETTINGS};
    if (!http_wants_upgrade(q->http, "h2c"))
        return docker_request_refuse(q, 501, DOCKER_NO_BUILDKIT);
    struct connection *c = docker_request_state(q, sizeof(*c), NULL);
    c->skip = PREFACE_BYTES;
    if (!docker_request_watch(
            q, &(struct http_events){.on_data = on_data, .on_data_end = on_data_end}))
        return;
    http_upgrade(q->http, "h2c");
    http_write(q->http, settings, sizeof(settings));
}
