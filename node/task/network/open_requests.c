/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/network/open_requests.h"

#include "base/base.h"
#include "runtime/net/tcp_connections.h"

enum {
    CLIENT_GONE_RETRANSMITS = 4, /* about three seconds without an acknowledgement */
    DELAYED_ACK_MS = 250,        /* the kernel holds one back for 200 ms at most */
};

enum request_state {
    REQUEST_NONE, /* so far; the connection may still get its one request */
    REQUEST_RECEIVED,
    REQUEST_RESPONDING,
    REQUEST_DONE,
};

struct open_request {
    uint64_t id;
    enum request_state state;
    uint32_t segments_in, segments_out; /* at the last update */
    uint32_t pause_ms;                  /* after which its response counts as complete */
};

static uint32_t limit_ms(const struct tcp_connection *c, bool is_patient)
{
    /* SQL Server, MQTT, etcd, MySQL, NATS, PostgreSQL, AMQP, Redis, Kafka, memcached, MongoDB */
    static const uint16_t ports[] = {1433, 1883, 2379, 2380, 3306,  4222, 5432,
                                     5672, 6379, 8883, 9092, 11211, 27017};
    for (size_t i = 0; i < ARRAY_SIZE(ports); i++)
        if (c->port == ports[i])
            return OPEN_QUERY_MS;
    return is_patient ? UINT32_MAX : OPEN_REQUEST_MS;
}

/* Both sides spoke within one tick: a quick response, or a request right after the last response.
 */
static bool client_spoke_last_in_tick(const struct tcp_connection *c)
{
    if (c->acked_ago_ms != c->received_ago_ms) /* a later acknowledgement was for a response */
        return false;
    if (c->response_late)
        return true;
    if (c->segments_in <= c->segments_out)
        return false;
    /* A request in several segments is acknowledged at once, so it never counts as late. It can
     * only be told by its client, which has sent requests in the place of acknowledgements. That
     * is a guess, so it does not hold for long. */
    return c->received_ago_ms < (c->acks_in < c->segments_out ? OPEN_QUERY_MS : DELAYED_ACK_MS);
}

bool open_request_is_unanswered(const struct tcp_connection *c)
{
    if (c->unread_bytes > 0 || c->segments_out == 0)
        return c->segments_in > 0;
    if (c->received_ago_ms != c->sent_ago_ms)
        return c->received_ago_ms < c->sent_ago_ms;
    return client_spoke_last_in_tick(c);
}

static bool owes_response(const struct tcp_connection *c)
{
    const bool just_opened = c->segments_in == 0 && c->received_ago_ms < OPEN_PAUSE_MS;
    return just_opened ||
           (open_request_is_unanswered(c) && c->received_ago_ms < limit_ms(c, false));
}

/* Segments of earlier responses count too, which can only shorten it. */
static uint32_t usual_pause_ms(const struct tcp_connection *c)
{
    if (c->segments_out <= c->segments_in || c->received_ago_ms <= c->sent_ago_ms)
        return OPEN_PAUSE_MS;
    const uint64_t twice =
        2 * (uint64_t)(c->received_ago_ms - c->sent_ago_ms) / (c->segments_out - c->segments_in);
    if (twice < OPEN_PAUSE_MS)
        return OPEN_PAUSE_MS;
    return twice < OPEN_STREAM_PAUSE_MS ? (uint32_t)twice : OPEN_STREAM_PAUSE_MS;
}

static bool is_responding(const struct tcp_connection *c, uint32_t pause_ms, bool is_patient)
{
    if (c->unacked_bytes > 0)
        return c->retransmits < CLIENT_GONE_RETRANSMITS;
    return c->sent_ago_ms < pause_ms && c->received_ago_ms < limit_ms(c, is_patient);
}

static enum request_state next_state(const struct open_request *before,
                                     const struct tcp_connection *c,
                                     const struct open_requests *all)
{
    switch (before->state) {
    case REQUEST_NONE:
        if (owes_response(c))
            return REQUEST_RECEIVED;
        /* Later, quick requests on one pooled connection after another would keep us waiting. */
        return !all->started && is_responding(c, before->pause_ms, all->is_patient)
                   ? REQUEST_RESPONDING
                   : REQUEST_NONE;
    case REQUEST_RECEIVED:
        if (c->segments_out != before->segments_out)
            return REQUEST_RESPONDING;
        return owes_response(c) ? REQUEST_RECEIVED : REQUEST_DONE;
    case REQUEST_RESPONDING:
        return c->segments_in == before->segments_in &&
                       is_responding(c, before->pause_ms, all->is_patient)
                   ? REQUEST_RESPONDING
                   : REQUEST_DONE;
    case REQUEST_DONE:
        break;
    }
    return REQUEST_DONE;
}

static int by_id(const void *left, const void *right)
{
    const struct open_request *a = left, *b = right;
    return (a->id > b->id) - (a->id < b->id);
}

size_t open_requests_update(struct open_requests *requests, const struct tcp_connection *now,
                            size_t n, int64_t elapsed_ms)
{
    struct open_request *seen = mem_alloc(n, sizeof(*seen));
    size_t busy = 0;
    for (size_t i = 0; i < n; i++) {
        const struct open_request fresh = {.id = now[i].id, .pause_ms = usual_pause_ms(&now[i])};
        const struct open_request *before =
            requests->seen_n
                ? bsearch(&fresh, requests->seen, requests->seen_n, sizeof(fresh), by_id)
                : NULL;
        if (!before)
            before = &fresh;
        const enum request_state state = elapsed_ms >= limit_ms(&now[i], requests->is_patient)
                                             ? REQUEST_DONE
                                             : next_state(before, &now[i], requests);
        seen[i] =
            (struct open_request){now[i].id, state, now[i].segments_in, now[i].segments_out,
                                  state == REQUEST_RESPONDING ? before->pause_ms : OPEN_PAUSE_MS};
        busy += state == REQUEST_RECEIVED || state == REQUEST_RESPONDING;
    }
    if (n > 0)
        qsort(seen, n, sizeof(*seen), by_id);
    free(requests->seen);
    requests->seen = seen;
    requests->seen_n = n;
    requests->started = true;
    return busy;
}

void open_requests_release(struct open_requests *requests)
{
    free(requests->seen);
    *requests = (struct open_requests){0};
}
