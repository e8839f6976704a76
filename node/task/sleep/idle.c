/* SPDX-License-Identifier: Apache-2.0 */
#include "node/task/sleep/idle.h"

#include "base/base.h"
#include "node/task/network/open_requests.h"
#include "runtime/net/tcp_connections.h"
#include "runtime/net/traffic_watch.h"

enum {
    RECHECK_PART = 4, /* a late response is delayed by at most this part of its time */
    RECHECK_MIN_MS = OPEN_REQUEST_MS / RECHECK_PART,
    OPEN_RECHECK_MIN_MS = 15000, /* by then the ingress has closed its idle connections */
};

static int64_t least(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

static int64_t most(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

struct idle_verdict idle_judge(const struct idle_sample *sample)
{
    struct idle_verdict verdict = {.traffic_ago_ms = INT64_MAX};
    int64_t quiet_ms = INT64_MAX, recheck_ms = INT64_MAX;
    bool waited_for = false;
    for (size_t i = 0; i < sample->connections_n; i++) {
        const struct tcp_connection *c = &sample->connections[i];
        const int64_t ago_ms = least(c->received_ago_ms, c->sent_ago_ms);
        if (!c->outgoing && traffic_filter_ignores(sample->filter, c->port))
            continue;
        quiet_ms = least(quiet_ms, ago_ms);
        verdict.has_peers |= !c->loopback && !(c->outgoing && c->peer_closed);
        if (c->outgoing)
            continue;
        const bool unanswered = open_request_is_unanswered(c) || c->unacked_bytes > 0;
        if (unanswered)
            recheck_ms = least(recheck_ms, most(ago_ms / RECHECK_PART, RECHECK_MIN_MS));
        else if (!c->loopback && !c->peer_closed)
            recheck_ms = least(recheck_ms, most(ago_ms, OPEN_RECHECK_MIN_MS));
        if (c->loopback)
            continue;
        verdict.has_unread |= c->unread_bytes > 0;
        verdict.traffic_ago_ms = least(verdict.traffic_ago_ms, ago_ms);
        waited_for |= unanswered && ago_ms < OPEN_REQUEST_MS;
    }
    if (recheck_ms != INT64_MAX)
        verdict.recheck_ms = recheck_ms;
    if (verdict.traffic_ago_ms < sample->idle_ms)
        verdict.cause = AWAKE_TRAFFIC;
    else if (waited_for)
        verdict.cause = AWAKE_REQUEST;
    else if (quiet_ms < least(IDLE_QUIET_MS, sample->idle_ms) || sample->has_work ||
             sample->cpu_ns > sample->window_ms * 10000 * IDLE_CPU_PERCENT)
        verdict.cause = AWAKE_BUSY;
    else
        verdict.idle = true;
    return verdict;
}

/* In most images, /var/run is a link to /run. */
static const char *without_link(const char *path)
{
    return str_starts(path, "/var/run") ? path + strlen("/var") : path;
}

bool idle_has_socket_in(const char *table, const char *target)
{
    const char *dir = without_link(target);
    const size_t len = strlen(dir);
    /* "…: 00000002 00000000 00010000 0001 01 2345 /run/app.sock"; that flag means listening. */
    for (const char *line = table; line; line = strchr(line + 1, '\n')) {
        const size_t line_len = *line ? 1 + strcspn(line + 1, "\n") : 0;
        const char *slash = memchr(line, '/', line_len);
        if (line_len == 0)
            break;
        if (!slash || slash == line || slash[-1] != ' ' ||
            !memmem(line, (size_t)(slash - line), " 00010000 ", strlen(" 00010000 ")))
            continue;
        const char *path = without_link(slash);
        if (strncmp(path, dir, len) == 0 && strchr("/\n", path[len]))
            return true;
    }
    return false;
}
