/* SPDX-License-Identifier: Apache-2.0 */
#include "node/frontend/docker/common/docker_stream.h"

#include "node/frontend/docker/common/docker_internal.h"

#include <ctype.h>
#include <time.h>

void docker_stream_frame(struct buf *out, bool tty, int stream, const void *data, size_t len)
{
    uint32_t header[2] = {htole32((uint32_t)stream), htobe32((uint32_t)len)};
    if (!tty)
        buf_append(out, header, sizeof(header));
    buf_append(out, data, len);
}

void docker_stream_begin_output(struct docker_request *q, bool tty, bool raw)
{
    const char *type = tty || q->version < 42 ? "application/vnd.docker.raw-stream"
                                              : "application/vnd.docker.multiplexed-stream";
    if (!raw)
        return http_stream(q->http, 200, type);
    http_add_header(q->http, "Content-Type", type);
    if (http_wants_upgrade(q->http, "tcp"))
        http_upgrade(q->http, "tcp");
    else
        http_hijack(q->http);
}

bool docker_stream_may_pass(const struct err *err)
{
    return err->code == ERR_UNAVAILABLE || err->code == ERR_UNKNOWN || err->code == ERR_TIMEOUT ||
           err->code == ERR_BUSY;
}

bool docker_stream_parse_time(const char *text, int64_t *ret_ns)
{
    const int64_t last_s = INT64_MAX / DOCKER_SECOND_NS - 1;
    struct tm tm = {0}, zone = {0};
    char *rest = strptime(text, "%Y-%m-%dT%H:%M:%S", &tm);
    bool dated = rest != NULL;
    int64_t seconds = dated ? timegm(&tm) : strtoll(text, &rest, 10), ns = 0,
            unit = DOCKER_SECOND_NS;
    if (*rest == '.')
        while (isdigit((unsigned char)*++rest))
            ns += (*rest - '0') * (unit /= 10);
    if (dated && *rest)
        rest = strptime(rest, "%z", &zone);
    if (!rest || *rest)
        return false;
    seconds -= zone.tm_gmtoff;
    *ret_ns = seconds < 0 ? 0 : (seconds < last_s ? seconds : last_s) * DOCKER_SECOND_NS + ns;
    return true;
}

bool docker_stream_read_period(struct docker_request *q, int64_t *ret_since_ns,
                               int64_t *ret_until_ns)
{
    if (docker_stream_parse_time(docker_request_query(q, "since"), ret_since_ns) &&
        docker_stream_parse_time(docker_request_query(q, "until"), ret_until_ns))
        return true;
    docker_request_refuse(q, 400, "since and until must be Unix timestamps, such as 1700000000.5");
    return false;
}

struct docker_request *docker_stream_next_of(const struct docker_request *q,
                                             const struct docker_request *after,
                                             docker_step_cb kind)
{
    struct docker_request *next = after ? after->next : q->docker->requests;
    while (next && next->release != kind)
        next = next->next;
    return next;
}

bool docker_stream_same_caller(const struct docker_request *a, const struct docker_request *b)
{
    return a->caller.trusted == b->caller.trusted && a->caller.token.id == b->caller.token.id;
}
