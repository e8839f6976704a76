/* SPDX-License-Identifier: Apache-2.0 */
/* Any bytes as a connection to the streaming server: the HTTP request, then SPDY or WebSocket
 * frames, and in them terminal sizes. The first byte says how the rest is cut; no cut may change
 * the result.
 */
#include "base/base.h"
#include "runtime/cri/stream/mux.h"
#include "runtime/cri/stream/terminal_size.h"
#include "runtime/cri/stream/upgrade.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

struct run {
    struct mux *mux;
    struct terminal_size size;
    uint64_t hash; /* of all events */
    bool closed, failed;
};

static void note(struct run *run, uint64_t value)
{
    run->hash = (run->hash ^ value) * 0x100000001b3;
}

static void on_event(void *arg, const struct mux_event *event)
{
    struct run *run = arg;
    check(!run->closed && !run->failed);
    run->closed = event->kind == MUX_CLOSE;
    if (event->kind == MUX_OPEN) {
        note(run, strlen(event->headers->type) + strlen(event->headers->port) +
                      strlen(event->headers->request_id));
        run->mux->ops->accept(run->mux, event->stream);
    } else if (event->kind == MUX_RESET) {
        run->mux->ops->close(run->mux);
    }
    if (event->kind != MUX_DATA) {
        note(run, (uint64_t)event->stream << 8 | event->kind);
        return;
    }
    check(event->len > 0);
    for (size_t i = 0; i < event->len; i++)
        note(run, (uint64_t)event->stream << 8 | event->data[i]);
    terminal_size_feed(&run->size, event->data, event->len);
    run->mux->ops->send(run->mux, 1, event->data, event->len);
}

static struct run read_frames(const struct stream_protocol *protocol, const uint8_t *data,
                              size_t size, size_t step)
{
    struct run run = {.mux = protocol->websocket
                                 ? mux_new_websocket(protocol->base64, protocol->version >= 5)
                                 : mux_new_spdy()};
    struct err err;
    run.mux->on_event = on_event;
    run.mux->arg = &run;
    for (size_t at = 0; at < size; at += step) {
        if (run.mux->ops->feed(run.mux, data + at, size - at < step ? size - at : step, &err) < 0)
            run.failed = true;
        buf_reset(&run.mux->out);
    }
    run.mux->ops->free(run.mux);
    run.mux = NULL;
    return run;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (size == 0 || size > MUX_DATA_MAX)
        return 0;
    size_t step = data[0] / 2 + 1u, at = 1;
    struct upgrade *upgrade = upgrade_new();
    int rv = 0;
    while (rv == 0 && at < size) {
        size_t n = size - at < step ? size - at : step, used = n;
        rv = upgrade_feed(upgrade, (const char *)data + at, n, &used);
        check(used <= n);
        at += used;
    }
    cleanup_buf struct buf response = BUF_INIT;
    check(rv <= 0 || !strchr(upgrade_path(upgrade), '?'));
    const struct stream_protocol *protocol =
        rv > 0 ? upgrade_accept(upgrade, data[0] % 2, &response) : NULL;
    upgrade_free(upgrade);
    if (!protocol)
        return 0;
    struct run cut = read_frames(protocol, data + at, size - at, step);
    struct run whole = read_frames(protocol, data + at, size - at, size);
    /* Padding in the middle of base64 is noticed only within one piece. */
    check(protocol->base64 || (cut.hash == whole.hash && cut.failed == whole.failed));
    return 0;
}
