/* SPDX-License-Identifier: Apache-2.0 */
/* Feeds each peer's link_meter from its control connection, and adapts TCP's own timeout. */
#include "cluster/bus/bus_internal.h"

#include "base/log.h"

#include <inttypes.h>
#include <netinet/tcp.h>

enum {
    SAMPLE_MS = 100, /* at least between two samples */
    PING_MS = 1000,  /* at least between two pings */
    TCPI_MIN_RTT_OFFSET = 148,
};

/* The C library's struct ends before the field that Linux 4.6 added for the minimum, and
 * <linux/tcp.h> cannot be included together with libuv. */
union tcp_info_with_min {
    struct tcp_info known;
    struct {
        char before[TCPI_MIN_RTT_OFFSET];
        uint32_t min_rtt_us;
    } later;
};

static bool read_sample(const struct conn *c, struct link_sample *ret_sample)
{
    union tcp_info_with_min info = {.later = {.min_rtt_us = UINT32_MAX}};
    socklen_t len = sizeof(info);
    uv_os_fd_t fd;
    if (uv_fileno((const uv_handle_t *)&c->tcp, &fd) != 0 ||
        getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &len) != 0 ||
        info.later.min_rtt_us == UINT32_MAX)
        return false;
    *ret_sample = (struct link_sample){.min_ms = info.later.min_rtt_us / 1000,
                                       .smoothed_ms = info.known.tcpi_rtt / 1000,
                                       .variation_ms = info.known.tcpi_rttvar / 1000};
    return true;
}

/* Giving a connection up loses all that is on its way, so that waits for a further retransmission
 * than other timeouts do. */
static void set_user_timeout(struct conn *c, int64_t slack_ms)
{
    int timeout_ms = USER_TIMEOUT_MS + (int)((2 * slack_ms + 999) / 1000 * 1000);
    uv_os_fd_t fd;
    if (!c || timeout_ms == c->user_timeout_ms || uv_fileno((uv_handle_t *)&c->tcp, &fd) != 0)
        return;
    setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
    c->user_timeout_ms = timeout_ms;
}

void link_on_start(struct conn *c)
{
    struct link_meter meter = {0};
    struct link_sample sample;
    if (read_sample(c, &sample))
        link_meter_sample(&meter, &sample);
    set_user_timeout(c, meter.link.slack_ms);
    /* A stranger must not hold one of the few places for long by answering slowly. */
    if (c->deadline_ms)
        c->deadline_ms += meter.link.slack_ms < HANDSHAKE_MS ? meter.link.slack_ms : HANDSHAKE_MS;
}

static void measure(struct conn *c)
{
    struct peer *p = c->peer;
    int64_t now = bus_now(c->bus);
    struct link_sample sample;
    if (!read_sample(c, &sample))
        return;
    bool was_far = p->meter.link.slack_ms > 0;
    bool wants_ping = link_meter_sample(&p->meter, &sample);
    c->sampled_ms = now;
    if (was_far != (p->meter.link.slack_ms > 0))
        log_info("bus", "the round trip to n%" PRId64 " is %" PRId64 " ms: using %s timeouts",
                 p->id, p->meter.link.rtt_ms, was_far ? "LAN" : "longer");
    for (size_t i = 0; i < CHANNEL_MAX; i++)
        set_user_timeout(p->channels[i].conn, p->meter.link.slack_ms);
    if (!wants_ping || c->awaits_pong || now - c->pinged_ms < PING_MS)
        return;
    c->pinged_ms = now;
    c->awaits_pong = true;
    conn_queue(c, FRAME_PING, NULL, 0);
}

void link_on_frame(struct conn *c, unsigned kind)
{
    if (c->state != CONN_UP || c->channel != CHANNEL_CONTROL)
        return;
    int64_t now = bus_now(c->bus);
    bool answered = kind == FRAME_PONG && c->awaits_pong;
    if (answered) {
        c->awaits_pong = false;
        if (link_meter_pong(&c->peer->meter, now - c->pinged_ms))
            c->pinged_ms = now - PING_MS;
    }
    if (answered || now - c->sampled_ms >= SAMPLE_MS)
        measure(c);
}

struct link bus_link(const struct bus *bus, int64_t id)
{
    const struct peer *p = bus ? peer_find(bus, id) : NULL;
    return p ? p->meter.link : (struct link){0};
}
